using System.Diagnostics.CodeAnalysis;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Watches;

/// <summary>
/// Tracks how far one watch stream has read each member's change log, and decides whether the stream has a gap, that is, may have missed a
/// write. It does no I/O.
/// <para>
/// While the stream is behind in a member's log, it reads that log itself. Once it has caught up, it receives the entries from the
/// <see cref="WatchHub"/>.
/// </para>
/// <para>
/// A "loss" means that entries which the stream has not read are gone from a member's log; a member that is merely unreachable has no loss.
/// An acknowledged write is in the logs of W members, so there is a gap only if W members have a loss. A loss stops counting once all other
/// logs have been read past the time at which it was noticed. Until then, the loss is recorded in <see cref="Position"/> (see
/// <see cref="LossMark"/>), so that a resumed stream counts it too.
/// </para>
/// </summary>
internal sealed class StreamCursor
{
    private readonly SortedDictionary<string, Member> _members = new(StringComparer.Ordinal);
    private readonly int _writeQuorum;
    private readonly Func<Placement> _readPlacement;

    // The number of members in the ring as of the last time that the watch stream had no missed change log entries. The check for missed
    // writes uses this number instead of the write quorum W if it is lower, because such a small ring acknowledges writes with fewer than W
    // replicas. Members that have yet to join have logs, but do not count.
    private int _clusterSize;

    // While the cluster size is below W, the position names only these members. A resumed stream infers that size from its position,
    // because the ring may have grown since.
    private HashSet<string> _smallRingIds;
    private int _lastRingSize;
    private long _lastMissedEntriesAt;
    private IReadOnlyDictionary<string, FeedState>? _lastFeedStateByMember;

    /// <param name="from">The position from which the stream resumes; null to start at the positions in <paramref name="feeds"/>.</param>
    /// <param name="feeds">How far this node had read each member's change log when the stream subscribed. The stream receives all later
    /// entries.</param>
    /// <param name="writeQuorum">The write quorum W.</param>
    /// <param name="readPlacement">Returns the ring that reads currently use.</param>
    internal StreamCursor(
        ChangePosition? from, IReadOnlyDictionary<string, FeedState> feeds, int writeQuorum, Func<Placement> readPlacement, long now)
    {
        foreach (var (nodeId, marked) in from?.FeedPositionsByNode
            ?? feeds.Select(static feed => KeyValuePair.Create(feed.Key, feed.Value.Position)))
        {
            var (at, loss) = LossMark.DecodeLoss(marked);
            var segment = feeds.GetValueOrDefault(nodeId) is { } feed && feed.Position == at ? feed.GapFreeSegmentNumber : 0;
            _members.Add(
                nodeId, new() { Position = at, ChangeLogLoss = loss, GapFreeSegmentNumber = segment, HasUnreadLogEntries = segment == 0 });
        }

        _writeQuorum = writeQuorum;
        _readPlacement = readPlacement;
        var ring = readPlacement();
        _clusterSize = CountMembersOf(ring);
        _smallRingIds = from is null ? IdsOf(ring) : [.. _members.Keys];
        _lastRingSize = ring.Members.Length;
        _lastMissedEntriesAt = now;
        UpdatePositionAndGapState();
    }

    /// <summary>
    /// The position from which a client can resume its watch, once all change log entries received so far have been processed.
    /// </summary>
    internal ChangePosition Position { get; private set; }

    /// <summary>Whether changes may have been missed.</summary>
    internal bool MayHaveMissedChanges { get; private set; }

    /// <summary>
    /// Whether the watch stream has caught up with every member's change log, and has no unresolved loss of log entries that could hide a
    /// write from the client. Such a stream receives all further entries from the <see cref="WatchHub"/>.
    /// </summary>
    internal bool IsCaughtUpWithoutLoss { get; private set; }

    /// <summary>
    /// The change logs in which this watch stream has fallen behind, and which it must therefore read directly. Each item is a member's ID
    /// and the position after which to read. Unresponsive members are left out.
    /// </summary>
    internal IReadOnlyList<(string NodeId, FeedPosition After)> LogsToCatchUp =>
    [
        .. _members.Where(static member => member.Value is { HasUnreadLogEntries: true, IsResponding: true })
            .Select(member => (member.Key, member.Value.Position.FeedId == 0 ? ChooseDefaultStartPosition() : member.Value.Position)),
    ];

