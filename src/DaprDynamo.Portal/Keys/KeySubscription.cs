using DaprDynamo.Contracts.Admin;

namespace DaprDynamo.Portal.Keys;

/// <summary>Describes the changes that a page wants to receive.</summary>
/// <param name="Prefix">The prefix of all keys that the page shows.</param>
/// <param name="Follows">
/// Whether the page wants a change, given the key and whether it now has a value. It is called on other threads, for every event.
/// </param>
/// <param name="NeedsDetails">Whether the page needs each changed key's size, siblings and expiry, which events do not include.</param>
internal sealed record KeyInterest(string Prefix, Func<string, bool, bool> Follows, bool NeedsDetails);

/// <summary>The changes that a subscription has collected.</summary>
/// <param name="HasGap">Whether changes may have been missed, so that the page must read its keys again.</param>
/// <param name="Keys">The changed keys. A key maps to null if it has no value, or if the subscription needs no details.</param>
internal sealed record KeyChanges(bool HasGap, IReadOnlyDictionary<string, ListedKeyResponse?> Keys);

/// <summary>One page's share of a watch: a bounded inbox that keeps the latest change of each key. Thread-safe.</summary>
/// <param name="interest">The changes to collect.</param>
/// <param name="onChanged">Called on any thread when the status changes, or there is something to take.</param>
/// <param name="watch">The watch that fills the inbox.</param>
/// <param name="onDisposed">Detaches the subscription from the watch.</param>
internal sealed class KeySubscription(KeyInterest interest, Action onChanged, SharedKeyWatch watch, Action<KeySubscription> onDisposed)
    : IDisposable
{
    private readonly Lock _lock = new();
    private Dictionary<string, ListedKeyResponse?> _inbox = new(StringComparer.Ordinal);
    private volatile bool _hasOverflowed;
    private bool _hasGap;

    internal KeyInterest Interest => interest;

    internal WatchStatus Status
    {
        get
        {
            var status = watch.Status;
            if (_hasOverflowed)
            {
                return new(WatchState.Overflowed);
            }

            return interest.NeedsDetails && status.State == WatchState.Live && watch.Lookups.IsBehind ? new(WatchState.Behind) : status;
        }
    }

    /// <inheritdoc/>
    public void Dispose() => onDisposed(this);

    /// <summary>Returns the changes since the previous call.</summary>
    internal KeyChanges Take()
    {
        lock (_lock)
        {
            var changes = new KeyChanges(_hasGap, _inbox);
            _inbox = new(StringComparer.Ordinal);
            _hasGap = false;
            return changes;
        }
    }

    /// <summary>Requests a key's current details although no event has reported a change. Renewing a TTL causes no event.</summary>
    internal void Recheck(string key)
    {
        // An overflowed subscription would never receive the result.
        if (!_hasOverflowed)
        {
            watch.Lookups.Recheck(key);
        }
    }

    internal bool Follows(string key, bool hasValue) => !_hasOverflowed && interest.Follows(key, hasValue);

    internal void Add(string key, ListedKeyResponse? details)
    {
        int count;
        lock (_lock)
        {
            _inbox[key] = details;
            count = _inbox.Count;
        }

        if (count > KeyLookupQueue.MaxKeys)
        {
            ReportOverflow();
        }
        else if (count == 1)
        {
            onChanged();
        }
    }

    internal void ReportGap()
    {
        lock (_lock)
        {
            _hasGap = true;
        }

        onChanged();
    }

    internal void ReportOverflow()
    {
        _hasOverflowed = true;
        onChanged();
    }

    internal void ReportStatusChange() => onChanged();
}
