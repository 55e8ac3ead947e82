using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Watches;

/// <summary>
/// One client's stream of events for a prefix. It delivers each key's newest state, or reports a gap, or ends.
/// <para>
/// Invariant: every member logs every change of what it stores, including expiry (<see cref="Records.ChangeRecorder"/>). The stream reads
/// all logs (<see cref="StreamCursor"/>), reads the key after each entry (<see cref="KeyStateReader"/>), and emits an event unless it knows
/// that the client has that state (<see cref="EmittedStates"/>). Each replica that responds to the read either has the newest state or will
/// log it later, so the last event of a key reports its newest state. The resume position that the client receives never passes an entry
/// whose key has not been read (<see cref="PendingKeys"/>), so all this holds across a resume on any node.
/// </para>
/// </summary>
internal sealed class ChangeStream(NodeContext node, WatchHub hub, ChangeLogClient logs, ReadCoalescer<Key, WatchedKey> states, Key? prefix)
{
    /// <summary>How often an idle watch stream sends a keep-alive. It is short enough that proxies and clients do not time out.</summary>
    private static readonly TimeSpan KeepAliveInterval = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan MaxWaitForMembers = TimeSpan.FromSeconds(3);

    /// <summary>The stream ends if a key stays unreadable for this long, because another node may be able to read it.</summary>
    private static readonly TimeSpan MaxKeyUnreadableTime = TimeSpan.FromSeconds(20);

    /// <summary>
    /// How often the stream forgets old entries in the set of sent events that it uses to suppress duplicates. All responsive replicas log
    /// the same change well within this time, so a stream that has not lagged for this long has met all entries of its older events.
    /// </summary>
    private static readonly TimeSpan TrimInterval = TimeSpan.FromSeconds(5);

    private readonly PrefixWatch _watch = new(node.Options.Watches.MaxPendingKeysPerStream);
    private readonly PendingKeys _pendingKeys = new();
    private readonly EmittedStates _emittedKeyStates = new(node.Options.Watches.MaxDeduplicatedKeysPerStream);
    private readonly List<(PendingKeys.PendingKey Item, Task<WatchedKey?> State)> _reads = [];
    private Deadline _nextCatchUpReadAt;
    private Deadline _nextEmittedStatesTrimAt;
    private bool _hasUnreadableKey;
    private bool _hasLaggedSinceTrim;

    private bool HasCapacity => _pendingKeys.Count < node.Options.Watches.MaxPendingKeysPerStream;

    /// <summary>Runs the stream; see <see cref="WatchService.ReadChangesAsync"/>. Call it once.</summary>
    internal async IAsyncEnumerable<ChangeBatch> ReadAsync(
        ChangePosition? from, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        using var registration = hub.Add(_watch, prefix?.Utf8 ?? default);
        await hub.WaitUntilLogPollingStartsAsync(cancellationToken);
        await WaitForUnknownMembersAsync(from, cancellationToken);
        var writeQuorum = node.Members.Current.Settings.Quorum.WriteQuorum;
        var feeds = hub.TakeBufferedChanges(_watch).Feeds;
        var cursor = new StreamCursor(from, feeds, writeQuorum, () => node.Members.Current.ReadPlacement, node.Time.GetTimestamp());
        Deadline? keepAlive = null;
        while (!hub.IsDisconnectedFromCluster && !_hasUnreadableKey)
        {
            if (HasCapacity)
            {
                _pendingKeys.BeginBatch(cursor.Position);
                await ReceiveAsync(cursor, cancellationToken);
            }

            if (cursor.MayHaveMissedChanges)
            {
                yield return ChangeBatch.Gap;
                yield break;
            }

            var events = await CompleteReadsAsync();
            StartReads();
            TrimDuplicateFilter(cursor);
            if (!events.IsEmpty || keepAlive is null || keepAlive.Value.HasPassed(node.Time))
            {
                yield return new(events, _pendingKeys.ResumePosition ?? cursor.Position);
                keepAlive = Deadline.After(KeepAliveInterval, node.Time);
            }

            await _watch.Changed.WaitAsync(ComputeWaitTimeout(cursor, keepAlive.Value), node.Time, cancellationToken);
        }
    }

    /// <summary>
    /// Waits briefly until this node follows the change logs of all members that the client's resume position names. One of them may have
    /// joined so recently that this node does not know it yet, and the stream would wrongly conclude that it has left.
    /// </summary>
    private async Task WaitForUnknownMembersAsync(ChangePosition? from, CancellationToken cancellationToken)
    {
        var deadline = Deadline.After(MaxWaitForMembers, node.Time);
        while (from is not null && from.FeedPositionsByNode.Keys.Any(IsNew) && !deadline.HasPassed(node.Time))
        {
            await _watch.Changed.WaitAsync(deadline.Remaining(node.Time), node.Time, cancellationToken);
        }

        bool IsNew(string nodeId) =>
            !hub.Feeds.ContainsKey(nodeId) && node.Members.Current.Members.GetValueOrDefault(nodeId) is not { State: MemberState.Left };
    }

