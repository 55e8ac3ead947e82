namespace DaprDynamo.Cluster.Rebalancing;

/// <summary>The result of a request to start a ring change.</summary>
public closed record RingChangeResult;

/// <summary>The ring change has started, and continues in the background.</summary>
/// <param name="NodeId">The member that joins, leaves, is removed, claims more tokens, or carries a change of zones.</param>
public sealed record RingChangeStarted(string NodeId) : RingChangeResult;

/// <summary>The ring change has not started.</summary>
/// <param name="Reason">A message for the operator that names the cause.</param>
public sealed record RingChangeRejected(string Reason) : RingChangeResult;

/// <summary>No rebalancing step is needed.</summary>
public sealed record RingAlreadyBalanced : RingChangeResult;
