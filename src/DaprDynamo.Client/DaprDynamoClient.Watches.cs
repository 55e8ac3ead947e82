using System.Net;
using DaprDynamo.Client.Http;
using DaprDynamo.Client.Keys;
using DaprDynamo.Client.Watches;

namespace DaprDynamo.Client;

/// <content>Watches and long polling.</content>
public sealed partial class DaprDynamoClient
{
    /// <summary>
    /// How long one long poll waits for a key to change, in seconds. It is shorter than the usual timeouts of sidecars and proxies.
    /// </summary>
    private const int LongPollWaitSeconds = 30;

    /// <summary>
    /// Yields the values of the keys that start with a prefix, then <see cref="FollowItemKind.CaughtUp"/>, and then each change, until it
    /// is cancelled. A caller that applies every item ends up with the store's contents.
    /// </summary>
    /// <remarks>
    /// The client logs an outage and waits for its end. After a gap, it lists the keys again, and yields only the differences. Quick
    /// changes are combined, so a slow caller gets the newest state. A renewal yields nothing. Changes come from strong reads, which need a
    /// majority of their replicas, so a key that gets only linearizable writes never returns to an older value.
    /// </remarks>
    /// <param name="prefix">The prefix of the keys; empty for all keys.</param>
    /// <param name="cancellationToken">Stops the enumeration.</param>
    /// <exception cref="ArgumentException"><paramref name="prefix"/> contains an invalid character.</exception>
    /// <exception cref="NotSupportedException">The serializer options have no metadata for <typeparamref name="T"/>.</exception>
    /// <exception cref="DaprDynamoException">A node or a proxy rejected a request, for example because of its token.</exception>
    public IAsyncEnumerable<FollowItem<T>> FollowAsync<T>(string prefix = "", CancellationToken cancellationToken = default)
    {
        KeyAddress.ValidateAndCountUtf8Bytes(prefix);

        // Missing metadata is the program's fault, and would otherwise make every value unreadable.
        _ = Values.MembersOf(typeof(T));
        return PrefixFollower<T>.FollowAsync(() => new(_keyConnection, _watchReader, prefix, Json, _time), cancellationToken);
    }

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
        var wait = CreateLongPoll(key, etag, quorum);
        return await Telemetry.ObserveAsync("WaitForChange", key, () => PollUntilChangedAsync<T>(wait, cancellationToken))
            .ConfigureAwait(false);
    }

    /// <summary>Sends one long poll. Unlike <see cref="WaitForChangeAsync"/>, it throws during an outage.</summary>
    /// <returns>False if the key was unchanged until the poll ended.</returns>
    internal Task<bool> PollOnceAsync(string key, string? etag, int waitSeconds, CancellationToken cancellationToken)
    {
        var wait = CreateLongPoll(key, etag, quorum: null) with { WaitSeconds = waitSeconds };
        return CallAsync(
            "WaitForChange", wait, response => !IsUnchanged(wait, response) && response.ToRawRead().ETag != etag, cancellationToken);
    }

    private static KeyRequest CreateLongPoll(string key, string? etag, int? quorum) =>
        KeyRequest.Read(key, ReadConsistency.Eventual, quorum) with
        {
            IfNoneMatch = etag is null ? null : EntityTags.Parse(etag),
            WaitSeconds = LongPollWaitSeconds,
        };

    private static bool IsUnchanged(KeyRequest wait, KeyResponse response) =>
        response.Status == HttpStatusCode.NotModified || (wait.IfNoneMatch is null && response.IsNotFound);

    private async Task<Versioned<T>> PollUntilChangedAsync<T>(KeyRequest wait, CancellationToken cancellationToken)
    {
        for (var tries = 0; ;)
        {
            var sentAt = _time.GetTimestamp();
            try
            {
                using var response = await _keyConnection.SendAtMostOnceAsync(wait, cancellationToken).ConfigureAwait(false);
                if (!IsUnchanged(wait, response))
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
