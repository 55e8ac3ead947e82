using System.Net;

namespace DaprDynamo.Client;

/// <content>What waits for changes.</content>
public sealed partial class DaprDynamoClient
{
    /// <summary>Below what sidecars and proxies wait for.</summary>
    private const int WaitSeconds = 30;

    /// <summary>
    /// Tells which keys change, until it is cancelled: each change at least once, with what the key holds by then, and never an older state after a
    /// newer one. Quick changes of a key may be told as one. After a cut it goes on by itself, at another node if need be, without missing any.
    /// </summary>
    /// <example>
    /// To have all keys and miss no change, take the position first, then list, then watch:
    /// <code>
    /// var position = await client.GetWatchPositionAsync();
    /// await foreach (var key in client.ListAsync("orders/"))
    /// {
    ///     Console.WriteLine(key);
    /// }
    ///
    /// await foreach (var change in client.WatchAsync("orders/", position, stopping))
    /// {
    ///     Console.WriteLine($"{change.Key} was {change.Kind}");
    /// }
    /// </code>
    /// </example>
    /// <param name="prefix">What the keys begin with; empty for all.</param>
    /// <param name="from">A <see cref="ChangedKey.Position"/>, or what <see cref="GetWatchPositionAsync"/> returned, to go on from there; null to begin now.</param>
    /// <param name="cancellationToken">Ends the watch.</param>
    /// <exception cref="ChangesForgottenException">The store no longer remembers all changes: list the keys again.</exception>
    /// <exception cref="DaprDynamoException">
    /// The store or a proxy refuses the watch, for example because of a wrong token or position. Outages are logged and retried instead.
    /// </exception>
    public IAsyncEnumerable<ChangedKey> WatchAsync(string prefix = "", string? from = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(prefix);
        return _watches.ReadAsync(prefix, from, cancellationToken);
    }

    /// <summary>Says where the changes are now. A watch from there tells all that a read or a list after this may have missed.</summary>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="DaprDynamoException">
    /// The request was refused, or failed until <see cref="DaprDynamoClientOptions.TimeoutMs"/>.
    /// </exception>
    public Task<string> GetWatchPositionAsync(CancellationToken cancellationToken = default) => _watches.ReadPositionAsync(cancellationToken);

    /// <summary>Waits until a key holds something else than what was read, and returns that.</summary>
    /// <example>
    /// <code>
    /// var settings = await client.GetAsync&lt;string&gt;("settings");
    /// while (!stopping.IsCancellationRequested)
    /// {
    ///     settings = await client.WaitForChangeAsync&lt;string&gt;("settings", settings.ETag, cancellationToken: stopping);
    ///     Console.WriteLine(settings.Exists ? settings.Value : "deleted");
    /// }
    /// </code>
    /// </example>
    /// <param name="key">The key, 1 to 1,024 bytes of UTF-8.</param>
    /// <param name="etag">The <see cref="Versioned{T}.ETag"/> of what was read; null when the key had no value: this waits for its first.</param>
    /// <param name="quorum">How many replicas must answer, 1 or more; null for the cluster's default.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <exception cref="ArgumentException">The ETag is none.</exception>
    public async Task<Versioned<T>> WaitForChangeAsync<T>(string key, string? etag, int? quorum = null, CancellationToken cancellationToken = default)
    {
        var wait = KeyRequest.Read(key, ReadConsistency.Eventual, quorum) with { IfNoneMatch = etag is null ? null : KeyRequest.TagOf(etag), WaitSeconds = WaitSeconds };
        for (var tries = 0; ;)
        {
            var askedAt = _time.GetTimestamp();
            try
            {
                using var answer = await _store.SendOnceAsync(wait, cancellationToken).ConfigureAwait(false);
                if (answer.Status != HttpStatusCode.NotModified && (etag is not null || !answer.IsAbsence))
                {
                    return answer.FoundOrNothing<T>(Json);
                }
            }
            catch (DaprDynamoException failure) when (failure.IsTransient)
            {
                // Cut on the way, or the node has stopped: waits are repeated for as long as the caller wants.
                _store.Log.WatchRetries(failure);
            }

            // A node of an older release says at once that nothing is new, and would be asked without a pause.
            tries = _time.GetElapsedTime(askedAt).TotalSeconds < WaitSeconds / 2.0 ? tries + 1 : 0;
            if (tries > 0)
            {
                await Task.Delay(Backoff.After(tries), _time, cancellationToken).ConfigureAwait(false);
            }
        }
    }
}