    /// <summary>
    /// Updates this stream's position in each member's change log, based on how far the <see cref="WatchHub"/> has read that log.
    /// </summary>
    /// <param name="feeds">For each member, how far the hub has read its change log.</param>
    /// <param name="hasOverflowed">Whether any log entries for this stream were dropped since the last call.</param>
    internal void UpdateFromHubPositions(IReadOnlyDictionary<string, FeedState> feeds, bool hasOverflowed, long now)
    {
        // Return early if nothing has changed. That is the common case, because a stream is mostly woken by a completed key read, not by
        // new log entries.
        if (IsCaughtUpWithoutLoss && !hasOverflowed && ReferenceEquals(feeds, _lastFeedStateByMember))
        {
            return;
        }

        _lastFeedStateByMember = feeds;
        foreach (var nodeId in feeds.Keys.Where(nodeId => !_members.ContainsKey(nodeId)))
        {
            // Start to track a member that joined after the stream's position. The stream must read that member's change log from the
            // beginning.
            _members.Add(nodeId, new() { HasUnreadLogEntries = true });
        }

        foreach (var (nodeId, member) in _members)
        {
            if (feeds.GetValueOrDefault(nodeId) is { } feed)
            {
                member.UpdateFromHub(feed, hasOverflowed);
            }
            else if (!member.HasLeft)
            {
                member.MarkAsLeft();
                RecordMissedEntries(member, now);
            }
        }

        var ring = _readPlacement();
        if (_clusterSize < _writeQuorum && ring.Members.Length > _lastRingSize)
        {
            // The smaller ring's writes are in fewer than W logs, so its size counts until those have been read past this moment.
            _lastMissedEntriesAt = now;
        }

        _lastRingSize = ring.Members.Length;
        var areOthersRead = _members.All(member => member.Value.HasLeft || HasReadPastMissedEntries(member.Value, feeds[member.Key]));
        if (areOthersRead && !LossesCauseGap())
        {
            ClearMissedEntryFlags();
            _clusterSize = CountMembersOf(ring);
            _smallRingIds = _clusterSize < _writeQuorum ? IdsOf(ring) : _smallRingIds;
        }

        UpdatePositionAndGapState();
    }

    /// <summary>
    /// Advances the stream's position in a member's change log past a page of entries. The stream calls this for pages that it has fetched
    /// itself because it had fallen behind in that log (see <see cref="LogsToCatchUp"/>).
    /// </summary>
    internal void AdvancePastLogPage(string nodeId, ChangesRead page, long now)
    {
        var member = _members[nodeId];
        if (page.WasLogTruncated)
        {
            RecordMissedEntries(member, now);
        }

        member.Position = new(page.FeedId, page.LastScannedEntry);
        member.HasUnreadLogEntries = page.HasMore;
        _lastFeedStateByMember = null;
        UpdatePositionAndGapState();
    }

    [MemberNotNull(nameof(Position))]
    private void UpdatePositionAndGapState()
    {
        var named = _members.Where(member => _clusterSize >= _writeQuorum || _smallRingIds.Contains(member.Key));
        Position = ChangePosition.Of(
            named.Select(
                static member => KeyValuePair.Create(member.Key, LossMark.EncodeLoss(member.Value.Position, member.Value.ChangeLogLoss))));
        IsCaughtUpWithoutLoss =
            _members.Values.All(static member => !member.HasUnreadLogEntries && member.ChangeLogLoss == ChangeLogLoss.None);
        MayHaveMissedChanges = !IsCaughtUpWithoutLoss && LossesCauseGap();
    }

    /// <summary>
    /// Returns whether the change log entries that the watch stream has missed could hide an acknowledged write. Such a write is in the
    /// logs of at least W members, so it can be hidden only if the stream has missed entries in W logs.
    /// <para>
    /// There is one exception. If a member was unreachable when the stream began, its log is read from the beginning, which has usually
    /// been truncated. If all losses are of this kind and every key has a replica without one, no write is hidden, because that replica
    /// logs each write when it receives it.
    /// </para>
    /// </summary>
    private bool LossesCauseGap()
    {
        var lost = _members.Where(static member => member.Value.ChangeLogLoss != ChangeLogLoss.None).ToList();
        if (lost.Count < Math.Min(_writeQuorum, _clusterSize))
        {
            return false;
        }

        var areAllAtBeginning =
            lost.TrueForAll(static member => member.Value is { HasLeft: false, ChangeLogLoss: ChangeLogLoss.AtBeginning });
        return !areAllAtBeginning || ContainsWholeReplicaSet(lost.ConvertAll(static member => member.Key));
    }

