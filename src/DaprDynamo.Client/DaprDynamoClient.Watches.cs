using System.Net;
using DaprDynamo.Client.Http;
using DaprDynamo.Client.Keys;

namespace DaprDynamo.Client;

/// <content>Watches and long polling.</content>
public sealed partial class DaprDynamoClient
{
    /// <summary>
    /// How long one long poll waits for a key to change, in seconds. It is shorter than the usual timeouts of sidecars and proxies.
    /// </summary>
    private const int LongPollWaitSeconds = 30;

    /// <summary>
    /// Reports changes to the keys that start with a prefix, until the watch is cancelled. When a stream ends or is rejected, the watch
    /// resumes automatically, at another node if the client knows one.
    /// </summary>
    /// <remarks>
    /// The watch delivers each key's newest state, or throws <see cref="ChangesForgottenException"/>. An event can be repeated, and quick
    /// changes to one key can be combined into one event.
    /// </remarks>
    /// <example>
    /// Get the position before you list the keys, so that the watch covers changes made during the listing:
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
    /// <param name="prefix">The prefix of the keys; empty for all keys.</param>
    /// <param name="from">
    /// The position to resume from: a <see cref="ChangedKey.Position"/> or the result of <see cref="GetWatchPositionAsync"/>. Null to start
    /// now.
    /// </param>
    /// <param name="cancellationToken">Stops the watch.</param>
    /// <exception cref="ArgumentException"><paramref name="prefix"/> or <paramref name="from"/> contains an invalid character.</exception>
    /// <exception cref="ChangesForgottenException">The watch cannot resume. List the keys again, and watch from a new position.</exception>
    /// <exception cref="DaprDynamoException">
    /// A node or a proxy rejected the watch, for example because of a wrong token or position. An outage causes no exception: the client
    /// logs it and retries.
    /// </exception>
    public IAsyncEnumerable<ChangedKey> WatchAsync(string prefix = "", string? from = null, CancellationToken cancellationToken = default)
    {
        KeyAddress.ValidateAndCountUtf8Bytes(prefix);
        if (!NodeRequests.IsValidHeaderValue(from))
        {
            throw new ArgumentException(
                "The position is invalid: it contains a control character or a character that is not ASCII. Pass it unchanged.",
                nameof(from));
        }

        return _watchReader.ReadAsync(prefix, from, cancellationToken);
    }

    /// <summary>
    /// Gets the current position in the stream of changes. Call this method before you read or list keys, and pass the result to
    /// <see cref="WatchAsync"/> to watch for later changes. The position is valid for every prefix that the token may read.
    /// </summary>
    /// <param name="cancellationToken">Cancels the request.</param>
    /// <returns>An opaque position that is valid for up to ten minutes.</returns>
    /// <exception cref="DaprDynamoException">
    /// The request was rejected, or did not succeed within <see cref="DaprDynamoClientOptions.TimeoutMs"/>.
    /// </exception>
    public Task<string> GetWatchPositionAsync(CancellationToken cancellationToken = default) =>
        ReadablePrefix.UseAsync(prefix => _watchReader.ReadPositionAsync(prefix, cancellationToken));

    /// <summary>
    /// Waits until a key's ETag differs from <paramref name="etag"/>. During an outage, the client logs the error and retries.
    /// </summary>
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
    /// <param name="etag">The <see cref="Versioned{T}.ETag"/> of the last read; null to wait until the key has a value.</param>
    /// <param name="quorum">The number of replicas that must respond, 1 or more; null for the cluster's default.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The key's new values. If the key was deleted or has expired, <see cref="Versioned{T}.Exists"/> is false.</returns>
    /// <exception cref="ArgumentException"><paramref name="etag"/> is neither a quoted ETag nor <c>*</c>.</exception>
    public async Task<Versioned<T>> WaitForChangeAsync<T>(
        string key, string? etag, int? quorum = null, CancellationToken cancellationToken = default)
    {
        var wait = KeyRequest.Read(key, ReadConsistency.Eventual, quorum) with
        {
            IfNoneMatch = etag is null ? null : EntityTags.Parse(etag),
            WaitSeconds = LongPollWaitSeconds,
        };
        return await Telemetry.ObserveAsync("WaitForChange", key, () => PollUntilChangedAsync<T>(wait, cancellationToken))
            .ConfigureAwait(false);
    }

    private async Task<Versioned<T>> PollUntilChangedAsync<T>(KeyRequest wait, CancellationToken cancellationToken)
    {
        for (var tries = 0; ;)
        {
            var sentAt = _time.GetTimestamp();
            try
            {
                using var response = await _keyConnection.SendAtMostOnceAsync(wait, cancellationToken).ConfigureAwait(false);
                if (response.Status != HttpStatusCode.NotModified && (wait.IfNoneMatch is not null || !response.IsNotFound))
                {
                    return response.ToGetResult<T>(Json);
                }
            }
            catch (DaprDynamoException failure) when (failure.IsTransient)
            {
                // The connection was lost or the node has stopped. Log a warning and retry the long poll until the caller cancels.
                _keyConnection.Log.WarnRetryingWatch(failure);
            }

            // Back off if the long poll returned in less than half of its wait. A failure, or a proxy that responds
            // immediately, would otherwise cause a busy loop.
            tries = _time.GetElapsedTime(sentAt).TotalSeconds < LongPollWaitSeconds / 2.0 ? tries + 1 : 0;
            if (tries > 0)
            {
                await Task.Delay(Backoff.DelayAfterAttempts(tries), _time, cancellationToken).ConfigureAwait(false);
            }
        }
    }
}
