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
    /// <param name="expiry">When the value expires; by default, never.</param>
    public BatchOperation<Versioned<T>> Create<T>(string key, T value, ValueExpiry expiry = default) => AddWrite(
        new(TransactionOperationKind.Create, key) { Value = value, Expiry = expiry },
        value,
        json => KeyRequest.CreateIfAbsent(key, json, quorum: null, expiry));

    /// <summary>Adds a compare-and-swap.</summary>
    /// <param name="key">The key, 1 to 1,024 bytes of UTF-8.</param>
    /// <param name="value">The value.</param>
    /// <param name="etag">The <see cref="Versioned{T}.ETag"/> that the key must still have, or <c>*</c> for any value.</param>
    /// <param name="expiry">When the value expires; null to keep the key's expiry.</param>
    public BatchOperation<Versioned<T>> Replace<T>(string key, T value, string etag, ValueExpiry? expiry = null)
    {
        var tag = EntityTags.Parse(etag);
        return AddWrite(
            new(TransactionOperationKind.Replace, key) { Value = value, ETag = etag, Expiry = expiry ?? ValueExpiry.Keep },
            value,
            json => KeyRequest.ReplaceIfMatch(key, json, tag, quorum: null, expiry ?? ValueExpiry.Keep));
    }

    /// <summary>Adds a write that replaces all of a key's values, or creates the key.</summary>
    /// <param name="key">The key, 1 to 1,024 bytes of UTF-8.</param>
    /// <param name="value">The value.</param>
    /// <param name="expiry">When the value expires; by default, never. <see cref="ValueExpiry.Keep"/> requires an existing value.</param>
    public BatchOperation<Versioned<T>> Overwrite<T>(string key, T value, ValueExpiry expiry = default) => AddWrite(
        new(TransactionOperationKind.Overwrite, key) { Value = value, Expiry = expiry },
        value,
        json => KeyRequest.Overwrite(key, json, quorum: null, expiry));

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
        var expiry = ValueExpiry.AfterOrKeep(options?.Ttl);
        return Add(
            new(TransactionOperationKind.Patch, key) { Value = patch, ETag = etag, Expiry = expiry, PatchOptions = options },
            values => KeyRequest.Patch(key, patch, options, values),
            static (response, json) => response.ToPatchResult(json),
            static (_, _) => new PatchResult());
    }

    /// <summary>Adds a delete of all of a key's values.</summary>
    /// <param name="key">The key, 1 to 1,024 bytes of UTF-8.</param>
    /// <param name="etag">
    /// The <see cref="Versioned{T}.ETag"/> that the key must still have, or <c>*</c> for any value. With null, the key may also be missing.
    /// </param>
    public void Delete(string key, string? etag = null) => AddWithoutResult(
        new(TransactionOperationKind.Delete, key) { ETag = etag },
        new(HttpMethod.Delete, key, Quorum: null) { IfMatch = etag is null ? null : EntityTags.Parse(etag) });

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

    private BatchOperation<Versioned<T>> AddWrite<T>(TransactionOperation description, T value, Func<RawJson, KeyRequest> request) => Add(
        description,
        values => request(values.Serialize(value)),
        (written, _) => written.ToTransactionWriteResult(value),
        static (write, _) => new Versioned<T>([(T)write.Value!], Clock: null, Coordinator: null));

    private BatchOperation<T> Add<T>(
        TransactionOperation description,
        Func<ValueWriter, KeyRequest> request,
        Func<KeyResponse, JsonSerializerOptions, T> read,
        Func<TransactionOperation, KeySnapshot, T> simulate)
    {
        var key = description.Key;
        KeyAddress.ThrowIfInvalidKey(key);
        var operation = new BatchOperation<T>(request, read);
        _entries.Add(new(description, operation, snapshot => operation.Succeed(simulate(description, snapshot))));
        return operation;
    }

    private readonly record struct Entry(TransactionOperation Description, BatchOperation Operation, Action<KeySnapshot> SetResult);
}
