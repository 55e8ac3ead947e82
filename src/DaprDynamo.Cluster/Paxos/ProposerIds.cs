using DaprDynamo.Core.Paxos;

namespace DaprDynamo.Cluster.Paxos;

/// <summary>
/// Issues the proposer IDs of this process's ballots. They count up from a random number, so they stay unique across nodes, restarts and
/// lost disks. Thread-safe.
/// </summary>
/// <param name="session">The random number that identifies this run of the process.</param>
internal sealed class ProposerIds(ulong session)
{
    private readonly Lock _retirementLock = new();
    private ulong _issuedCount;
    private ulong _retiredCount;

    // One counter for all keys: a ballot outlives the proposer's state of a key, and acceptors take a repeated ID for a duplicate.
    private ulong _lastStep;

    internal ulong Next() => session + Interlocked.Increment(ref _issuedCount);

    internal ProposalId NextProposalId(Ballot ballot) => new(ballot, Interlocked.Increment(ref _lastStep));

    internal bool HasIssued(ulong id) => unchecked(id - session - 1) < Interlocked.Read(ref _issuedCount);

    /// <summary>Returns whether a proposer that remembers nothing of a key may continue with a ballot of this ID.</summary>
    internal bool MayReuse(ulong id) => HasIssued(id) && unchecked(id - session) > Interlocked.Read(ref _retiredCount);

    /// <summary>Forbids the reuse of all IDs issued so far.</summary>
    internal void RetireAll()
    {
        lock (_retirementLock)
        {
            Interlocked.Exchange(ref _retiredCount, Interlocked.Read(ref _issuedCount));
        }
    }
}