    /// <summary>
    /// Queues the changed keys that the <see cref="WatchHub"/> has buffered for this stream. Also reads one page directly from each
    /// member's change log in which the stream is behind the hub.
    /// </summary>
    private async Task ReceiveAsync(StreamCursor cursor, CancellationToken cancellationToken)
    {
        var (changes, feeds) = hub.TakeBufferedChanges(_watch);
        cursor.UpdateFromHubPositions(feeds, hasOverflowed: changes is null, node.Time.GetTimestamp());
        foreach (var (key, change) in changes ?? [])
        {
            _pendingKeys.Add(key, change);
        }

        if (cursor.IsCaughtUpWithoutLoss || !_nextCatchUpReadAt.HasPassed(node.Time))
        {
            return;
        }

        var requests = cursor.LogsToCatchUp
            .Select(log => (log.NodeId, logs.ReadAsync(log.NodeId, log.After, prefix, waitMs: 0, cancellationToken))).ToList();
        foreach (var (nodeId, request) in requests)
        {
            if (await request is not { } page)
            {
                _nextCatchUpReadAt = Deadline.After(RetryDelay, node.Time);
                continue;
            }

            AddChangeLogEntries([nodeId], page.Changes.Span);
            cursor.AdvancePastLogPage(nodeId, page, node.Time.GetTimestamp());
        }
    }

    private void AddChangeLogEntries(ImmutableArray<string> reporter, ReadOnlySpan<byte> entries)
    {
        while (PackedChange.TryRead(ref entries, out var entry))
        {
            _pendingKeys.Add(Key.FromUtf8(entry.Key), PendingChange.Of(entry, reporter));
        }
    }

    private void StartReads()
    {
        // Stay well within the node's budget of background tasks, because each read beyond it fails and stalls the stream for a second.
        // Retries of failed reads may be slow, so they may use only half of the limit.
        var limit = Math.Min(node.Options.Watches.MaxConcurrentReadsPerStream, Math.Max(node.Options.MaxBackgroundTasks / 2, 1));
        var hadCapacity = HasCapacity;
        var retries = _reads.Count(static read => read.Item.FirstReadFailureAt is not null);
        while (_reads.Count < limit)
        {
            var item = _pendingKeys.TakeNextDue(node.Time.GetTimestamp(), mayRetry: retries * 2 < limit);
            if (item is null)
            {
                break;
            }

            if (!_emittedKeyStates.MustReadChangedKey(item.Key, item.Change))
            {
                _pendingKeys.Complete(item);
                continue;
            }

            var state = states.ReadAsync(item.Key);
            state.GetAwaiter().UnsafeOnCompleted(_watch.Changed.Raise);
            _reads.Add((item, state));
            retries += item.FirstReadFailureAt is null ? 0 : 1;
        }

        if (HasCapacity && !hadCapacity)
        {
            _watch.Changed.Raise();
        }
    }

    private async Task<ImmutableArray<KeyChange>> CompleteReadsAsync()
    {
        var events = ImmutableArray.CreateBuilder<KeyChange>();
        foreach (var read in _reads.FindAll(static read => read.State.IsCompleted))
        {
            _reads.Remove(read);
            var state = await read.State;
            if (state is null
                || !EmittedStates.DoesReadIncludeChange(read.Item.Change, state, isRetry: read.Item.FirstReadFailureAt is not null))
            {
                _pendingKeys.Defer(read.Item, node.Time.GetTimestamp(), Deadline.After(RetryDelay, node.Time).Timestamp);
                _hasUnreadableKey |= node.Time.GetElapsedTime(read.Item.FirstReadFailureAt!.Value) > MaxKeyUnreadableTime;
                continue;
            }

            var change = _emittedKeyStates.CreateEventIfChanged(read.Item.Key, read.Item.Change, state);
            if (change is not null)
            {
                events.Add(change);
            }

            _pendingKeys.Complete(read.Item);
        }

        return events.DrainToImmutable();
    }

    /// <summary>
    /// Shrinks the stream's memory of emitted events, which suppresses duplicates, to this stream's share of the node's budget. Otherwise
    /// every long-lived stream would hold a megabyte. The summaries stay while the stream lags, because the logs that it has yet to read
    /// repeat those changes. Only the streams that have summaries share their budget, so that idle watches do not shrink it.
    /// </summary>
    private void TrimDuplicateFilter(StreamCursor cursor)
    {
        var budget = node.Options.Watches.MaxKeysForEventDeduplication;
        var summaries = _emittedKeyStates.Summaries;
        _hasLaggedSinceTrim |= !cursor.IsCaughtUpWithoutLoss || !HasCapacity;
        if (_nextEmittedStatesTrimAt.HasPassed(node.Time))
        {
            _emittedKeyStates.Trim(budget / hub.WatchCount);
            summaries.Trim(_hasLaggedSinceTrim ? int.MaxValue : 0);
            _hasLaggedSinceTrim = false;
            _nextEmittedStatesTrimAt = Deadline.After(TrimInterval, node.Time);
        }

        var sharers = hub.CountStreamsWithSummaries(_watch, hasSummaries: !summaries.IsEmpty);
        summaries.Trim(budget * StateSummaries.CountPerState / Math.Max(sharers, 1));
    }

    /// <summary>
    /// Returns how long the watch stream's loop may sleep if no change wakes it: until the next keep-alive, or a shorter time if it must
    /// retry a read or catch up on a change log.
    /// </summary>
    private TimeSpan ComputeWaitTimeout(StreamCursor cursor, Deadline keepAlive)
    {
        if (cursor.IsCaughtUpWithoutLoss && !_pendingKeys.HasKeysAwaitingRetry)
        {
            return keepAlive.Remaining(node.Time);
        }

        var hasNextPage = HasCapacity && _nextCatchUpReadAt.HasPassed(node.Time) && cursor.LogsToCatchUp.Count > 0;
        return hasNextPage ? TimeSpan.Zero : RetryDelay;
    }
}
