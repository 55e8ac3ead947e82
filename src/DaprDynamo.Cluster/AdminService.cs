using DaprDynamo.Cluster.AntiEntropy;
using DaprDynamo.Cluster.Diagnostics;
using DaprDynamo.Cluster.Gossip;
using DaprDynamo.Cluster.Health;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Reaping;
using DaprDynamo.Cluster.Rebalancing;
using DaprDynamo.Cluster.Records;

namespace DaprDynamo.Cluster;

/// <summary>Changes the ring and reports a node's state, for operators and metrics.</summary>
public sealed class AdminService
{
    private readonly NodeContext _node;
    private readonly LocalState _local;
    private readonly PeerServices _peers;
    private readonly RingMaintenance _ring;
    private readonly ReplicaMaintenance _maintenance;
    private readonly HealthMonitoring _health;
    private readonly RemovedMemberMonitor _removedMembers;

    internal AdminService(
        NodeContext node,
        LocalState local,
        PeerServices peers,
        RingMaintenance ring,
        ReplicaMaintenance maintenance,
        HealthMonitoring health,
        RemovedMemberMonitor removedMembers)
    {
        _node = node;
        _local = local;
        _peers = peers;
        _ring = ring;
        _maintenance = maintenance;
        _health = health;
        _removedMembers = removedMembers;
    }

    /// <summary>Shares the host's reports with the other members.</summary>
    public ReportExchange Reports => _peers.Reports;

    /// <summary>The node's counters since it started.</summary>
    public NodeStatistics Statistics => _node.Statistics;

    /// <summary>The node's aborted transactions and intents.</summary>
    public TransactionStatistics Transactions => _node.Transactions;

    /// <summary>The last anti-entropy exchange with each peer.</summary>
    public IReadOnlyCollection<ExchangeReport> LatestExchanges => _maintenance.ExchangeScheduler.LatestReports;

    /// <summary>Counts of the tombstones that this node has yet to reap (delete from all replicas), grouped by what delays them.</summary>
    public PendingTombstones PendingTombstones => _maintenance.Reaper.CountPending();

    /// <summary>Counts this node's pending tombstones whose grace period has passed, but which a member holds up.</summary>
    public int CountTombstonesHeldUpBy(string memberId) => _maintenance.Reaper.CountHeldUpBy(memberId);

    /// <summary>The root of each partition's hash tree; null while the store is building its index.</summary>
    public IReadOnlyList<ulong?> HashTreeRoots =>
        [.. Enumerable.Range(0, _node.Space.Count).Select(partition => _local.Records.Index.SummaryOf(partition)?.Tree.Root)];

    /// <summary>The number of keys that have expired but are still stored. The store's own key count includes them.</summary>
    public long ExpiredKeyCount =>
        Enumerable.Range(0, _node.Space.Count).Sum(partition => _local.Records.Index.SummaryOf(partition)?.ExpiredCount ?? 0);

    /// <summary>How far the background check for corrupt data has come.</summary>
    public ScrubProgress ScrubProgress => _maintenance.Scrubber.Progress;

    /// <summary>The corrupt records of this node that no replica could restore.</summary>
    public LostRecords LostRecords => _local.Losses.Current;

    /// <summary>The violations of internal invariants since the node started; null if there were none.</summary>
    public ViolationSummary? Violations => _node.Violations.Summary;

    /// <summary>Whether a recent write or check has found no space in the store.</summary>
    public bool IsDiskFull => _node.Disk.State == DiskState.Full;

    /// <summary>A description of the disk's fault; null unless the disk is stalled or failing.</summary>
    public string? DiskProblem => _node.Disk.FaultDescription;

    /// <summary>
    /// A message that says what this node's own ring change (a join, leave or removal) is waiting for; null if it is not waiting.
    /// </summary>
    public string? RingChangeWaitReason => _ring.Coordinator.WaitReason;

    /// <summary>A message about each member that was removed but is running, by the member's ID.</summary>
    public IReadOnlyDictionary<string, string> RemovedMemberWarnings => _removedMembers.Warnings;

    /// <summary>Whether this process was asked to leave, and the request was not cancelled.</summary>
    public bool IsLeaveRequested => _ring.Leave.IsRequested;

    /// <summary>Whether the node has left the cluster, and all members know it.</summary>
    public bool HasLeftCluster => _ring.Coordinator.HasLeftCluster;

    /// <summary>
    /// Requests that this node transfer all its partitions to the other members and leave the cluster. If the node restarts before the
    /// leave has begun, the request is forgotten. A node that is still joining cancels its join.
    /// </summary>
    /// <param name="isForced">Whether to leave even if the data will not fit on the other members.</param>
    /// <returns>Whether the request was accepted.</returns>
    public Approval Leave(bool isForced = false) => _ring.Leave.Submit(isForced);

    /// <summary>Cancels this node's leave, unless reads have already switched to the new owners.</summary>
    /// <returns>Granted if this node remains a member.</returns>
    /// <exception cref="StoreException">The cancellation could not be persisted, so the leave continues.</exception>
    public Task<Approval> CancelLeaveAsync() => _ring.Leave.CancelAsync();

