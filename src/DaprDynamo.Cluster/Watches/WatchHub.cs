using System.Collections.Immutable;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Watches;

/// <summary>
/// The changes that are buffered for one watch stream, together with how far each member's change log had been read when they were taken.
/// </summary>
/// <param name="Changes">The changes; null if the stream's buffer has overflowed.</param>
/// <param name="Feeds">The read state of each member's change log, by node ID.</param>
internal readonly record struct BufferedChanges(
    IEnumerable<KeyValuePair<Key, PendingChange>>? Changes, ImmutableSortedDictionary<string, FeedState> Feeds);

/// <summary>Distributes the log entries that the <see cref="ChangeFeedFollower"/> receives to this node's watches. Thread-safe.</summary>
internal sealed class WatchHub(NodeContext node)
{
    /// <summary>
    /// How long this node keeps polling the members' change logs after its last watch has ended, because most clients reconnect.
    /// </summary>
    private static readonly TimeSpan PollingTimeAfterLastWatch = TimeSpan.FromSeconds(30);

    /// <summary>How long polls of a member's change log must keep failing before that member counts as unreachable.</summary>
    private static readonly TimeSpan FailureTimeUntilUnreachable = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan PollingStartCheckInterval = TimeSpan.FromMilliseconds(50);
    private static readonly ImmutableSortedDictionary<string, FeedState> NoFeeds =
        ImmutableSortedDictionary.Create<string, FeedState>(StringComparer.Ordinal);

    private readonly Lock _lock = new();
    private readonly WatchIndex _index = new();
    private readonly HashSet<ChangeWatch> _watches = [];
    private readonly HashSet<ChangeWatch> _watchesWithSummaries = [];
    private readonly List<ChangeWatch> _matchingWatches = [];
    private readonly AsyncPulse _pollingStarted = new(node.Time);
    private volatile ImmutableSortedDictionary<string, FeedState> _feeds = NoFeeds;
    private volatile bool _isPollingLogs;
    private volatile bool _isDisconnectedFromCluster;
    private long _lastFeedSegmentId;
    private long _lastWatchRemovedAt;

    /// <summary>Raised when a watch is added, so that the <see cref="ChangeFeedFollower"/> starts.</summary>
    internal AsyncAutoResetEvent WatchAdded { get; } = new();

    internal int WatchCount
    {
        get
        {
            lock (_lock)
            {
                return _watches.Count;
            }
        }
    }

    /// <summary>How far this node has read each member's change log, by node ID; empty while the logs are not being polled.</summary>
    internal ImmutableSortedDictionary<string, FeedState> Feeds => _feeds;

    /// <summary>Whether watches would miss changes, because this node has left the cluster or reaches too few members.</summary>
    internal bool IsDisconnectedFromCluster => _isDisconnectedFromCluster;

    /// <summary>Registers a watch. Dispose the returned object to unregister it.</summary>
    /// <param name="keyOrPrefix">The key or key prefix that it watches.</param>
    internal IDisposable Add(ChangeWatch watch, ReadOnlyMemory<byte> keyOrPrefix)
    {
        var copy = keyOrPrefix.ToArray();
        lock (_lock)
        {
            _index.Add(watch, copy, isPrefix: watch is PrefixWatch);
            _watches.Add(watch);
        }

        WatchAdded.Raise();
        return new Registration(this, watch, copy);
    }

    /// <summary>
    /// Completes once this node is polling the members' change logs. Add a watch first, because polling starts only while there is one.
    /// </summary>
    /// <exception cref="OperationCanceledException">The token was cancelled.</exception>
    internal async Task WaitUntilLogPollingStartsAsync(CancellationToken cancellationToken)
    {
        while (!_isPollingLogs)
        {
            await _pollingStarted.WaitAsync(PollingStartCheckInterval, cancellationToken);
        }
    }

    internal BufferedChanges TakeBufferedChanges(PrefixWatch watch)
    {
        lock (_lock)
        {
            return new(watch.TakeBufferedChanges(), _feeds);
        }
    }

    /// <summary>Records whether a stream holds <see cref="StateSummaries"/>, and returns how many streams do.</summary>
    internal int CountStreamsWithSummaries(PrefixWatch watch, bool hasSummaries)
    {
        lock (_lock)
        {
            _ = hasSummaries ? _watchesWithSummaries.Add(watch) : _watchesWithSummaries.Remove(watch);
            return _watchesWithSummaries.Count;
        }
    }

    internal void MarkPollingStarted()
    {
        _isPollingLogs = true;
        _pollingStarted.PulseAll();
    }

