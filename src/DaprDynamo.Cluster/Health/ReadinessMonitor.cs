using System.Collections.Immutable;
using DaprDynamo.Cluster.Gossip;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Rebalancing;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Recovery;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Recovery;

namespace DaprDynamo.Cluster.Health;

/// <summary>
/// Decides whether the node is ready: it has joined, has copied the data of its partitions from the peers that are running, and can serve
/// requests. Orchestrators restart the next node once this one is ready, so a node that can only forward requests is not ready. Traffic
/// between nodes must never depend on readiness, because a node needs its peers in order to become ready.
/// </summary>
internal sealed class ReadinessMonitor(
    NodeContext node,
    MemberGossip gossip,
    HintStore hints,
    FailureDetector detector,
    PeerStatusTable statuses,
    BrokenLinkDetector links,
    OwnershipTransfer transfer,
    RingChangeCoordinator ringChanges,
    LeaveRequest leave,
    CatchUpTracker catchUp)
{
    /// <summary>A message that says why the node cannot serve clients; null if it can.</summary>
    internal string? NotServingReason => gossip.NotServingReason ?? node.Members.OwnRecord switch
    {
        { State: MemberState.Left, IsRemoved: true } => $"{node.SelfId} was removed from the cluster.",
        { State: MemberState.Left } => $"{node.SelfId} has left the cluster.",
        _ => null,
    };

    /// <summary>A message that says why the node is not ready; null if it is ready.</summary>
    internal string? NotReadyReason => node.Disk.FaultDescription ?? DescribeMembershipProblem()
        ?? (catchUp.State.HasCaughtUp ? null : catchUp.WaitReason);

    internal Task RunAsync(BackgroundLoop loop, CancellationToken stopping) =>
        catchUp.RunAsync(() => DescribeMembershipProblem() is null, loop, stopping);

    /// <summary>Builds the health report that this node includes in its response to a peer's heartbeat.</summary>
    internal NodeHealth CreateHealthReportFor(string senderId)
    {
        ImmutableArray<string> suspectIds = [.. node.Members.Current.MemberIds.Where(detector.IsSuspect)];
        var hasBrokenLink = links.Check(suspectIds);
        var recovery = catchUp.State;
        return new(
            node.Disk.State,
            IsReady: NotReadyReason is null,
            IsCatchingUp: !recovery.HasCaughtUp,
            recovery.Transfer.IsRefill,
            hints.HadHintsAtLastCount(senderId))
        {
            SuspectIds = suspectIds,
            RingChangeWaitReason = ringChanges.WaitReason,
            IsLeaveRequested = leave.IsRequested,
            IsDiskSlow = node.Disk.IsSlow,
            HasBrokenLink = hasBrokenLink,
        };
    }

    /// <summary>
    /// Returns a message for the operator if this node reaches too few members for any read or write quorum; otherwise null.
    /// Only members of the ring count, because a node that has yet to join can be neither a replica nor a fallback.
    /// </summary>
    internal static string? DescribeIsolation(ClusterView view, Func<string, bool> isSuspect, Func<string, bool> exchangesNoRecords)
    {
        var owners = view.ReadPlacement.Members;
        var needed = Math.Min(Math.Min(view.Settings.Quorum.ReadQuorum, view.Settings.Quorum.WriteQuorum), owners.Length);
        List<string> suspects = [];
        List<string> blocked = [];
        foreach (var owner in owners)
        {
            if (isSuspect(owner.NodeId))
            {
                suspects.Add(owner.NodeId);
            }
            else if (exchangesNoRecords(owner.NodeId))
            {
                blocked.Add(owner.NodeId);
            }
        }

        if (owners.Length - suspects.Count - blocked.Count >= needed)
        {
            return null;
        }

        var restore = blocked.Count == 0 ? ""
            : $"The node exchanges no data with {string.Join(", ", blocked)} until a restored data directory is ruled out or merged. ";
        return suspects.Count == 0 ? restore.TrimEnd()
            : $"The node cannot reach {string.Join(", ", suspects)}. {restore}A request needs {needed} members, and fewer are reachable. "
                + "Start the unreachable members, or check the network and any TLS certificates. "
                + "With Dapr, also check the sidecars and their name resolution. "
                + "If the members are permanently lost, run 'daprdynamo recover'.";
    }

    private bool ExchangesNoRecords(string nodeId) => nodeId != node.SelfId
        && (node.Recovery.State.ExchangeWith(nodeId) == RecordExchange.LookupsOnly
            || statuses.LatestOf(nodeId) is { BlocksRequesterRecords: true });

    private string? DescribeMembershipProblem()
    {
        var view = node.Members.Current;
        var problem = NotServingReason ?? DescribeIsolation(view, detector.IsSuspect, ExchangesNoRecords);
        return problem ?? view.Members.GetValueOrDefault(node.SelfId) switch
        {
            { State: MemberState.Leaving } => "The node is leaving the cluster. Send requests to other nodes.",
            null or { State: MemberState.New } => $"The node is waiting to join the ring. {ringChanges.WaitReason}".TrimEnd(),

            // Report that the node is still joining. The second pattern matches the last phase of a join, in which the member's state is
            // already Ready, but it has a ring change in progress and no tokens yet.
            { State: MemberState.Pending } or { RingChangePhase: not ChangePhase.None, Tokens.IsEmpty: true } =>
                "The node is joining the ring and copying its partitions.",
            _ when transfer.CountLostPartitionsToCopy(view) is > 0 and var remaining =>
                $"The node lost its data and must still copy {remaining} partitions from the other replicas.",
            _ when catchUp.State.MustAwaitCompleteCopies(CollectCompletionEvidence(view), catchUp.IsWaitForPeerCopiesOverdue) =>
                DescribeIncompleteCopies(view),
            _ => null,
        };
    }

    private CompletionEvidence CollectCompletionEvidence(ClusterView view) => new(
        HasIncompleteCopy: node.Recovery.GetIncompleteCopies(view).Count > 0,
        HasIncompletePeer: view.MemberIds.Any(
            nodeId => statuses[nodeId] is { IncompletePartitionCount: > 0 } && statuses.HealthOf(nodeId) is { IsCatchingUp: false }),
        CanCompleteCopies(view));

    /// <summary>Incomplete copies are repaired between ring changes, and may need every member's disk.</summary>
    private bool CanCompleteCopies(ClusterView view) => !view.Ring.IsChanging && node.Disk.State == DiskState.Healthy
        && !view.MemberIds.Any(nodeId => detector.IsSuspect(nodeId) || statuses.HealthOf(nodeId) is { Disk: not DiskState.Healthy });

    private string DescribeIncompleteCopies(ClusterView view) => "The node is merging its data with that of the other replicas."
        + (view.MemberIds.Where(detector.IsSuspect).ToList() is { Count: > 0 } suspects
            ? $" It cannot reach {string.Join(", ", suspects)}. Start the missing members, or remove those that are permanently lost."
            : "");
}
