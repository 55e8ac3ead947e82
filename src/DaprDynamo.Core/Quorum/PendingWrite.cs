namespace DaprDynamo.Core.Quorum;

/// <summary>
/// What a quorum read must do about the Paxos proposals that its replicas have accepted but not committed. A write is acknowledged before
/// its commit only if every replica has accepted it, and a replica drops its mark only when it, or a majority, has the write in its record.
/// </summary>
public enum PendingWrite
{
    /// <summary>No responding replica has such a proposal.</summary>
    None,

    /// <summary>Only some have one. This read and a second one together find every write that was acknowledged before.</summary>
    ReadAgain,

    /// <summary>
    /// All have one, but they are no majority. The read looks at the replicas' votes; see <see cref="Paxos.UncommittedWrite"/>. It promises
    /// no intersection, so it also succeeds if those do not tell.
    /// </summary>
    TryToResolve,

    /// <summary>All have one, and they are a majority. If the votes do not tell, a strong read must first settle the proposal.</summary>
    MustResolve,
}
