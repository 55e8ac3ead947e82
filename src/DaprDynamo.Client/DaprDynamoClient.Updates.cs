using DaprDynamo.Client.Updates;

namespace DaprDynamo.Client;

/// <content>Read-modify-write operations.</content>
public sealed partial class DaprDynamoClient
{
    /// <summary>
    /// Updates a key atomically: reads it, calls <paramref name="resolve"/>, and writes the result with compare-and-swap. If another client
    /// wrote the key in between, the update starts again. The new value keeps the key's expiry time.
    /// </summary>
    /// <remarks>
    /// Concurrent updates of one key through this client, or through the clients of one registration, take turns instead of conflicting.
    /// If a response is lost, the client retries the write with the same idempotency key. The cluster deduplicates retries within its
    /// idempotency window (ten minutes by default), so the update is not applied twice. Calling this method again starts a new update.
    /// Unlike <c>MergeAsync</c>, this method needs a majority of the key's replicas.
    /// </remarks>
    /// <param name="key">The key, 1 to 1,024 bytes of UTF-8.</param>
    /// <param name="resolve">
    /// Computes the new value from the key's current values. The list is empty if the key has no value. The function may be called several
    /// times.
    /// </param>
    /// <param name="maxTries">
    /// The maximum number of write attempts, 1 or more. The delay between attempts increases, up to one second. The default of 100 attempts
    /// is enough for dozens of clients that update one key concurrently.
    /// </param>
    /// <param name="quorum">The number of replicas that must respond, 1 or more; null for the cluster's default.</param>
    /// <param name="cancellationToken">Cancels the update. A write may still take effect.</param>
    /// <returns>The value as it was written.</returns>
    /// <exception cref="DaprDynamoException">
    /// The update failed. <see cref="DaprDynamoException.Outcome"/> indicates whether the write may have taken effect.
    /// </exception>
    /// <exception cref="NotSupportedException">
    /// The type stores data that it does not read back, such as a property with a private setter. Nothing was written.
    /// </exception>
    public Task<Versioned<T>> UpdateAsync<T>(
        string key,
        Func<IReadOnlyList<T>, T> resolve,
        int maxTries = KeyUpdate.DefaultMaxTries,
        int? quorum = null,
        CancellationToken cancellationToken = default) =>
        UpdateAsync(key, resolve, ValueExpiry.Keep, maxTries, quorum, cancellationToken);

    /// <summary>
    /// Updates a key atomically, and sets its time to live. See
    /// <see cref="UpdateAsync{T}(string, Func{IReadOnlyList{T}, T}, int, int?, CancellationToken)"/>.
    /// </summary>
    /// <param name="key">The key, 1 to 1,024 bytes of UTF-8.</param>
    /// <param name="resolve">Computes the new value from the key's current values. The function may be called several times.</param>
    /// <param name="ttl">The time to live, from one second to ten years, rounded up to whole seconds. Each call restarts it.</param>
    /// <param name="maxTries">The maximum number of write attempts, 1 or more.</param>
    /// <param name="quorum">The number of replicas that must respond, 1 or more; null for the cluster's default.</param>
    /// <param name="cancellationToken">Cancels the update. A write may still take effect.</param>
    /// <returns>The key's new value.</returns>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="ttl"/> is not positive, or exceeds ten years.</exception>
    /// <exception cref="DaprDynamoException">The update failed. See <see cref="DaprDynamoException.Outcome"/>.</exception>
    public Task<Versioned<T>> UpdateAsync<T>(
        string key,
        Func<IReadOnlyList<T>, T> resolve,
        TimeSpan ttl,
        int maxTries = KeyUpdate.DefaultMaxTries,
        int? quorum = null,
        CancellationToken cancellationToken = default) =>
        UpdateAsync(key, resolve, ValueExpiry.After(ttl), maxTries, quorum, cancellationToken);

