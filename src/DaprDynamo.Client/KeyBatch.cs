using System.Text.Json;
using DaprDynamo.Client.Keys;

namespace DaprDynamo.Client;

/// <summary>
/// A set of operations to send together with <see cref="DaprDynamoClient.BatchAsync"/>. Each method adds an operation that behaves like the
/// corresponding method of <see cref="DaprDynamoClient"/>. Once the batch has been sent, the returned object holds the operation's result.
/// The operations succeed or fail independently, but the writes to one key apply in order.
/// </summary>
public sealed class KeyBatch
{
    private readonly List<BatchOperation> _operations = [];
    private readonly List<Func<IDaprDynamoClient, CancellationToken, Task>> _individualCalls = [];
    private readonly List<(string Key, BatchOperation Operation)> _writes = [];

    /// <summary>The number of operations in the batch.</summary>
    public int Count => _operations.Count;

    internal IReadOnlyList<BatchOperation> Operations => _operations;

    /// <summary>
    /// Whether a read or linearizable write that fails without effect, with a 5xx status, is resent as a request of its own. That request
    /// fails over to other nodes. The batch itself does not, because a node without a majority accepts it and rejects each operation.
    /// </summary>
    internal bool RetriesRejectedOperations { get; init; }

    /// <summary>Whether the caller handles the failure of each operation, so that a failed write does not fail the call.</summary>
    internal bool ChecksEachOperation { get; init; }

    /// <inheritdoc cref="KeyRequest.Deadline"/>
    internal DateTimeOffset? Deadline { get; init; }

    /// <summary>Adds a read. See <see cref="DaprDynamoClient.GetAsync"/>.</summary>
    /// <param name="key">The key, 1 to 1,024 bytes of UTF-8.</param>
    /// <param name="consistency">The consistency level. <see cref="ReadConsistency.Strong"/> makes the read linearizable.</param>
    /// <param name="quorum">The number of replicas that must respond, 1 or more; null for the cluster's default.</param>
    public BatchOperation<Versioned<T>> Get<T>(string key, ReadConsistency consistency = ReadConsistency.Eventual, int? quorum = null) =>
        Add(
            key,
            _ => KeyRequest.Read(key, consistency, quorum),
            static (response, json) => response.ToGetResult<T>(json),
            (client, token) => client.GetAsync<T>(key, consistency, quorum, token));

    /// <summary>Adds an unconditional create. See <see cref="DaprDynamoClient.CreateAsync"/>.</summary>
    /// <param name="key">The key, 1 to 1,024 bytes of UTF-8.</param>
    /// <param name="value">The value.</param>
    /// <param name="ttl">A <see cref="TimeSpan"/> or a <see cref="ValueExpiry"/>; null if the value never expires.</param>
    /// <param name="quorum">The number of replicas that must respond, 1 or more; null for the cluster's default.</param>
    public BatchOperation<CreateResult<T>> Create<T>(string key, T value, ValueExpiry? ttl = null, int? quorum = null) => AddWrite(
        key,
        values => KeyRequest.Create(key, values.Serialize(value), quorum, ttl),
        (response, json) => response.ToCreateResult(value, json),
        (client, token) => client.CreateAsync(key, value, ttl, quorum, token));

    /// <summary>
    /// Adds a write that replaces the values that an earlier read returned. <paramref name="clock"/> identifies that read. See
    /// <see cref="DaprDynamoClient.PutAsync"/>.
    /// </summary>
    /// <param name="key">The key, 1 to 1,024 bytes of UTF-8.</param>
    /// <param name="value">The value.</param>
    /// <param name="clock">The <see cref="Versioned{T}.Clock"/> of the read that this write is based on.</param>
    /// <param name="ttl">A <see cref="TimeSpan"/> or a <see cref="ValueExpiry"/>; null to keep the key's expiry.</param>
    /// <param name="quorum">The number of replicas that must respond, 1 or more; null for the cluster's default.</param>
    /// <returns>An operation whose result is the clock after the write.</returns>
    public BatchOperation<string> Put<T>(string key, T value, string clock, ValueExpiry? ttl = null, int? quorum = null)
    {
        ArgumentNullException.ThrowIfNull(clock);
        return AddWrite(
            key,
            values => KeyRequest.Put(key, values.Serialize(value), clock, quorum, ttl),
            (response, _) => response.ToPutResult(value),
            (client, token) => client.PutAsync(key, value, clock, ttl, quorum, token));
    }

    /// <summary>Adds an unconditional delete. See <see cref="DaprDynamoClient.DeleteAsync"/>.</summary>
    /// <param name="key">The key, 1 to 1,024 bytes of UTF-8.</param>
    /// <param name="clock">
    /// The <see cref="Versioned{T}.Clock"/> of the read that returned the values to delete; null to delete all current values.
    /// </param>
    /// <param name="quorum">The number of replicas that must respond, 1 or more; null for the cluster's default.</param>
    /// <returns>An operation whose result is false if the key had no value.</returns>
    public BatchOperation<bool> Delete(string key, string? clock = null, int? quorum = null) => AddWrite(
        key,
        _ => KeyRequest.Delete(key, clock, quorum),
        static (response, _) => response.ToDeleteResult(),
        (client, token) => client.DeleteAsync(key, clock, quorum, token));

