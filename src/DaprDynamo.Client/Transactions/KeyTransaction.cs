using System.Net.Http.Headers;
using System.Text.Json;
using DaprDynamo.Client.Keys;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Client;

/// <summary>
/// Operations on any keys that take effect together or not at all. Send them with
/// <see cref="DaprDynamoClient.TransactAsync(KeyTransaction, CancellationToken)"/>. Operations on one key apply in order. A transaction
/// holds either gets or writes, and any number of checks. The limits are 10,000 operations and 4 MiB.
/// </summary>
/// <remarks>
/// The objects that the methods return hold their results once the transaction has committed. A written value has a clock and an ETag only
/// if it is the transaction's last write to its key. Every method throws <see cref="ArgumentException"/> for an invalid key or ETag.
/// </remarks>
public sealed class KeyTransaction
{
    private readonly List<Entry> _entries = [];

    // The keys that the operations so far have written, and whether they then have a value.
    private readonly Dictionary<string, bool> _hasValueByWrittenKey = new(StringComparer.Ordinal);

    /// <summary>The number of operations.</summary>
    public int Count => _entries.Count;

    /// <summary>The number of replicas that must store each write; null for the cluster's default. A majority always does.</summary>
    public int? Quorum { get; set; }

    /// <summary>
    /// Identifies the transaction across calls, so that it can be repeated after an unknown outcome; null to generate one for each call.
    /// The rules are those of <see cref="PatchOptions.IdempotencyKey"/>.
    /// </summary>
    /// <exception cref="ArgumentException">The key is empty, too long, or not printable ASCII without spaces.</exception>
    public string? IdempotencyKey
    {
        get;
        init
        {
            KeyRequest.ThrowIfInvalidIdempotencyKey(value, nameof(value));
            field = value;
        }
    }

    /// <summary>A copy of the operations, in the order in which they were added.</summary>
    public IReadOnlyList<TransactionOperation> Operations => _entries.ConvertAll(static entry => entry.Description);

    internal IReadOnlyList<BatchOperation> BatchOperations => _entries.ConvertAll(static entry => entry.Operation);

    /// <summary>What a computed transaction has read; null for any other.</summary>
    internal KeySnapshot? Read { get; init; }

    /// <inheritdoc cref="KeyRequest.Deadline"/>
    internal DateTimeOffset? Deadline { get; init; }

    /// <summary>Adds a read. All reads of a transaction see the keys as of one moment.</summary>
    /// <param name="key">The key, 1 to 1,024 bytes of UTF-8.</param>
    public BatchOperation<Versioned<T>> Get<T>(string key) => Add(
        new(TransactionOperationKind.Get, key),
        _ => KeyRequest.Read(key, ReadConsistency.Eventual, quorum: null),
        static (read, json) => read.ToGetResult<T>(json),
        static (get, snapshot) => snapshot.Get<T>(get.Key));

    /// <summary>Adds a condition on a key, without changing the key.</summary>
    /// <param name="key">The key, 1 to 1,024 bytes of UTF-8.</param>
    /// <param name="etag">
    /// The <see cref="Versioned{T}.ETag"/> that the key must still have, <c>*</c> for any value, or null if the key must have no value.
    /// </param>
    public void Check(string key, string? etag)
    {
        var check = new KeyRequest(HttpMethod.Get, key, Quorum: null) { IsCheck = true };
        AddWithoutResult(
            new(TransactionOperationKind.Check, key) { ETag = etag },
            etag is null ? check with { IfNoneMatch = EntityTagHeaderValue.Any } : check with { IfMatch = EntityTags.Parse(etag) });
    }

    /// <summary>Adds a write that requires the key to have no value.</summary>
    /// <param name="key">The key, 1 to 1,024 bytes of UTF-8.</param>
    /// <param name="value">The value.</param>
    /// <param name="ttl">A <see cref="TimeSpan"/> or a <see cref="ValueExpiry"/>; null if the value never expires.</param>
    public BatchOperation<Versioned<T>> Create<T>(string key, T value, ValueExpiry? ttl = null) => AddWrite(
        new(TransactionOperationKind.Create, key) { Value = value, Expiry = ttl ?? ValueExpiry.Never },
        value,
        json => KeyRequest.CreateIfAbsent(key, json, quorum: null, ttl));

    /// <summary>The same as <see cref="Create"/>, because every operation of a transaction is linearizable.</summary>
    /// <inheritdoc cref="Create"/>
    public BatchOperation<Versioned<T>> TryCreate<T>(string key, T value, ValueExpiry? ttl = null) => Create(key, value, ttl);

