using DaprDynamo.Contracts.Admin;

namespace DaprDynamo.Tool.Control;

/// <summary>The states that the control API reports: the member states, plus two that have no <see cref="MemberState"/> value.</summary>
internal static class LocalNodeStates
{
    /// <summary>The node is running, but does not serve clients yet.</summary>
    internal const string Starting = nameof(Starting);

    /// <summary>The node is a full member.</summary>
    internal const string Ready = nameof(MemberState.Ready);

    /// <summary>The node is transferring its partitions to other members.</summary>
    internal const string Leaving = nameof(MemberState.Leaving);

    /// <summary>The node has left and is about to be stopped.</summary>
    internal const string Left = nameof(MemberState.Left);

    /// <summary>Another member has removed the node from the cluster.</summary>
    internal const string Removed = nameof(Removed);
}
