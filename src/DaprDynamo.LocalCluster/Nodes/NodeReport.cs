using DaprDynamo.Contracts.Admin;

namespace DaprDynamo.LocalCluster.Nodes;

/// <summary>What a node said when it was asked how it stands.</summary>
/// <param name="Node">The node.</param>
/// <param name="Members">Its answer; null when it gave none.</param>
internal sealed record NodeReport(LocalNode Node, MembersResponse? Members)
{
    private MemberResponse? Own => Of(Node.Id);

    internal string State => Own switch
    {
        { IsRemoved: true } => LocalNodeStates.Removed,
        { State: MemberState.Left } => LocalNodeStates.Left,
        { State: var state } when Members is { Trouble: null } => state.ToString(),
        _ => LocalNodeStates.Starting,
    };

    internal bool IsReady => State == LocalNodeStates.Ready && !IsChanging;

    /// <summary>Whether it has not reached another node yet, though that one is ready: a request to it would lack the other's answer.</summary>
    internal bool Misses(NodeReport other) => other.IsReady && Of(other.Node.Id) is { Health: MemberHealth.Suspect };

    internal string? WaitsFor => Members switch
    {
        null => "The node is not responding.",
        // That it serves no clients any more is as it should be.
        _ when State == LocalNodeStates.Left => Members.ChangeWaitsFor,
        _ => Members.Trouble ?? Members.ChangeWaitsFor,
    };

    /// <summary>Differs when the node got on, even if it waits for the same as before.</summary>
    internal (ulong? Epoch, long? SizeBytesCopied, int? PartitionsCopied) Progress => (Members?.Epoch, Own?.Transfer?.SizeBytesDone, Own?.Transfer?.PartitionsDone);

    private bool IsChanging => Own is { Phase: not ChangePhase.None };

    /// <summary>What the node knows of a member.</summary>
    internal MemberResponse? Of(string nodeId) => Members?.Members.FirstOrDefault(member => member.NodeId == nodeId);

    internal LocalNodeResponse ToResponse() => new()
    {
        Id = Node.Id,
        Address = Node.Address,
        State = State,
        IsReady = IsReady,
        Zone = Own?.Zone ?? Node.Entry.Zone,
        WaitsFor = WaitsFor,
        Transfer = Own?.Transfer,
    };
}
