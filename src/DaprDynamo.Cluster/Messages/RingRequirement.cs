namespace DaprDynamo.Cluster.Messages;

/// <summary>How close the sender's ring must be to the receiver's for a kind of request.</summary>
internal enum RingRequirement
{
    /// <summary>The request does not depend on the ring.</summary>
    None,

    /// <summary>The same ring, or an adjacent step of the same change. Clients must not notice while gossip spreads a step.</summary>
    AdjacentStep,

    /// <summary>The same ring. Background work can wait for gossip.</summary>
    SameStep,
}
