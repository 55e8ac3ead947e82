using DaprDynamo.Client.Updates;

namespace DaprDynamo.Client;

/// <content>Read-modify-write operations.</content>
public sealed partial class DaprDynamoClient
{
    /// <summary>
    /// Updates a key atomically: reads it, calls <paramref name="resolve"/>, and writes the result with compare-and-swap. If another client
    /// wrote the key in between, the update starts again. Only what the function has changed is written, so stored members that
    /// <typeparamref name="T"/> does not know are kept. Without a change or a <paramref name="ttl"/>, nothing is written.
    /// </summary>
    /// <remarks>
    /// Concurrent updates of one key through this client, or through the clients of one registration, take turns instead of conflicting.
    /// If a response is lost, the client retries the write with the same idempotency key. The cluster deduplicates retries within its
    /// idempotency window (ten minutes by default), so the update is not applied twice. Calling this method again starts a new update.
    /// Unlike <c>MergeAsync</c>, this method needs a majority of the key's replicas.
    /// </remarks>
    /// <param name="key">The key, 1 to 1,024 bytes of UTF-8.</param>
    /// <param name="resolve">
    /// Computes the new value from the key's current values. The list is empty if the key has no value; returning null then leaves it
    /// missing. The function may be called several times.
    /// </param>
    /// <param name="ttl">A <see cref="TimeSpan"/> or a <see cref="ValueExpiry"/>; null to keep the key's expiry.</param>
    /// <param name="maxTries">
    /// The maximum number of write attempts, 1 or more. The delay between attempts increases, up to one second. The default of 100 attempts
    /// is enough for dozens of clients that update one key concurrently.
    /// </param>
    /// <param name="quorum">The number of replicas that must respond, 1 or more; null for the cluster's default.</param>
    /// <param name="cancellationToken">Cancels the update. A write may still take effect.</param>
    /// <returns>The key's value after the update.</returns>
    /// <exception cref="DaprDynamoException">
    /// The update failed. <see cref="DaprDynamoException.Outcome"/> indicates whether the write may have taken effect.
    /// </exception>
    /// <exception cref="NotSupportedException">The change cannot be applied without losing stored data. Nothing was written.</exception>
    public Task<Versioned<T>> UpdateAsync<T>(
        string key,
        Func<IReadOnlyList<T>, T> resolve,
        ValueExpiry? ttl = null,
        int maxTries = KeyUpdate.DefaultMaxTries,
        int? quorum = null,
        CancellationToken cancellationToken = default)
    {
        var update = new KeyUpdate<T>(key, resolve, ttl ?? ValueExpiry.Keep, maxTries, quorum, Values);
        return Telemetry.ObserveAsync("Update", key, () => new AtomicUpdate<T>(_keyConnection, update, _time).RunAsync(cancellationToken));
    }

    /// <summary>
    /// Updates a key without needing a majority of its replicas. This method reads the key, calls <paramref name="merge"/>, and writes the
    /// result in place of the values that it read. If another client wrote concurrently, this method merges again; without a majority,
    /// it then receives both values (siblings). Use this method for sets and shopping carts, not for counters.
    /// </summary>
    /// <remarks>
    /// The update is not atomic. The siblings that <paramref name="merge"/> receives may already include a value that the function returned
    /// earlier, so the function must be idempotent, like a set union. After a network partition, readers may see siblings until the next
    /// merge. Without a majority, or with a quorum of 1, a merge can bring back values that a concurrent delete has removed, because it
    /// writes with its clock instead of a condition. It also does so after a conditional write with an unknown outcome, and after a
    /// conflict in the last try. Like <c>UpdateAsync</c>, it writes only what the function has changed.
    /// </remarks>
    /// <param name="key">The key, 1 to 1,024 bytes of UTF-8.</param>
    /// <param name="merge">
    /// Computes the new value from the key's current values. The list is empty if the key has no value; returning null then leaves it
    /// missing. The function may be called several times.
    /// </param>
    /// <param name="ttl">A <see cref="TimeSpan"/> or a <see cref="ValueExpiry"/>; null to keep the key's expiry.</param>
    /// <param name="maxTries">The maximum number of write attempts, 1 or more.</param>
    /// <param name="quorum">
    /// The number of nodes that must respond, 1 or more; null for the cluster's default. With 1, a single live node is enough.
    /// </param>
    /// <param name="cancellationToken">Cancels the update. A write may still take effect.</param>
    /// <returns>
    /// The key's single value after the merge. If the key cannot be read back or has been deleted in the meantime, the method returns the
    /// value that it wrote.
    /// </returns>
    /// <exception cref="DaprDynamoException">
    /// The first write failed, or the key still has siblings after <paramref name="maxTries"/> writes.
    /// <see cref="DaprDynamoException.Outcome"/> indicates whether a merged value was stored.
    /// </exception>
    /// <exception cref="NotSupportedException">The change cannot be applied without losing stored data. It was not written.</exception>
    public Task<Versioned<T>> MergeAsync<T>(
        string key,
        Func<IReadOnlyList<T>, T> merge,
        ValueExpiry? ttl = null,
        int maxTries = KeyUpdate.DefaultMaxTries,
        int? quorum = null,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(merge);
        var update = new KeyUpdate<T>(key, merge, ttl ?? ValueExpiry.Keep, maxTries, quorum, Values);
        return Telemetry.ObserveAsync("Merge", key, () => new MergeUpdate<T>(_keyConnection, update, _time).RunAsync(cancellationToken));
    }
}