    /// <summary>
    /// Chooses where to start reading the change log of a member for which the stream has no position. Normally that is the first entry
    /// since the member last started: the member was usually down when the stream began, so older entries would only repeat old events. If
    /// the stream lacks a position for every replica of some partition, it reads the whole log instead, because skipping entries on all
    /// those replicas could miss a change.
    /// </summary>
    private FeedPosition ChooseDefaultStartPosition()
    {
        var unknown =
            _members.Where(static member => member.Value.Position.FeedId == 0 || member.Value.ChangeLogLoss == ChangeLogLoss.AtBeginning);
        return ContainsWholeReplicaSet([.. unknown.Select(static member => member.Key)])
            ? default
            : ChangeLogServer.StartOfCurrentProcessRun;
    }

    private bool HasReadPastMissedEntries(Member member, FeedState feed) =>
        !member.HasUnreadLogEntries
            && (member.ChangeLogLoss != ChangeLogLoss.None || feed.ChangesDeliveredUpToTimestamp > _lastMissedEntriesAt);

    private void RecordMissedEntries(Member member, long now)
    {
        if (member.ChangeLogLoss == ChangeLogLoss.None)
        {
            member.ChangeLogLoss = member.Position.FeedId == 0 ? ChangeLogLoss.AtBeginning : ChangeLogLoss.AfterPosition;
        }

        _lastMissedEntriesAt = now;
    }

    private void ClearMissedEntryFlags()
    {
        foreach (var (nodeId, member) in _members.Where(static member => member.Value.ChangeLogLoss != ChangeLogLoss.None).ToList())
        {
            member.ChangeLogLoss = ChangeLogLoss.None;
            if (member.HasLeft)
            {
                _members.Remove(nodeId);
            }
        }
    }

    private static HashSet<string> IdsOf(Placement ring) => [.. ring.Members.Select(static member => member.NodeId)];

    private int CountMembersOf(Placement ring) => Math.Max(1, Math.Min(_members.Count, ring.Members.Length));

    private bool ContainsWholeReplicaSet(IReadOnlyCollection<string> nodeIds)
    {
        var ring = _readPlacement();
        return Enumerable.Range(0, ring.PartitionSpace.Count)
            .Any(partition => ring.PreferenceListOf(partition).ReplicaIds.All(nodeIds.Contains));
    }

    private sealed class Member
    {
        internal FeedPosition Position { get; set; }

        /// <summary>
        /// The number of the unbroken run of this member's change log entries (<see cref="FeedState.GapFreeSegmentNumber"/>) that the
        /// stream last saw. If the watch hub's current number differs, the hub has skipped entries, and the stream must fetch them from the
        /// member itself.
        /// </summary>
        internal long GapFreeSegmentNumber { get; set; }

        internal bool HasUnreadLogEntries { get; set; }

        /// <summary>
        /// Whether the watch stream has missed entries of this member's change log that could hide a write from the client. If so, the
        /// value also says whether the loss was at the beginning of the log or after the stream's position.
        /// </summary>
        internal ChangeLogLoss ChangeLogLoss { get; set; }

        internal bool IsResponding { get; private set; }

        internal bool HasLeft { get; private set; }

        internal void UpdateFromHub(FeedState feed, bool hasOverflowed)
        {
            HasUnreadLogEntries |= hasOverflowed || feed.GapFreeSegmentNumber != GapFreeSegmentNumber;
            GapFreeSegmentNumber = feed.GapFreeSegmentNumber;
            IsResponding = feed.IsResponding;
            HasLeft = false;
            Position = HasUnreadLogEntries ? Position : feed.Position;
        }

        internal void MarkAsLeft()
        {
            HasLeft = true;
            IsResponding = false;
        }
    }
}
