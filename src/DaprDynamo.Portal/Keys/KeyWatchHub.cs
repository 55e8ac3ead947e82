namespace DaprDynamo.Portal.Keys;

/// <summary>
/// Shares watches between the open pages, so that the nodes' work does not grow with the number of pages. A watch runs only while it has a
/// subscriber. Thread-safe.
/// </summary>
/// <param name="events">Opens watch streams.</param>
/// <param name="pages">Looks up changed keys.</param>
/// <param name="time">The clock of retries and lookups.</param>
/// <param name="logger">Logs unexpected failures of watches.</param>
internal sealed class KeyWatchHub(KeyEventReader events, KeyPageReader pages, TimeProvider time, ILogger<KeyWatchHub> logger)
{
    /// <summary>The maximum number of watches of a prefix. Any further page shares one watch of all keys.</summary>
    internal const int MaxPrefixWatches = 4;

    private readonly Lock _lock = new();
    private readonly List<SharedKeyWatch> _watches = [];

    /// <summary>Subscribes to changes. Read the keys after this call, and again whenever the subscription reports a gap.</summary>
    /// <param name="interest">The changes to collect.</param>
    /// <param name="onChanged">Called on any thread when the subscription has news. It must neither block nor throw.</param>
    internal KeySubscription Subscribe(KeyInterest interest, Action onChanged)
    {
        lock (_lock)
        {
            var existing = _watches.Find(watch => interest.Prefix.StartsWith(watch.Prefix, StringComparison.Ordinal));
            var newPrefix = _watches.Count < MaxPrefixWatches ? interest.Prefix : "";
            var watch = existing ?? new SharedKeyWatch(newPrefix, events, pages, time, logger);
            var subscription = new KeySubscription(interest, onChanged, watch, ended => Unsubscribe(watch, ended));
            watch.Attach(subscription);
            if (existing is null)
            {
                _watches.Add(watch);
                watch.Start();
            }

            return subscription;
        }
    }

    private void Unsubscribe(SharedKeyWatch watch, KeySubscription subscription)
    {
        lock (_lock)
        {
            watch.Detach(subscription);
            if (!watch.HasSubscribers && _watches.Contains(watch))
            {
                _watches.Remove(watch);
                watch.Dispose();
            }
        }
    }
}
