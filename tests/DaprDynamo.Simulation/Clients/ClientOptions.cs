namespace DaprDynamo.Simulation.Clients;

/// <summary>The clients' workload, generated once per run.</summary>
internal sealed record ClientOptions
{
    public required int Clients { get; init; }

    public required int Keys { get; init; }

    /// <summary>
    /// Whether all keys fall into one ring partition, so that this partition holds as many keys as in a much larger data set.
    /// </summary>
    public bool UsesOnePartition { get; init; }

    /// <summary>The total number of operations that the clients issue.</summary>
    public required int Operations { get; init; }

    public required TimeSpan ThinkTimeMean { get; init; }

    public required TimeSpan MinTimeout { get; init; }

    public required TimeSpan MaxTimeout { get; init; }

    /// <summary>The probability that an operation overrides the default quorum.</summary>
    public required double QuorumOverrideProbability { get; init; }

    /// <summary>
    /// The smallest write quorum that clients request. It is 2 if the run may lose a disk, so that acknowledged writes survive.
    /// </summary>
    public required int MinWriteQuorum { get; init; }

    /// <summary>The probability that a write sends an older causal context or ETag than the client's latest.</summary>
    public required double StaleContextProbability { get; init; }

    /// <summary>The probability that a put sends no causal context.</summary>
    public required double BlindWriteProbability { get; init; }

    public required double DeleteShare { get; init; }

    public required double CreateShare { get; init; }

    public required double GetShare { get; init; }

    /// <summary>The probability that a client disconnects before the response arrives.</summary>
    public required double AbandonProbability { get; init; }

    /// <summary>The maximum number of operations in a batch; 1 disables batches.</summary>
    public int MaxBatch { get; init; } = 1;

    /// <summary>The mix of linearizable operations; null for none.</summary>
    public LinearizableOptions? Linearizable { get; init; }

    /// <summary>How the simulated clients use TTLs; null if they write no value with a TTL.</summary>
    public ExpiryOptions? Expiry { get; init; }

    /// <summary>Whether deletes or expiries can remove a record from all disks.</summary>
    internal bool MayRemoveRecords => DeleteShare > 0 || Expiry is not null;
}

/// <summary>
/// The mix of linearizable operations (conditional writes, overwrites and strong reads). Each simulation run generates it from its seed.
/// </summary>
internal sealed record LinearizableOptions
{
    /// <summary>The share of the keys that receive linearizable operations.</summary>
    public required double KeyShare { get; init; }

    /// <summary>
    /// The fraction of a key's operations that are linearizable. It applies only to the keys that receive linearizable operations at all
    /// (see <see cref="KeyShare"/>).
    /// </summary>
    public required double Share { get; init; }

    /// <summary>The share of the linearizable writes that are overwrites, without a condition.</summary>
    public required double OverwriteShare { get; init; }

    /// <summary>The probability that a write has an idempotency key, and is retried if its outcome is unknown.</summary>
    public required double RetryProbability { get; init; }

    /// <summary>How often a client retries such a write before it gives up.</summary>
    public int MaxRetries { get; init; } = 3;
}
