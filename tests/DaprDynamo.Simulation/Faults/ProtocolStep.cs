namespace DaprDynamo.Simulation.Faults;

/// <summary>The transitions of the engine's protocols at which a fault can be injected.</summary>
internal enum ProtocolStep
{
    /// <summary>A joining node has announced itself.</summary>
    RingNew,

    /// <summary>The leader of a ring change asks the members to agree to it.</summary>
    RingPrepared,

    /// <summary>A member has saved a step or the abort of its ring change, and has sent no message since.</summary>
    RingSaved,

    /// <summary>Writes begin to go to both the old and the new owners.</summary>
    RingCopying,

    /// <summary>Reads begin to go to the new owners.</summary>
    RingSwitched,

    /// <summary>The old owners may drop their data.</summary>
    RingFinished,

    /// <summary>A node forwards an operation to a replica.</summary>
    Forward,

    /// <summary>A proposer reads from an acceptor without a ballot.</summary>
    Read,

    /// <summary>A proposer asks for a promise.</summary>
    Prepare,

    /// <summary>An acceptor has promised a ballot.</summary>
    Promised,

    /// <summary>A proposer sends a proposal.</summary>
    Accept,

    /// <summary>An acceptor has accepted a proposal, which is not committed yet.</summary>
    Accepted,

    /// <summary>A proposer announces that a proposal is chosen.</summary>
    Commit,

    /// <summary>A coordinator replicates an unconditional write.</summary>
    Write,

    /// <summary>A node pulls or pushes a page of a partition, for a ring change or a refill.</summary>
    Transfer,

    /// <summary>A lagging replica is sent a hint or a repair.</summary>
    CatchUp,

    /// <summary>A node asks a peer to confirm or to reap tombstones.</summary>
    Reap,

    /// <summary>A node erases a record that has a value, as a former owner or after a restore.</summary>
    Purge,

    /// <summary>A restarted node sends its first request.</summary>
    Restart,
}

/// <summary>One occurrence of a protocol step.</summary>
/// <param name="LeaderId">The node that drives the protocol.</param>
/// <param name="PeerIds">The other participants.</param>
internal sealed record ReachedStep(ProtocolStep Step, string LeaderId, IReadOnlyList<string> PeerIds);