    /// <summary>Adds a compare-and-swap.</summary>
    /// <param name="key">The key, 1 to 1,024 bytes of UTF-8.</param>
    /// <param name="value">The value.</param>
    /// <param name="etag">The <see cref="Versioned{T}.ETag"/> that the key must still have, or <c>*</c> for any value.</param>
    /// <param name="ttl">A <see cref="TimeSpan"/> or a <see cref="ValueExpiry"/>; null to keep the key's expiry.</param>
    public BatchOperation<Versioned<T>> TryReplace<T>(string key, T value, string etag, ValueExpiry? ttl = null)
    {
        var tag = EntityTags.Parse(etag);
        return AddWrite(
            new(TransactionOperationKind.Replace, key) { Value = value, ETag = etag, Expiry = ttl ?? ValueExpiry.Keep },
            value,
            json => KeyRequest.ReplaceIfMatch(key, json, tag, quorum: null, ttl));
    }

    /// <summary>Adds a write that replaces all of a key's values, or creates the key.</summary>
    /// <param name="key">The key, 1 to 1,024 bytes of UTF-8.</param>
    /// <param name="value">The value.</param>
    /// <param name="ttl">
    /// A <see cref="TimeSpan"/> or a <see cref="ValueExpiry"/>. With null, a key that a computed transaction has read keeps its expiry, and
    /// any other value never expires.
    /// </param>
    public BatchOperation<Versioned<T>> Overwrite<T>(string key, T value, ValueExpiry? ttl = null)
    {
        KeyAddress.ThrowIfInvalidKey(key);
        var expiry = ttl ?? (ReplacesReadKey(key) ? ValueExpiry.Keep : ValueExpiry.Never);
        return AddWrite(
            new(TransactionOperationKind.Overwrite, key) { Value = value, Expiry = expiry },
            value,
            json => KeyRequest.Overwrite(key, json, quorum: null, expiry));
    }

    /// <summary>Adds an increment, whose rejection rejects the transaction. See <see cref="DaprDynamoClient.IncrementAsync"/>.</summary>
    /// <param name="key">The key, 1 to 1,024 bytes of UTF-8.</param>
    /// <param name="amount">The amount to add; negative to subtract.</param>
    /// <param name="path">The number's JSON Pointer, such as <c>/count</c>; empty if the whole value is the number.</param>
    /// <param name="min">The lowest allowed result; null for no limit.</param>
    /// <param name="max">The highest allowed result; null for no limit.</param>
    /// <param name="options">The options; null to create a missing key, and to keep the expiry of an existing one.</param>
    public BatchOperation<PatchResult> Increment(
        string key, decimal amount = 1, string path = "", decimal? min = null, decimal? max = null, PatchOptions? options = null) =>
        Patch(key, new KeyPatch().Increment(path, amount, min, max), PatchOptions.ForIncrement(options));

    /// <summary>Adds a patch, whose rejection rejects the transaction. See <see cref="DaprDynamoClient.PatchAsync"/>.</summary>
    /// <param name="key">The key, 1 to 1,024 bytes of UTF-8.</param>
    /// <param name="patch">The changes.</param>
    /// <param name="options">The options; null to require an existing key, and to keep its expiry.</param>
    public BatchOperation<PatchResult> Patch(string key, KeyPatch patch, PatchOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(patch);
        if (options is { Quorum: not null } or { IdempotencyKey: not null })
        {
            throw new ArgumentException("An operation of a transaction cannot have its own quorum or idempotency key.", nameof(options));
        }

        if (options is { SkipReceipt: true })
        {
            throw new ArgumentException("A transaction always stores a receipt, so its operations cannot skip it.", nameof(options));
        }

        var etag = options?.ETag is { } text ? EntityTags.Parse(text).Tag : null;
        var expiry = options?.Ttl ?? ValueExpiry.Keep;
        return Add(
            new(TransactionOperationKind.Patch, key) { Value = patch, ETag = etag, Expiry = expiry, PatchOptions = options },
            values => KeyRequest.Patch(key, patch, options, values),
            (response, json) => patch.ToResult(response, options, json),
            static (_, _) => new PatchResult());
    }

    /// <summary>Adds a delete of all of a key's values. The key may be missing.</summary>
    /// <param name="key">The key, 1 to 1,024 bytes of UTF-8.</param>
    public void Delete(string key) =>
        AddWithoutResult(new(TransactionOperationKind.Delete, key), new(HttpMethod.Delete, key, Quorum: null));