    /// <summary>Adds an atomic create. See <see cref="DaprDynamoClient.TryCreateAsync"/>.</summary>
    /// <param name="key">The key, 1 to 1,024 bytes of UTF-8.</param>
    /// <param name="value">The value.</param>
    /// <param name="ttl">A <see cref="TimeSpan"/> or a <see cref="ValueExpiry"/>; null if the value never expires.</param>
    /// <param name="quorum">
    /// The number of replicas that must store the write; null for the cluster's default. At least a majority is always required.
    /// </param>
    public BatchOperation<CreateResult<T>> TryCreate<T>(string key, T value, ValueExpiry? ttl = null, int? quorum = null) => AddWrite(
        key,
        values => KeyRequest.CreateIfAbsent(key, values.Serialize(value), quorum, ttl),
        (response, json) => response.ToCreateResult(value, json),
        (client, token) => client.TryCreateAsync(key, value, ttl, quorum, token));

    /// <summary>Adds a compare-and-swap. See <see cref="DaprDynamoClient.TryReplaceAsync"/>.</summary>
    /// <param name="key">The key, 1 to 1,024 bytes of UTF-8.</param>
    /// <param name="value">The value.</param>
    /// <param name="etag">
    /// The <see cref="Versioned{T}.ETag"/> that the key must still have, or <c>*</c> to match any existing value.
    /// </param>
    /// <param name="ttl">A <see cref="TimeSpan"/> or a <see cref="ValueExpiry"/>; null to keep the key's expiry.</param>
    /// <param name="quorum">
    /// The number of replicas that must store the write; null for the cluster's default. At least a majority is always required.
    /// </param>
    /// <exception cref="ArgumentException"><paramref name="etag"/> is neither a quoted ETag nor <c>*</c>.</exception>
    public BatchOperation<ReplaceResult<T>> TryReplace<T>(string key, T value, string etag, ValueExpiry? ttl = null, int? quorum = null)
    {
        var tag = EntityTags.Parse(etag);
        return AddWrite(
            key,
            values => KeyRequest.ReplaceIfMatch(key, values.Serialize(value), tag, quorum, ttl),
            (response, json) => response.ToReplaceResult(value, json),
            (client, token) => client.TryReplaceAsync(key, value, etag, ttl, quorum, token));
    }

    /// <summary>Adds a delete that requires a matching ETag. See <see cref="DaprDynamoClient.TryDeleteAsync"/>.</summary>
    /// <param name="key">The key, 1 to 1,024 bytes of UTF-8.</param>
    /// <param name="etag">
    /// The <see cref="Versioned{T}.ETag"/> that the key must still have, or <c>*</c> to match any existing value.
    /// </param>
    /// <param name="quorum">
    /// The number of replicas that must store the write; null for the cluster's default. At least a majority is always required.
    /// </param>
    /// <returns>An operation whose result is false if the ETag did not match, or the key had no value.</returns>
    /// <exception cref="ArgumentException"><paramref name="etag"/> is neither a quoted ETag nor <c>*</c>.</exception>
    public BatchOperation<bool> TryDelete(string key, string etag, int? quorum = null)
    {
        var tag = EntityTags.Parse(etag);
        return AddWrite(
            key,
            _ => KeyRequest.DeleteIfMatch(key, tag, quorum),
            static (response, _) => response.ToConditionalDeleteResult(),
            (client, token) => client.TryDeleteAsync(key, etag, quorum, token));
    }

    /// <summary>Adds a write that replaces all of a key's values. See <see cref="DaprDynamoClient.OverwriteAsync"/>.</summary>
    /// <param name="key">The key, 1 to 1,024 bytes of UTF-8.</param>
    /// <param name="value">The value.</param>
    /// <param name="ttl">A <see cref="TimeSpan"/> or a <see cref="ValueExpiry"/>; null if the value never expires.</param>
    /// <param name="quorum">
    /// The number of replicas that must store the write; null for the cluster's default. At least a majority is always required.
    /// </param>
    public BatchOperation<Versioned<T>> Overwrite<T>(string key, T value, ValueExpiry? ttl = null, int? quorum = null) => AddWrite(
        key,
        values => KeyRequest.Overwrite(key, values.Serialize(value), quorum, ttl),
        (response, _) => response.ToOverwriteResult(value),
        (client, token) => client.OverwriteAsync(key, value, ttl, quorum, token));

