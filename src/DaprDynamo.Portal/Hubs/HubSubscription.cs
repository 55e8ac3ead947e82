namespace DaprDynamo.Portal.Hubs;

/// <summary>
/// One client's subscription to one group of the SignalR hub. At most one send is in progress, so a slow client does not block others, and
/// skips to the latest state when it catches up. Not thread-safe: only the publisher uses it.
/// </summary>
/// <param name="connectionId">The client's SignalR connection ID.</param>
/// <param name="initialVersion">The version of the group's data that counts as already sent.</param>
/// <param name="subscribedAt">When the client subscribed.</param>
internal sealed class HubSubscription(string connectionId, long initialVersion, DateTimeOffset subscribedAt)
{
    private Task _sending = Task.CompletedTask;

    internal string ConnectionId => connectionId;

    internal DateTimeOffset SubscribedAt => subscribedAt;

    /// <summary>The version number of the data that was last sent to the client.</summary>
    internal long SentVersion { get; private set; } = initialVersion;

    /// <summary>
    /// Returns whether this version of the data should be sent to the client now: it has not been sent yet, and the previous send has
    /// completed.
    /// </summary>
    internal bool ShouldSend(long version) => version != SentVersion && _sending.IsCompleted;

    /// <summary>
    /// Starts sending an update to the subscriber without waiting for completion, and records the update's version as sent.
    /// </summary>
    internal void StartSend(long version, Func<Task> send)
    {
        SentVersion = version;
        _sending = SendAsync(send);
    }

    // A failed send closes the connection, which also removes the subscription.
    private static async Task SendAsync(Func<Task> send) => await send().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
}