    /// <summary>Adds a delete that requires a matching ETag.</summary>
    /// <param name="key">The key, 1 to 1,024 bytes of UTF-8.</param>
    /// <param name="etag">The <see cref="Versioned{T}.ETag"/> that the key must still have, or <c>*</c> for any value.</param>
    public void TryDelete(string key, string etag) => AddWithoutResult(
        new(TransactionOperationKind.Delete, key) { ETag = etag }, KeyRequest.DeleteIfMatch(key, EntityTags.Parse(etag), quorum: null));

    /// <summary>
    /// Gives the operations their results as if the transaction had committed, for a mock of <see cref="IDaprDynamoClient"/>. It checks no
    /// condition. The result of a write is its value, without a clock or an ETag. The result of a patch has no numbers.
    /// </summary>
    /// <param name="read">The values that the gets return; null if the transaction has none.</param>
    /// <exception cref="ArgumentException"><paramref name="read"/> lacks the key of a get.</exception>
    public void SetResults(KeySnapshot? read = null)
    {
        foreach (var entry in _entries)
        {
            entry.SetResult(read ?? new KeySnapshot());
        }
    }

    /// <summary>Like <see cref="SetResults(KeySnapshot)"/>, but lets the mock choose the results of patches and increments.</summary>
    /// <param name="read">The values that the gets return; null if the transaction has none.</param>
    /// <param name="patched">Returns the result of a patch or an increment.</param>
    public void SetResults(KeySnapshot? read, Func<TransactionOperation, PatchResult> patched)
    {
        ArgumentNullException.ThrowIfNull(patched);
        SetResults(read);
        foreach (var entry in _entries)
        {
            if (entry.Operation is BatchOperation<PatchResult> patch)
            {
                patch.Succeed(patched(entry.Description));
            }
        }
    }

    internal BatchOperation<Versioned<RawJson>> GetRaw(string key) => Add(
        new(TransactionOperationKind.Get, key),
        _ => KeyRequest.Read(key, ReadConsistency.Eventual, quorum: null),
        static (read, _) => read.ToRawGetResult(),
        static (get, snapshot) => snapshot.GetRaw(get.Key));

    private void AddWithoutResult(TransactionOperation description, KeyRequest request) =>
        Add(description, _ => request, static (_, _) => true, static (_, _) => true);

    private bool ReplacesReadKey(string key) => Read?.Find(key) is { } read && _hasValueByWrittenKey.GetValueOrDefault(key, read.Exists);

    private BatchOperation<Versioned<T>> AddWrite<T>(TransactionOperation description, T value, Func<RawJson, KeyRequest> toRequest)
    {
        var key = description.Key;
        KeyAddress.ThrowIfInvalidKey(key);
        var origin = Read?.FindOrigin(value, ReplacesReadKey(key) ? key : null);
        var replaced = description.Expiry == ValueExpiry.Keep && !_hasValueByWrittenKey.ContainsKey(key) ? Read?.Find(key) : null;
        var isUnchanged = false;
        return Add(description, CreateRequest, ToResult, (_, _) => new Versioned<T>([value], Clock: null, Coordinator: null));

        KeyRequest CreateRequest(ValueJson values)
        {
            var write = toRequest(origin?.Apply(value) ?? values.Serialize(value));
            isUnchanged = replaced is { Siblings: [var only] } && only == write.Value;
            return isUnchanged
                ? new(HttpMethod.Get, key, Quorum: null) { IsCheck = true, IfMatch = write.IfMatch ?? EntityTagHeaderValue.Any }
                : write;
        }

        Versioned<T> ToResult(KeyResponse response, JsonSerializerOptions _) => isUnchanged
            ? new([value], replaced!.Clock, replaced.Coordinator) { ETag = replaced.ETag, ExpiresAt = replaced.ExpiresAt }
            : response.ToTransactionWriteResult(value);
    }

    private BatchOperation<T> Add<T>(
        TransactionOperation description,
        Func<ValueJson, KeyRequest> request,
        Func<KeyResponse, JsonSerializerOptions, T> read,
        Func<TransactionOperation, KeySnapshot, T> simulate)
    {
        var key = description.Key;
        KeyAddress.ThrowIfInvalidKey(key);
        var operation = new BatchOperation<T>(request, read);
        _entries.Add(new(description, operation, snapshot => operation.Succeed(simulate(description, snapshot))));
        if (description.IsWrite)
        {
            _hasValueByWrittenKey[key] = description.Kind != TransactionOperationKind.Delete;
        }

        return operation;
    }

    private readonly record struct Entry(TransactionOperation Description, BatchOperation Operation, Action<KeySnapshot> SetResult);
}
