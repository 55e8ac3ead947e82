namespace DaprDynamo.Cluster.Messages;

/// <summary>A request failed: the peer rejected it, or no response arrived.</summary>
/// <param name="Kind">The cause.</param>
/// <param name="Detail">A message for the log.</param>
public sealed record PeerFailure(PeerFailureKind Kind, string Detail) : PeerResponse
{
    /// <summary>Whether the requested record is corrupt on the peer's disk.</summary>
    public bool IsCorrupt { get; init; }

    /// <summary>Whether the corrupt data is the key's Paxos state rather than its stored values.</summary>
    public bool IsRegisterCorrupt { get; init; }

    /// <summary>Whether the peer knows the sending member as another process; see <see cref="ClaimMember"/>.</summary>
    public bool NeedsClaim { get; init; }

    /// <summary>Whether the responding process has yielded to another one with its node ID, which a new connection may reach.</summary>
    public bool IsFromDuplicate { get; init; }

    /// <summary>
    /// Whether something other than a node responded at the peer's address, so that waiting for a node there is pointless. Not sent between
    /// nodes.
    /// </summary>
    public bool IsFromNonNodeService { get; init; }

    /// <summary>Whether the failure has already been logged. Not sent between nodes.</summary>
    public bool IsLogged { get; init; }

    /// <summary>
    /// Whether the request never left this node, so that the failure says nothing about the peer. Not sent between nodes.
    /// </summary>
    public bool WasNeverSent { get; init; }

    /// <summary>
    /// Whether the peer certainly did not execute the request, so that it can be sent to another node. <see cref="PeerFailureKind.Stale"/>
    /// does not guarantee that: the peer may have executed a duplicate of the message before it restarted.
    /// </summary>
    public bool CertainlyNotApplied =>
        Kind is PeerFailureKind.Unreachable or PeerFailureKind.Overloaded or PeerFailureKind.Refused;
}

/// <summary>Why a peer request failed. The numbers are sent between nodes and must not change.</summary>
public enum PeerFailureKind
{
    /// <summary>The request never reached the peer.</summary>
    Unreachable = 1,

    /// <summary>The request timed out or its connection was lost. The peer may have executed it.</summary>
    NoAnswer = 2,

    /// <summary>The peer or the link to it is overloaded.</summary>
    Overloaded = 3,

    /// <summary>The peer's disk is full.</summary>
    StoreFull = 4,

    /// <summary>
    /// The peer rejects the request, for example because the cluster, partition count or token differs, or it is not a replica of the key.
    /// </summary>
    Refused = 5,

    /// <summary>The peer had an internal error.</summary>
    Failed = 6,

    /// <summary>The message is too old; see <see cref="ClockEcho"/>.</summary>
    Stale = 7,

    /// <summary>The sender's ring view is outdated, or the sender is no longer a member.</summary>
    StaleView = 8,

    /// <summary>
    /// The peer cannot respond yet, because it has not finished copying the requested data from other replicas, for example after losing
    /// its disk.
    /// </summary>
    NotCopied = 9,
}
