namespace DaprDynamo.Cluster.Configuration;

/// <summary>
/// The capacities and retention limits of linearizable operations. The simulator picks small ones, so that runs reach them.
/// </summary>
public sealed record PaxosLimits
{
    /// <summary>The maximum number of operations on one key that share a proposal.</summary>
    public int MaxOperationsPerProposal { get; init; } = 64;

    /// <summary>The maximum number of operations that are queued for one key. Further ones are rejected as overloaded.</summary>
    public int MaxQueuedOperationsPerKey { get; init; } = 10_000;

    /// <summary>
    /// The maximum number of idle keys for which a Paxos proposer keeps more than a ballot, as after a failure or a transaction. Mere
    /// ballots count towards <see cref="CapacityLimits.IdleBallotsSizeBytes"/>. The next write of any other key first reads its ballot from
    /// a majority.
    /// </summary>
    public int MaxIdleQueues { get; init; } = 10_000;

    /// <summary>How many in-progress proposals are recovered concurrently.</summary>
    public int MaxConcurrentRecoveries { get; init; } = 256;

    /// <summary>
    /// The minimum time for which a replica retains the outcome (receipt) of an idempotent write, so that it recognizes a retry, in
    /// milliseconds.
    /// </summary>
    public long ReceiptRetentionMs { get; init; } = 10 * 60 * 1000;

    /// <summary>How many receipts are transferred, or checked for expiry, in one step.</summary>
    public int ReceiptsPerPage { get; init; } = 2_000;
}
