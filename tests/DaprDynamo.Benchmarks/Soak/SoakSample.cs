namespace DaprDynamo.Benchmarks.Soak;

/// <summary>
/// One measurement of a soak. Sizes and counts of a node are the highest among the nodes that are ready. Rows are counted in the database,
/// so they follow the load only with each flush.
/// </summary>
/// <param name="Elapsed">The time since the soak began.</param>
internal sealed record SoakSample(TimeSpan Elapsed, SoakPhase Phase)
{
    public int ReadyNodes { get; init; }

    /// <summary>The size of the data directory, including logs and unused pages.</summary>
    public long DiskSizeBytes { get; init; }

    /// <summary>The size of the database's used pages.</summary>
    public long DataSizeBytes { get; init; }

    public long MemorySizeBytes { get; init; }

    public int OpenFiles { get; init; }

    /// <summary>Includes expired values and tombstones.</summary>
    public long Records { get; init; }

    public long Registers { get; init; }

    public long Receipts { get; init; }

    /// <summary>The cores that all nodes together have used since the previous sample.</summary>
    public double Cores { get; init; }

    /// <summary>The CPU time of all nodes per request since the previous sample; 0 without requests.</summary>
    public double CpuMsPerRequest { get; init; }

    /// <summary>The requests that have failed since the previous sample.</summary>
    public long FailedRequests { get; init; }

    /// <summary>The puts and deletes since the soak began. A transaction counts once for each key.</summary>
    public long Writes { get; init; }
}
