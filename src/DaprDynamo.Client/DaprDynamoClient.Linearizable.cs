using DaprDynamo.Client.Keys;

namespace DaprDynamo.Client;

/// <content>Conditional writes and overwrites.</content>
public sealed partial class DaprDynamoClient
{
    /// <summary>
    /// Atomically creates a key unless it already has a value. If several callers try concurrently, at most one succeeds. Use this method
    /// for unique names. For a lock, use <c>AcquireLockAsync</c>, which also renews and releases the lock. If a response is lost, the
    /// client retries with the same idempotency key. The cluster deduplicates retries within its idempotency window (ten minutes by
    /// default), so the write is not applied twice.
    /// </summary>
    /// <param name="key">The key, 1 to 1,024 bytes of UTF-8.</param>
    /// <param name="value">The value.</param>
    /// <param name="ttl">A <see cref="TimeSpan"/> or a <see cref="ValueExpiry"/>; null if the value never expires.</param>
    /// <param name="quorum">
    /// The number of replicas that must store the write; null for the cluster's default. At least a majority is always required.
    /// </param>
    /// <param name="cancellationToken">Cancels the request. The write may still take effect.</param>
    /// <returns>Whether this call created the key, and the key's current values.</returns>
    public async Task<CreateResult<T>> TryCreateAsync<T>(
        string key, T value, ValueExpiry? ttl = null, int? quorum = null, CancellationToken cancellationToken = default)
    {
        var write = KeyRequest.CreateIfAbsent(key, Values.Serialize(value), quorum, ttl);
        return await CallAsync("TryCreate", write, response => response.ToCreateResult(value, Json), cancellationToken)
            .ConfigureAwait(false);
    }

    /// <summary>
    /// Replaces a key's values if its ETag still matches (compare-and-swap). If several callers pass the same ETag, at most one succeeds.
    /// If a response is lost, the client retries with the same idempotency key. The cluster deduplicates retries within its idempotency
    /// window (ten minutes by default), so the write is not applied twice.
    /// </summary>
    /// <param name="key">The key, 1 to 1,024 bytes of UTF-8.</param>
    /// <param name="value">The value.</param>
    /// <param name="etag">
    /// The <see cref="Versioned{T}.ETag"/> that the key must still have, or <c>*</c> to match any existing value.
    /// </param>
    /// <param name="ttl">A <see cref="TimeSpan"/> or a <see cref="ValueExpiry"/>; null to keep the key's expiry.</param>
    /// <param name="quorum">
    /// The number of replicas that must store the write; null for the cluster's default. At least a majority is always required.
    /// </param>
    /// <param name="cancellationToken">Cancels the request. The write may still take effect.</param>
    /// <returns>Whether the value was written, and the key's current values.</returns>
    /// <exception cref="ArgumentException"><paramref name="etag"/> is neither a quoted ETag nor <c>*</c>.</exception>
    public async Task<ReplaceResult<T>> TryReplaceAsync<T>(
        string key, T value, string etag, ValueExpiry? ttl = null, int? quorum = null, CancellationToken cancellationToken = default)
    {
        var write = KeyRequest.ReplaceIfMatch(key, Values.Serialize(value), EntityTags.Parse(etag), quorum, ttl);
        return await CallAsync("TryReplace", write, response => response.ToReplaceResult(value, Json), cancellationToken)
            .ConfigureAwait(false);
    }

    /// <summary>
    /// Deletes a key if its ETag still matches. If a response is lost, the client retries with the same idempotency key. The cluster
    /// deduplicates retries within its idempotency window (ten minutes by default), so the delete is not applied twice.
    /// </summary>
    /// <param name="key">The key, 1 to 1,024 bytes of UTF-8.</param>
    /// <param name="etag">
    /// The <see cref="Versioned{T}.ETag"/> that the key must still have, or <c>*</c> to match any existing value.
    /// </param>
    /// <param name="quorum">
    /// The number of replicas that must store the write; null for the cluster's default. At least a majority is always required.
    /// </param>
    /// <param name="cancellationToken">Cancels the request. The delete may still take effect.</param>
    /// <returns>False if the ETag did not match, or the key had no value.</returns>
    /// <exception cref="ArgumentException"><paramref name="etag"/> is neither a quoted ETag nor <c>*</c>.</exception>
    public async Task<bool> TryDeleteAsync(string key, string etag, int? quorum = null, CancellationToken cancellationToken = default)
    {
        var delete = KeyRequest.DeleteIfMatch(key, EntityTags.Parse(etag), quorum);
        return await CallAsync("TryDelete", delete, KeyResults.ToConditionalDeleteResult, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>
    /// Replaces all of a key's values, or creates the key. The write is linearizable: overwrites and conditional writes of a key, such as
    /// <c>TryReplaceAsync</c>, take effect one at a time. If a response is lost, the client retries with the same idempotency key. The
    /// cluster deduplicates retries within its idempotency window (ten minutes by default), so the write is not applied twice.
    /// </summary>
    /// <param name="key">The key, 1 to 1,024 bytes of UTF-8.</param>
    /// <param name="value">The value.</param>
    /// <param name="ttl">A <see cref="TimeSpan"/> or a <see cref="ValueExpiry"/>; null if the value never expires.</param>
    /// <param name="quorum">
    /// The number of replicas that must store the write; null for the cluster's default. At least a majority is always required.
    /// </param>
    /// <param name="cancellationToken">Cancels the request. The write may still take effect.</param>
    /// <returns>The value that was written, with its clock and ETag.</returns>
    /// <exception cref="DaprDynamoRequestException">The expiry is to be kept, but the key has no value (status 412).</exception>
    public async Task<Versioned<T>> OverwriteAsync<T>(
        string key, T value, ValueExpiry? ttl = null, int? quorum = null, CancellationToken cancellationToken = default)
    {
        var write = KeyRequest.Overwrite(key, Values.Serialize(value), quorum, ttl);
        return await CallAsync("Overwrite", write, response => response.ToOverwriteResult(value), cancellationToken).ConfigureAwait(false);
    }
}
