namespace DaprDynamo.Cluster.Diagnostics;

/// <summary>Monotonic counters of a node's work since it started. Thread-safe.</summary>
public sealed class NodeStatistics
{
    private long _readRepairs;
    private long _readRepairsSkipped;
    private long _antiEntropyRepairs;
    private long _hedgedRequests;
    private long _forwardedWrites;
    private long _fallbackWrites;
    private long _fallbackCoordinations;
    private long _hintsDelivered;
    private long _hintsRedirected;
    private long _hintDeliveriesFailed;
    private long _antiEntropyExchanges;
    private long _partitionsCompared;
    private long _partitionsFoundOutOfSync;
    private long _tombstonesReaped;
    private long _orphanedRecordsTransferred;
    private long _readsWithSiblings;
    private long _recordsLost;
    private long _writePauses;
    private long _writePauseTicks;

    /// <summary>The number of read repairs: records that were sent to a replica because a read found it stale.</summary>
    public long ReadRepairs => Interlocked.Read(ref _readRepairs);

    /// <summary>Read repairs skipped because too many were in flight. A later read or anti-entropy repairs those replicas.</summary>
    public long ReadRepairsSkipped => Interlocked.Read(ref _readRepairsSkipped);

    /// <summary>The number of stored records that anti-entropy has repaired, on this node or on its peer.</summary>
    public long AntiEntropyRepairs => Interlocked.Read(ref _antiEntropyRepairs);

    /// <summary>The number of hedged requests: extra requests that were sent to another member because the first one was slow.</summary>
    public long HedgedRequests => Interlocked.Read(ref _hedgedRequests);

    /// <summary>The number of times that this node has tried to forward a write to one of the key's replicas for coordination.</summary>
    public long ForwardedWrites => Interlocked.Read(ref _forwardedWrites);

    /// <summary>Records sent to a fallback in place of a replica.</summary>
    public long FallbackWrites => Interlocked.Read(ref _fallbackWrites);

    /// <summary>The number of writes that this node coordinated as a fallback, because no replica of the key was reachable.</summary>
    public long FallbackCoordinations => Interlocked.Read(ref _fallbackCoordinations);

    /// <summary>Hints delivered to their owners.</summary>
    public long HintsDelivered => Interlocked.Read(ref _hintsDelivered);

    /// <summary>
    /// The number of hints that were delivered to another replica, because the replica that they were meant for stayed unreachable for too
    /// long.
    /// </summary>
    public long HintsRedirected => Interlocked.Read(ref _hintsRedirected);

    /// <summary>The number of failed attempts to deliver a hint. Every failed delivery is retried.</summary>
    public long HintDeliveriesFailed => Interlocked.Read(ref _hintDeliveriesFailed);

    /// <summary>The number of anti-entropy exchanges that this node has initiated.</summary>
    public long AntiEntropyExchanges => Interlocked.Read(ref _antiEntropyExchanges);

    /// <summary>Partitions compared in the anti-entropy exchanges that this node initiated.</summary>
    public long PartitionsCompared => Interlocked.Read(ref _partitionsCompared);

    /// <summary>Compared partitions whose hash trees differed.</summary>
    public long PartitionsFoundOutOfSync => Interlocked.Read(ref _partitionsFoundOutOfSync);

    /// <summary>
    /// The number of records that this node sent to the current owners of partitions that it no longer owns, because those owners lacked
    /// them.
    /// </summary>
    public long OrphanedRecordsTransferred => Interlocked.Read(ref _orphanedRecordsTransferred);

    /// <summary>Tombstones reaped. Each is counted only by the node that coordinated its removal from all replicas.</summary>
    public long TombstonesReaped => Interlocked.Read(ref _tombstonesReaped);

    /// <summary>Corrupt records that no other replica could restore, so that their data is lost.</summary>
    public long RecordsLost => Interlocked.Read(ref _recordsLost);

    /// <summary>Client reads that returned siblings, which are concurrent writes that no client has resolved yet.</summary>
    public long ReadsWithSiblings => Interlocked.Read(ref _readsWithSiblings);

    /// <summary>How often a consistent backup has paused this node's linearizable writes.</summary>
    public long WritePauses => Interlocked.Read(ref _writePauses);

    /// <summary>The total duration of the <see cref="WritePauses"/>.</summary>
    public TimeSpan WritePauseTime => TimeSpan.FromTicks(Interlocked.Read(ref _writePauseTicks));

    internal void CountWritePause(TimeSpan duration)
    {
        Interlocked.Add(ref _writePauseTicks, duration.Ticks);
        Interlocked.Increment(ref _writePauses);
    }

    internal void CountReadWithSiblings() => Interlocked.Increment(ref _readsWithSiblings);

    internal void CountReadRepair() => Interlocked.Increment(ref _readRepairs);

    internal void CountReadRepairSkipped() => Interlocked.Increment(ref _readRepairsSkipped);

    internal void CountAntiEntropyRepairs(int count) => Interlocked.Add(ref _antiEntropyRepairs, count);

    internal void CountHedge() => Interlocked.Increment(ref _hedgedRequests);

    internal void CountForwardedWrite() => Interlocked.Increment(ref _forwardedWrites);

    internal void CountFallbackWrite() => Interlocked.Increment(ref _fallbackWrites);

    internal void CountFallbackCoordination() => Interlocked.Increment(ref _fallbackCoordinations);

    internal void CountHintDelivered(bool toOwner) => Interlocked.Increment(ref toOwner ? ref _hintsDelivered : ref _hintsRedirected);

    internal void CountHintDeliveryFailed() => Interlocked.Increment(ref _hintDeliveriesFailed);

    internal void CountAntiEntropyExchange(int compared, int different)
    {
        Interlocked.Increment(ref _antiEntropyExchanges);
        Interlocked.Add(ref _partitionsCompared, compared);
        Interlocked.Add(ref _partitionsFoundOutOfSync, different);
    }

    internal void CountOrphanedRecordTransferred() => Interlocked.Increment(ref _orphanedRecordsTransferred);

    internal void CountRecordLost() => Interlocked.Increment(ref _recordsLost);

    internal void CountReaped(int tombstones) => Interlocked.Add(ref _tombstonesReaped, tombstones);
}
