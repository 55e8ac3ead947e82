namespace DaprDynamo.Simulation.Disks;

/// <summary>The latencies and limits of the simulated disks. Each simulation run generates them from its seed.</summary>
internal sealed record DiskOptions
{
    public required TimeSpan MaxReadDelay { get; init; }

    public required TimeSpan MinSyncDelay { get; init; }

    public required TimeSpan MaxSyncDelay { get; init; }

    /// <summary>The maximum number of writes that may wait for a disk sync. The store rejects further writes as busy.</summary>
    public required int MaxChanges { get; init; }

    /// <summary>
    /// The probability that the store calls a record's update function twice, as a real store does when it retries a transaction.
    /// </summary>
    public required double RepeatProbability { get; init; }

    /// <summary>The initial value of <see cref="SimulatedDisk.HasReserve"/>.</summary>
    public bool HasReserve { get; init; }
}

/// <summary>Counters of the disk operations and disk faults in a run.</summary>
internal sealed class DiskCounts
{
    internal long Reads { get; set; }

    /// <summary>The reads that loaded the whole record of one key.</summary>
    internal long RecordReads { get; set; }

    internal long Changes { get; set; }

    internal long Syncs { get; set; }

    internal long ChangesLostInCrashes { get; set; }

    internal long ChangesKeptUnacknowledged { get; set; }

    internal long RejectedFull { get; set; }

    internal long RejectedBusy { get; set; }

    internal long CorruptionsFound { get; set; }

    internal long CorruptionsRepaired { get; set; }
}
