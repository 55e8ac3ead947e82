using DaprDynamo.Contracts.Admin;
using DaprDynamo.Tool.Control;

namespace DaprDynamo.LocalCluster.Nodes;

/// <summary>A node's status, derived from the member list that it returned.</summary>
/// <param name="Members">The node's view of the members; null if it did not respond.</param>
internal sealed record NodeReport(LocalNode Node, MembersResponse? Members)
{
    private MemberResponse? OwnMemberEntry => FindMember(Node.Id);

    internal string State => OwnMemberEntry switch
    {
        { IsRemoved: true } => LocalNodeStates.Removed,
        { State: MemberState.Left } => LocalNodeStates.Left,
        { State: var state } when Members is { Trouble: null } => state.ToString(),
        _ => LocalNodeStates.Starting,
    };

    internal bool IsLeaveRequested => OwnMemberEntry is { IsLeaveRequested: true };

    internal bool IsReady => State == LocalNodeStates.Ready && !HasRingChangeInProgress;

    /// <summary>
    /// Whether this node's failure detector suspects <paramref name="other"/> of being down, although that node reports itself ready. This
    /// node's requests would then skip it as a replica.
    /// </summary>
    internal bool SuspectsReadyNode(NodeReport other) => other.IsReady && FindMember(other.Node.Id) is { Health: MemberHealth.Suspect };

    internal string? WaitReason => Members switch
    {
        null => "The node is not responding.",
        // For a node that has left the cluster, report only what its departure is waiting for. Omit its error about not serving clients,
        // which is expected in that state.
        _ when State == LocalNodeStates.Left => Members.ChangeWaitsFor,
        _ => Members.Trouble ?? Members.ChangeWaitsFor,
    };

    /// <summary>
    /// The ring epoch and the transfer counters. They change whenever the node makes progress, even if <see cref="WaitReason"/> stays the
    /// same.
    /// </summary>
    internal (ulong? Epoch, long? SizeBytesCopied, int? PartitionsCopied) Progress =>
        (Members?.Epoch, OwnMemberEntry?.Transfer?.SizeBytesDone, OwnMemberEntry?.Transfer?.PartitionsDone);

    private bool HasRingChangeInProgress => OwnMemberEntry is { Phase: not ChangePhase.None };

    /// <summary>Returns this node's view of a member; null if it does not know the member.</summary>
    internal MemberResponse? FindMember(string nodeId) => Members?.Members.FirstOrDefault(member => member.NodeId == nodeId);

    internal LocalNodeResponse ToResponse() => new()
    {
        Id = Node.Id,
        Address = Node.Address,
        State = State,
        IsReady = IsReady,
        IsLeaveRequested = IsLeaveRequested,
        Zone = OwnMemberEntry?.Zone ?? Node.Entry.Zone,
        WaitsFor = WaitReason,
        Transfer = OwnMemberEntry?.Transfer,
    };
}
