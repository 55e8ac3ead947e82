namespace DaprDynamo.Portal.Keys;

/// <summary>
/// Shares watches between the open pages, so that the nodes' work does not grow with the number of pages. A watch runs only while it has a
/// subscriber. Thread-safe.
/// </summary>
/// <param name="events">Opens watch streams.</param>
/// <param name="time">The clock of retries.</param>
/// <param name="logger">Logs unexpected failures of watches.</param>
internal sealed class KeyWatchHub(KeyEventReader events, TimeProvider time, ILogger<KeyWatchHub> logger)
{
    /// <summary>The maximum number of watches of a prefix. Any further page shares one watch of all keys.</summary>
    internal const int MaxPrefixWatches = 4;

    private readonly Lock _lock = new();
    private readonly List<SharedKeyWatch> _watches = [];

    /// <summary>Fills an inbox with changes. Read the keys after this call, and again whenever the inbox reports a gap.</summary>
    internal Lease Attach(ChangeInbox inbox)
    {
        lock (_lock)
        {
            var existing = _watches.Find(watch => inbox.Prefix.StartsWith(watch.Prefix, StringComparison.Ordinal));
            var newPrefix = _watches.Count < MaxPrefixWatches ? inbox.Prefix : "";
            var watch = existing ?? new SharedKeyWatch(newPrefix, events, time, logger);
            watch.Attach(inbox);
            if (existing is null)
            {
                _watches.Add(watch);
                watch.Start();
            }

            return new(this, watch, inbox);
        }
    }

    private void Detach(SharedKeyWatch watch, ChangeInbox inbox)
    {
        lock (_lock)
        {
            watch.Detach(inbox);
            if (!watch.HasSubscribers && _watches.Contains(watch))
            {
                _watches.Remove(watch);
                watch.Dispose();
            }
        }
    }

    /// <summary>Keeps an inbox attached to its watch until it is disposed.</summary>
    internal sealed class Lease(KeyWatchHub hub, SharedKeyWatch watch, ChangeInbox inbox) : IDisposable
    {
        internal WatchStatus Status => watch.Status;

        public void Dispose() => hub.Detach(watch, inbox);
    }
}
