using DaprDynamo.Contracts.Admin;

namespace DaprDynamo.Portal.Live;

/// <summary>Explains why the copies of some nodes are unavailable, and what the operator can do about it.</summary>
internal static class NodeFaults
{
    private enum Fault
    {
        None,
        Unresponsive,
        DiskFull,
        DiskFaulty,
        Removed,
        Incomplete,
        NotReady,
    }

    /// <summary>Returns a cause and a remedy for each kind of fault, as sentences; an empty string if no node has a fault.</summary>
    /// <param name="cluster">The snapshot.</param>
    /// <param name="nodeIds">The nodes to explain; null for all.</param>
    internal static string Explain(ClusterSnapshot cluster, IReadOnlySet<string>? nodeIds = null)
    {
        var availability = ReplicaAvailability.Of(cluster);
        var faults = (cluster.Members?.Members ?? []).Where(member => nodeIds?.Contains(member.NodeId) != false)
            .GroupBy(member => Classify(member, cluster.Nodes.GetValueOrDefault(member.NodeId), availability), member => member.NodeId)
            .Where(group => group.Key != Fault.None)
            .OrderBy(group => group.Key);
        return string.Join(' ', faults.Select(group => Explain(group.Key, [.. group], cluster.NeedsRecovery())));
    }

    private static Fault Classify(MemberResponse member, NodeSnapshot? node, ReplicaAvailability availability) => member switch
    {
        { State: MemberState.Left } => Fault.None,
        { IsRemoved: true } => Fault.Removed,
        _ when !member.IsResponsive(node) => Fault.Unresponsive,
        { Disk: MemberDisk.Full } => Fault.DiskFull,
        { Disk: MemberDisk.Stalled or MemberDisk.Failing } => Fault.DiskFaulty,
        _ when member.CountIncompletePartitions(node) > 0 => Fault.Incomplete,
        _ => availability.IsUnavailable(member.NodeId) ? Fault.NotReady : Fault.None,
    };

    private static string Explain(Fault fault, List<string> nodeIds, bool needsRecovery)
    {
        var them = nodeIds.Count == 1 ? "it" : "them";
        return fault switch
        {
            Fault.Unresponsive when needsRecovery =>
                $"{HealthWording.Subject(nodeIds, "is", "are")} not responding. Restart {them}. {HealthWording.RecoveryAdvice}",
            Fault.Unresponsive => $"{HealthWording.Subject(nodeIds, "is", "are")} not responding. Restart or replace {them}.",
            Fault.DiskFull => $"{HealthWording.Subject(nodeIds, "has", "have")} no disk space left. Free or add space.",
            Fault.DiskFaulty => $"{HealthWording.Subject(nodeIds, "has", "have")} a stalled or failing disk. Check or replace the disk.",
            Fault.Removed => $"{HealthWording.Subject(nodeIds, "is", "are")} being removed. Wait until other nodes have copied the data.",
            Fault.Incomplete =>
                $"{HealthWording.Subject(nodeIds, "is", "are")} still copying missing data. Keep the other replicas running.",
            _ => $"{HealthWording.Subject(nodeIds, "is", "are")} not ready. Wait for {them} to catch up.",
        };
    }
}
