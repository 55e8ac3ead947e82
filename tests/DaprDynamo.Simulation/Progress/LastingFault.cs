using DaprDynamo.Simulation.Nodes;

namespace DaprDynamo.Simulation.Progress;

/// <summary>A fault that a node keeps while the others must serve.</summary>
internal enum LastingFault
{
    Down,
    Frozen,
    CutOff,
    CannotSend,
    CannotReceive,
    CannotSendLargeMessages,
    CannotReceiveLargeMessages,
    DiskFull,
    DiskInReserve,
    DiskSlow,
    DiskStalled,
    DiskFailing,
}

internal static class LastingFaults
{
    /// <summary>Adds the fault to those that the node already has. Only healing the node ends it.</summary>
    internal static void Apply(this LastingFault fault, SimulatedNode node, SimulatedCluster cluster)
    {
        HashSet<string> one = [node.NodeId];
        var others = cluster.Nodes.Select(other => other.NodeId).Except(one).ToHashSet();
        switch (fault)
        {
            case LastingFault.Down:
                node.Crash();
                break;
            case LastingFault.Frozen:
                node.Process?.Pause();
                break;
            case LastingFault.CutOff:
                cluster.Network.Conditions.Cut(one, others);
                cluster.Network.Conditions.Cut(others, one);
                break;
            case LastingFault.CannotSend:
                cluster.Network.Conditions.Block((from, _, _) => from == node.NodeId, isUnreachable: true);
                break;
            case LastingFault.CannotReceive:
                cluster.Network.Conditions.Block((_, to, _) => to == node.NodeId, isUnreachable: true);
                break;
            case LastingFault.CannotSendLargeMessages:
                cluster.Network.Conditions.LoseLargeMessages((from, _) => from == node.NodeId);
                break;
            case LastingFault.CannotReceiveLargeMessages:
                cluster.Network.Conditions.LoseLargeMessages((_, to) => to == node.NodeId);
                break;
            case LastingFault.DiskFull or LastingFault.DiskInReserve:
                node.Disk.IsFull = true;
                node.Disk.HasReserve = fault == LastingFault.DiskInReserve;
                break;
            case LastingFault.DiskSlow:
                node.Disk.ExtraLatency = TimeSpan.FromMilliseconds(400);
                break;
            case LastingFault.DiskStalled:
                node.Disk.IsStalled = true;
                break;
            default:
                node.Disk.AreWritesFailing = true;
                break;
        }
    }
}
