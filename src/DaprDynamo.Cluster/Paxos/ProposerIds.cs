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

    internal ulong Next() => session + Interlocked.Increment(ref _issuedCount);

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