    /// <summary>Adds an increment. See <see cref="DaprDynamoClient.IncrementAsync"/>.</summary>
    /// <param name="key">The key, 1 to 1,024 bytes of UTF-8.</param>
    /// <param name="amount">The amount to add; negative to subtract.</param>
    /// <param name="path">The number's JSON Pointer, such as <c>/count</c>; empty if the whole value is the number.</param>
    /// <param name="min">The lowest allowed result; null for no limit.</param>
    /// <param name="max">The highest allowed result; null for no limit.</param>
    /// <param name="options">The options; null to create a missing key, and to keep the expiry of an existing one.</param>
    public BatchOperation<PatchResult> Increment(
        string key, decimal amount = 1, string path = "", decimal? min = null, decimal? max = null, PatchOptions? options = null)
    {
        var patch = new KeyPatch().Increment(path, amount, min, max);
        var effective = PatchOptions.ForIncrement(options);
        return AddWrite(
            key,
            values => KeyRequest.Patch(key, patch, effective, values),
            (response, json) => patch.ToResult(response, effective, json),
            (client, token) => client.IncrementAsync(key, amount, path, min, max, options, token));
    }

    /// <summary>Adds a patch, whose result has no value. See <see cref="DaprDynamoClient.PatchAsync"/>.</summary>
    /// <param name="key">The key, 1 to 1,024 bytes of UTF-8.</param>
    /// <param name="patch">The changes.</param>
    /// <param name="options">The options; null to require an existing key, and to keep its expiry.</param>
    public BatchOperation<PatchResult> Patch(string key, KeyPatch patch, PatchOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(patch);
        return AddWrite(
            key,
            values => KeyRequest.Patch(key, patch, options, values),
            (response, json) => patch.ToResult(response, options, json),
            (client, token) => client.PatchAsync(key, patch, options, token));
    }

    /// <summary>
    /// Executes the operations one at a time, each by calling the corresponding method of <paramref name="client"/>. A fake or mock
    /// <see cref="IDaprDynamoClient"/> can implement <see cref="IDaprDynamoClient.BatchAsync"/> with this method. With a real client, call
    /// <c>BatchAsync</c>, which is much faster.
    /// </summary>
    /// <param name="client">
    /// The client. A <see cref="DaprDynamoException"/> that it throws becomes that operation's <see cref="BatchOperation.Failure"/>.
    /// </param>
    /// <param name="cancellationToken">Cancels the remaining operations.</param>
    /// <exception cref="DaprDynamoException">A write failed. All operations were still executed.</exception>
    public async Task ExecuteIndividuallyAsync(IDaprDynamoClient client, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(client);
        foreach (var call in _individualCalls)
        {
            cancellationToken.ThrowIfCancellationRequested();
            await call(client, cancellationToken).ConfigureAwait(false);
        }

        ThrowIfWriteFailed();
    }

    /// <summary>A read's failure needs no such check, because the caller meets it when it takes the result.</summary>
    internal void ThrowIfWriteFailed()
    {
        var failed = _writes.FindAll(static write => write.Operation.Failure is not null);
        if (ChecksEachOperation || failed is not [(var key, { Failure: { } first }), ..])
        {
            return;
        }

        // A caller repeats the whole batch after "not applied", so that must hold for every write.
        var isNotApplied = _writes.TrueForAll(static write => write.Operation.Failure?.Outcome == OperationOutcome.NotApplied);
        throw new DaprDynamoException(
            $"{failed.Count} of the batch's {_writes.Count} writes failed. The first is that of '{key}': {first.Message}",
            first.Status,
            first)
        {
            ProblemType = first.ProblemType,
            Reason = first.Reason,
            TraceId = first.TraceId,
            Outcome = isNotApplied ? OperationOutcome.NotApplied : OperationOutcome.Unknown,
        };
    }

    /// <summary>
    /// Adds a read whose result is converted as soon as it arrives. If <paramref name="convert"/> throws, no further request is sent, so a
    /// caller can limit the memory that a batch of large values uses. The client converts one result at a time.
    /// </summary>
    internal BatchOperation<TResult> Get<T, TResult>(string key, ReadConsistency consistency, Func<Versioned<T>, TResult> convert) => Add(
        key,
        _ => KeyRequest.Read(key, consistency, quorum: null),
        (response, json) => convert(response.ToGetResult<T>(json)),
        async (client, token) => convert(await client.GetAsync<T>(key, consistency, quorum: null, token).ConfigureAwait(false)));

    private BatchOperation<T> AddWrite<T>(
        string key,
        Func<ValueJson, KeyRequest> request,
        Func<KeyResponse, JsonSerializerOptions, T> read,
        Func<IDaprDynamoClient, CancellationToken, Task<T>> execute)
    {
        var operation = Add(key, request, read, execute);
        _writes.Add((key, operation));
        return operation;
    }

    private BatchOperation<T> Add<T>(
        string key,
        Func<ValueJson, KeyRequest> request,
        Func<KeyResponse, JsonSerializerOptions, T> read,
        Func<IDaprDynamoClient, CancellationToken, Task<T>> execute)
    {
        KeyAddress.ThrowIfInvalidKey(key);
        var operation = new BatchOperation<T>(request, read);
        _operations.Add(operation);
        _individualCalls.Add((client, token) => operation.CompleteWithAsync(() => execute(client, token)));
        return operation;
    }
}