    /// <summary>
    /// Updates a key atomically, and sets its expiry. See
    /// <see cref="UpdateAsync{T}(string, Func{IReadOnlyList{T}, T}, int, int?, CancellationToken)"/>.
    /// </summary>
    /// <param name="key">The key, 1 to 1,024 bytes of UTF-8.</param>
    /// <param name="resolve">Computes the new value from the key's current values. The function may be called several times.</param>
    /// <param name="expiry">When the value expires. With <see cref="ValueExpiry.Keep"/>, a new key never expires.</param>
    /// <param name="maxTries">The maximum number of write attempts, 1 or more.</param>
    /// <param name="quorum">The number of replicas that must respond, 1 or more; null for the cluster's default.</param>
    /// <param name="cancellationToken">Cancels the update. A write may still take effect.</param>
    /// <returns>The key's new value.</returns>
    /// <exception cref="DaprDynamoException">The update failed. See <see cref="DaprDynamoException.Outcome"/>.</exception>
    public Task<Versioned<T>> UpdateAsync<T>(
        string key,
        Func<IReadOnlyList<T>, T> resolve,
        ValueExpiry expiry,
        int maxTries = KeyUpdate.DefaultMaxTries,
        int? quorum = null,
        CancellationToken cancellationToken = default) =>
        Telemetry.ObserveAsync("Update", key, () =>
            new AtomicUpdate<T>(_keyConnection, new(key, resolve, expiry, maxTries, quorum, Values), _time).RunAsync(cancellationToken));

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
    /// conflict in the last try. The new value keeps the key's expiry time.
    /// </remarks>
    /// <param name="key">The key, 1 to 1,024 bytes of UTF-8.</param>
    /// <param name="merge">
    /// Computes the new value from the key's current values. The list is empty if the key has no value. The function may be called several
    /// times.
    /// </param>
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
    /// <exception cref="NotSupportedException">The type stores data that it does not read back. That value was not replaced.</exception>
    public Task<Versioned<T>> MergeAsync<T>(
        string key,
        Func<IReadOnlyList<T>, T> merge,
        int maxTries = KeyUpdate.DefaultMaxTries,
        int? quorum = null,
        CancellationToken cancellationToken = default) =>
        MergeAsync(key, merge, ValueExpiry.Keep, maxTries, quorum, cancellationToken);

    /// <summary>
    /// Updates a key without needing a majority of its replicas, and sets its time to live. See
    /// <see cref="MergeAsync{T}(string, Func{IReadOnlyList{T}, T}, int, int?, CancellationToken)"/>.
    /// </summary>
    /// <param name="key">The key, 1 to 1,024 bytes of UTF-8.</param>
    /// <param name="merge">Computes the new value from the key's current values. The function may be called several times.</param>
    /// <param name="ttl">The time to live, from one second to ten years, rounded up to whole seconds. Each call restarts it.</param>
    /// <param name="maxTries">The maximum number of write attempts, 1 or more.</param>
    /// <param name="quorum">The number of replicas that must respond, 1 or more; null for the cluster's default.</param>
    /// <param name="cancellationToken">Cancels the update. A write may still take effect.</param>
    /// <returns>The key's new value.</returns>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="ttl"/> is not positive, or exceeds ten years.</exception>
    /// <exception cref="DaprDynamoException">The update failed. See <see cref="DaprDynamoException.Outcome"/>.</exception>
    public Task<Versioned<T>> MergeAsync<T>(
        string key,
        Func<IReadOnlyList<T>, T> merge,
        TimeSpan ttl,
        int maxTries = KeyUpdate.DefaultMaxTries,
        int? quorum = null,
        CancellationToken cancellationToken = default) =>
        MergeAsync(key, merge, ValueExpiry.After(ttl), maxTries, quorum, cancellationToken);

    /// <summary>
    /// Updates a key without needing a majority of its replicas, and sets its expiry. See
    /// <see cref="MergeAsync{T}(string, Func{IReadOnlyList{T}, T}, int, int?, CancellationToken)"/>.
    /// </summary>
    /// <param name="key">The key, 1 to 1,024 bytes of UTF-8.</param>
    /// <param name="merge">Computes the new value from the key's current values. The function may be called several times.</param>
    /// <param name="expiry">When the value expires. With <see cref="ValueExpiry.Keep"/>, a new key never expires.</param>
    /// <param name="maxTries">The maximum number of write attempts, 1 or more.</param>
    /// <param name="quorum">The number of replicas that must respond, 1 or more; null for the cluster's default.</param>
    /// <param name="cancellationToken">Cancels the update. A write may still take effect.</param>
    /// <returns>The key's new value.</returns>
    /// <exception cref="DaprDynamoException">The update failed. See <see cref="DaprDynamoException.Outcome"/>.</exception>
    public Task<Versioned<T>> MergeAsync<T>(
        string key,
        Func<IReadOnlyList<T>, T> merge,
        ValueExpiry expiry,
        int maxTries = KeyUpdate.DefaultMaxTries,
        int? quorum = null,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(merge);
        return Telemetry.ObserveAsync("Merge", key, () =>
            new MergeUpdate<T>(_keyConnection, new(key, merge, expiry, maxTries, quorum, Values), _time).RunAsync(cancellationToken));
    }
}