    /// <summary>
    /// Stops the polling of the members' change logs if there has been no watch for <see cref="PollingTimeAfterLastWatch"/>.
    /// </summary>
    /// <returns>False if the polling must continue.</returns>
    internal bool TryStopPolling()
    {
        lock (_lock)
        {
            if (_watches.Count > 0 || node.Time.GetElapsedTime(_lastWatchRemovedAt) < PollingTimeAfterLastWatch)
            {
                return false;
            }

            _feeds = NoFeeds;
            _isPollingLogs = false;
            _isDisconnectedFromCluster = false;
            return true;
        }
    }

    /// <summary>
    /// Updates the set of members whose change logs are followed. Also sets <see cref="IsDisconnectedFromCluster"/> if this node is not
    /// serving or reaches fewer than half of them.
    /// </summary>
    internal void UpdateMembers(ImmutableArray<string> memberIds, bool isServing)
    {
        lock (_lock)
        {
            var hadSameMembers = _feeds.Count == memberIds.Length && memberIds.All(_feeds.ContainsKey);
            _feeds = NoFeeds.AddRange(memberIds.Select(id => KeyValuePair.Create(id, _feeds.GetValueOrDefault(id) ?? new(default, 0))));
            var reachable = _feeds.Values.Count(IsReachable);
            var wasInterrupted = _isDisconnectedFromCluster;
            _isDisconnectedFromCluster = !isServing || reachable * 2 < memberIds.Length;
            if (!hadSameMembers || wasInterrupted != _isDisconnectedFromCluster)
            {
                WakeAllWatches();
            }
        }
    }

    /// <summary>
    /// Moves this node's shared read position to the end of a member's change log, and wakes all watches. To miss nothing, each change
    /// stream then fetches the skipped entries itself, and each long poll reads its key again.
    /// </summary>
    internal void SkipToLogTail(string nodeId, FeedPosition tail)
    {
        lock (_lock)
        {
            _lastFeedSegmentId++;
            _feeds = _feeds.SetItem(nodeId, new(tail, _lastFeedSegmentId));
            WakeAllWatches();
        }
    }

    /// <summary>Offers the next page of a member's log to the watches.</summary>
    /// <exception cref="InvalidDataException">The entries are malformed.</exception>
    internal void OnChangeLogPage(string nodeId, ChangesRead page, long requestedAt)
    {
        lock (_lock)
        {
            if (_feeds.GetValueOrDefault(nodeId) is not { } feed)
            {
                return;
            }

            OfferEntriesToWatches([nodeId], page.Changes.Span);
            var completeAt = page.HasMore ? feed.ChangesDeliveredUpToTimestamp : requestedAt;
            _feeds = _feeds.SetItem(
                nodeId,
                new(new(page.FeedId, page.LastScannedEntry), feed.GapFreeSegmentNumber) { ChangesDeliveredUpToTimestamp = completeAt });
        }
    }

    internal void OnLogPollFailed(string nodeId)
    {
        lock (_lock)
        {
            if (_feeds.GetValueOrDefault(nodeId) is { FailingSince: null } feed)
            {
                _feeds = _feeds.SetItem(nodeId, feed with { FailingSince = node.Time.GetTimestamp() });
            }
        }
    }

    private bool IsReachable(FeedState feed) =>
        feed.GapFreeSegmentNumber != 0
            && (feed.FailingSince is not { } since || node.Time.GetElapsedTime(since) < FailureTimeUntilUnreachable);

    private void OfferEntriesToWatches(ImmutableArray<string> reporter, ReadOnlySpan<byte> entries)
    {
        while (_watches.Count > 0 && PackedChange.TryRead(ref entries, out var entry))
        {
            _index.Find(entry.Key, _matchingWatches);
            if (_matchingWatches.Count == 0)
            {
                continue;
            }

            var key = Key.FromUtf8(entry.Key);
            var change = PendingChange.Of(entry, reporter);
            foreach (var watch in _matchingWatches)
            {
                watch.OnKeyChanged(key, change);
            }

            _matchingWatches.Clear();
        }
    }

    private void WakeAllWatches()
    {
        foreach (var watch in _watches)
        {
            watch.Changed.Raise();
        }
    }

    private void Remove(ChangeWatch watch, byte[] bytes)
    {
        lock (_lock)
        {
            _watchesWithSummaries.Remove(watch);
            var isRemoved = _watches.Remove(watch);
            if (isRemoved)
            {
                _index.Remove(watch, bytes, isPrefix: watch is PrefixWatch);
                _lastWatchRemovedAt = node.Time.GetTimestamp();
            }
        }
    }

    private sealed class Registration(WatchHub hub, ChangeWatch watch, byte[] bytes) : IDisposable
    {
        public void Dispose() => hub.Remove(watch, bytes);
    }
}
