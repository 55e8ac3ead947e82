using System.Net.Http.Headers;
using System.Text.Json;
using DaprDynamo.Client.Keys;
using DaprDynamo.Client.Routing;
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
    private readonly List<BatchOperation> _operations = [];

    /// <summary>The number of operations.</summary>
    public int Count => _operations.Count;

    /// <summary>The number of replicas that must store each write; null for the cluster's default. A majority always does.</summary>
    public int? Quorum { get; set; }

    internal IReadOnlyList<BatchOperation> Operations => _operations;

    /// <inheritdoc cref="KeyRequest.Limit"/>
    internal WriteLimit? Limit { get; init; }

    /// <summary>Adds a read. All reads of a transaction see the keys as of one moment.</summary>
    /// <param name="key">The key, 1 to 1,024 bytes of UTF-8.</param>
    public BatchOperation<Versioned<T>> Get<T>(string key) =>
        Add(key, _ => KeyRequest.Read(key, ReadConsistency.Eventual, quorum: null), static (read, json) => read.ToGetResult<T>(json));

    /// <summary>Adds a condition on a key, without changing the key.</summary>
    /// <param name="key">The key, 1 to 1,024 bytes of UTF-8.</param>
    /// <param name="etag">
    /// The <see cref="Versioned{T}.ETag"/> that the key must still have, <c>*</c> for any value, or null if the key must have no value.
    /// </param>
    public void Check(string key, string? etag)
    {
        var check = new KeyRequest(HttpMethod.Get, key, Quorum: null) { IsCheck = true };
        AddWithoutResult(
            etag is null ? check with { IfNoneMatch = EntityTagHeaderValue.Any } : check with { IfMatch = EntityTags.Parse(etag) });
    }

    /// <summary>Adds a write that requires the key to have no value.</summary>
    /// <param name="key">The key, 1 to 1,024 bytes of UTF-8.</param>
    /// <param name="value">The value.</param>
    /// <param name="expiry">When the value expires; by default, never.</param>
    public BatchOperation<Versioned<T>> Create<T>(string key, T value, ValueExpiry expiry = default) =>
        AddWrite(key, value, json => KeyRequest.CreateIfAbsent(key, json, quorum: null, expiry));

    /// <summary>Adds a compare-and-swap.</summary>
    /// <param name="key">The key, 1 to 1,024 bytes of UTF-8.</param>
    /// <param name="value">The value.</param>
    /// <param name="etag">The <see cref="Versioned{T}.ETag"/> that the key must still have, or <c>*</c> for any value.</param>
    /// <param name="expiry">When the value expires; null to keep the key's expiry.</param>
    public BatchOperation<Versioned<T>> Replace<T>(string key, T value, string etag, ValueExpiry? expiry = null)
    {
        var tag = EntityTags.Parse(etag);
        return AddWrite(key, value, json => KeyRequest.ReplaceIfMatch(key, json, tag, quorum: null, expiry ?? ValueExpiry.Keep));
    }

    /// <summary>Adds a write that replaces all of a key's values, or creates the key.</summary>
    /// <param name="key">The key, 1 to 1,024 bytes of UTF-8.</param>
    /// <param name="value">The value.</param>
    /// <param name="expiry">When the value expires; by default, never. <see cref="ValueExpiry.Keep"/> requires an existing value.</param>
    public BatchOperation<Versioned<T>> Overwrite<T>(string key, T value, ValueExpiry expiry = default) =>
        AddWrite(key, value, json => KeyRequest.Overwrite(key, json, quorum: null, expiry));

    /// <summary>Adds a delete of all of a key's values.</summary>
    /// <param name="key">The key, 1 to 1,024 bytes of UTF-8.</param>
    /// <param name="etag">
    /// The <see cref="Versioned{T}.ETag"/> that the key must still have, or <c>*</c> for any value. With null, the key may also be missing.
    /// </param>
    public void Delete(string key, string? etag = null) =>
        AddWithoutResult(new(HttpMethod.Delete, key, Quorum: null) { IfMatch = etag is null ? null : EntityTags.Parse(etag) });

    internal BatchOperation<Versioned<RawJson>> GetRaw(string key) =>
        Add(key, _ => KeyRequest.Read(key, ReadConsistency.Eventual, quorum: null), static (read, _) => read.ToRawGetResult());

    private void AddWithoutResult(KeyRequest request) => Add(request.Key, _ => request, static (_, _) => true);

    private BatchOperation<Versioned<T>> AddWrite<T>(string key, T value, Func<RawJson, KeyRequest> request) =>
        Add(key, json => request(ValueJson.Serialize(value, json)), (written, _) => written.ToTransactionWriteResult(value));

    private BatchOperation<T> Add<T>(
        string key, Func<JsonSerializerOptions, KeyRequest> request, Func<KeyResponse, JsonSerializerOptions, T> read)
    {
        KeyAddress.ThrowIfInvalidKey(key);
        var operation = new BatchOperation<T>(request, read);
        _operations.Add(operation);
        return operation;
    }
}
