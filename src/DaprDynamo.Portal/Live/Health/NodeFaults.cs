using DaprDynamo.Contracts.Admin;

namespace DaprDynamo.Portal.Live.Health;

/// <summary>Explains why the copies of some nodes are unavailable, and what the operator can do about it.</summary>
internal static class NodeFaults
{
    private enum Fault
    {
        None,
        Down,
        TimingOut,
        DiskFull,
        DiskFaulty,
        Restarting,
        Removed,
        Incomplete,
        NotReady,
    }

    /// <summary>Returns one reason for each kind of fault, the most severe first.</summary>
    internal static List<HealthReason> List(ClusterSnapshot cluster)
    {
        var availability = ReplicaAvailability.Of(cluster);
        var faults = (cluster.Members?.Members ?? [])
            .GroupBy(member => Classify(member, cluster, availability), member => member.NodeId)
            .Where(group => group.Key != Fault.None)
            .OrderBy(group => group.Key);
        return [.. faults.Select(group => Describe(group.Key, [.. group], cluster))];
    }

    private static Fault Classify(MemberResponse member, ClusterSnapshot cluster, ReplicaAvailability availability)
    {
        var node = cluster.Nodes.GetValueOrDefault(member.NodeId);
        var isPlanned = member.NodeId == cluster.RestartingNodeId && !member.IsResponsive(node);
        return isPlanned ? Fault.Restarting : Classify(member, node, availability);
    }

    private static Fault Classify(MemberResponse member, NodeSnapshot? node, ReplicaAvailability availability) => member switch
    {
        { State: MemberState.Left } => Fault.None,
        { IsRemoved: true } => Fault.Removed,
        _ when !member.IsResponsive(node) => node?.Failure == ReportFailure.TimedOut ? Fault.TimingOut : Fault.Down,
        { Disk: MemberDisk.Full } => Fault.DiskFull,
        { Disk: MemberDisk.Stalled or MemberDisk.Failing } => Fault.DiskFaulty,
        _ when member.CountIncompletePartitions(node) > 0 => Fault.Incomplete,
        _ => availability.IsUnavailable(member.NodeId) ? Fault.NotReady : Fault.None,
    };

    private static HealthReason Describe(Fault fault, List<string> nodeIds, ClusterSnapshot cluster)
    {
        var are = HealthWording.Subject(nodeIds, "is", "are");
        var have = HealthWording.Subject(nodeIds, "has", "have");
        var them = nodeIds.Count == 1 ? "it" : "them";
        var restart = cluster.NeedsRecovery() ? $"Restart {them}. {HealthWording.AdviseRecovery(cluster)}" : $"Restart or replace {them}.";
        var (text, remedy) = fault switch
        {
            Fault.Down => ($"{are} not responding", restart),
            Fault.TimingOut => (
                $"{are} frozen or cut off",
                $"Requests time out. Resume a suspended process or machine, and check the network. If that does not help: {restart}"),
            Fault.DiskFull => ($"{have} no disk space left", "Free or add space."),
            Fault.DiskFaulty => ($"{have} a stalled or failing disk", "Check or replace the disk."),
            Fault.Restarting => ($"{are} restarting as planned", "The rolling restart continues when the node is ready again."),
            Fault.Removed => ($"{are} being removed", "Wait until other nodes have copied the data."),
            Fault.Incomplete => ($"{are} still copying missing data", "Keep the other replicas running."),
            _ => ($"{are} not ready", $"Wait for {them} to catch up."),
        };
        return new(text, nodeIds is [var nodeId] ? HealthWording.PathOf(nodeId) : ReasonRules.ClusterPagePath)
        {
            Remedy = remedy,
            Kind = fault switch
            {
                < Fault.Restarting => ReasonKind.Fault,
                Fault.Restarting => ReasonKind.PlannedRestart,
                _ => ReasonKind.Notice,
            },
            NodeIds = nodeIds,
        };
    }
}