    /// <summary>Removes a dead member from the cluster. The other members acquire its partitions.</summary>
    /// <param name="nodeId">The member.</param>
    /// <param name="isForced">Whether to proceed even if the member responds, or most members do not.</param>
    /// <returns><see cref="RingChangeStarted"/> or <see cref="RingChangeRejected"/>.</returns>
    public Task<RingChangeResult> RemoveAsync(string nodeId, bool isForced) => _ring.Coordinator.RemoveAsync(nodeId, isForced);

    /// <summary>Starts one step of rebalancing. Call it again until the ring is balanced.</summary>
    /// <returns><see cref="RingChangeStarted"/>, <see cref="RingChangeRejected"/> or <see cref="RingAlreadyBalanced"/>.</returns>
    public Task<RingChangeResult> RebalanceAsync() => _ring.Coordinator.RebalanceAsync();

    /// <summary>
    /// Returns a member's last reported progress in copying partitions; <see cref="TransferProgress.None"/> if the member does not respond.
    /// </summary>
    public TransferProgress GetTransferProgress(string nodeId) => GetStatus(nodeId)?.Transfer ?? TransferProgress.None;

    /// <summary>Returns a member's last reported status; null if the member does not respond.</summary>
    public MemberStatus? GetStatus(string nodeId)
    {
        if (nodeId == _node.SelfId)
        {
            return _ring.Status;
        }

        return IsSuspect(nodeId) ? null : _peers.Statuses[nodeId];
    }

    /// <summary>Returns a member's latest health report; null if it does not respond.</summary>
    public NodeHealth? GetHealth(string nodeId)
    {
        if (nodeId == _node.SelfId)
        {
            return _health.Readiness.CreateHealthReportFor(nodeId);
        }

        return IsSuspect(nodeId) ? null : _peers.Statuses.HealthOf(nodeId);
    }

    /// <summary>Returns whether this node's failure detector suspects a member.</summary>
    public bool IsSuspect(string nodeId) => _peers.Detector.IsSuspect(nodeId);

    /// <summary>Returns whether a member has responded to a heartbeat since this node started.</summary>
    public bool HasEverResponded(string nodeId) => _peers.Statuses.LatestOf(nodeId) is not null;

    /// <summary>
    /// Returns whether a member is this node, or is not suspect and has recently answered a heartbeat. A member that rejects this node is
    /// not suspect, because a rejection is a sign of life.
    /// </summary>
    public bool IsReachable(string nodeId) =>
        nodeId == _node.SelfId || (!IsSuspect(nodeId) && _peers.Statuses.TimeSinceResponse(nodeId) <= _node.Options.UnreachableTimeout);

    /// <summary>Returns the round-trip times of the heartbeats to which a member responded in the last minute, shortest first.</summary>
    public IReadOnlyList<TimeSpan> ReadRoundTrips(string nodeId) => _peers.RoundTrips.ReadSorted(nodeId);

    /// <summary>Returns the shortest round trip of a heartbeat to a member in about the last day; null if it has never responded.</summary>
    public TimeSpan? ReadShortestRoundTrip(string nodeId) => _peers.RoundTrips.ReadShortest(nodeId);

    /// <summary>
    /// Checks whether it is safe right now to stop this node, and whether it would be safe to lose its disk. Takes up to three seconds.
    /// </summary>
    /// <exception cref="OperationCanceledException">The token was cancelled.</exception>
    public Task<StopReport> CheckStopAsync(CancellationToken cancellationToken) => _health.StopCheck.RunAsync(cancellationToken);

    /// <summary>Checks only whether it is safe right now to stop this node. Compares no data, and takes up to one second.</summary>
    /// <exception cref="OperationCanceledException">The token was cancelled.</exception>
    public Task<StopVerdict> CheckStopOnlyAsync(CancellationToken cancellationToken) =>
        _health.StopCheck.RunStopOnlyAsync(cancellationToken);

    /// <summary>Judges whether this node can stop by the latest heartbeats, which may be a few seconds old.</summary>
    public StopVerdict EstimateStop() =>
        _health.StopCheck.EstimateStop(nodeId => IsReachable(nodeId) ? _peers.Statuses.LatestOf(nodeId) : null);

    /// <summary>
    /// Returns whether this node's copy of a partition holds every write that Paxos has chosen for the partition's keys. Only then may this
    /// node vote in Paxos for those keys.
    /// </summary>
    public bool HasCompleteCopy(int partition) => _node.Recovery.MayVote(_node.Members.Current, partition);

    /// <summary>Acknowledges this node's lost records, so that alerts and listings stop reporting them.</summary>
    /// <param name="total">The <see cref="LostRecords.Total"/> that the operator has seen.</param>
    /// <returns>False if the total differs, in which case nothing is acknowledged.</returns>
    /// <exception cref="StoreException">The acknowledgement could not be persisted.</exception>
    public Task<bool> AcknowledgeLostRecordsAsync(long total) => _local.Losses.AcknowledgeAsync(total);

    /// <summary>Returns the number of hints that this node holds for each member. Members without hints are omitted.</summary>
    public ValueTask<IReadOnlyDictionary<string, long>> CountHintsAsync() => _local.Hints.CountAsync();
}
