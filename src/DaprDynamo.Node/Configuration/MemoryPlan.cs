using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Scheduling;

namespace DaprDynamo.Node.Configuration;

/// <summary>
/// Divides the managed heap among everything in a node that grows with the load, so that a node in a small container rejects work instead
/// of running out of memory. A small heap goes mostly to the work in progress, which does not grow with the data. Most of any further
/// memory therefore goes to the caches, unless other nodes share the process.
/// </summary>
/// <param name="heapSizeBytes">The part of the managed heap to divide; see <see cref="ForHeapLimit"/>.</param>
/// <param name="isHeapShared">Whether other hosts may use the heap too, as in the local cluster and in tests.</param>
internal sealed class MemoryPlan(long heapSizeBytes, bool isHeapShared = false)
{
    /// <summary>A response with at most this many bytes of values needs no reservation.</summary>
    internal const int MaxSmallResponseSizeBytes = 128 * 1024;

    private const long MiB = 1024 * 1024;

    // The smallest supported node divides 128 MiB, so a part is one MiB there.
    private const int PartsOfHeap = 128;

    // Two thirds of the heap above this size are for the caches alone, up to the maximum. That keeps several nodes on one machine small.
    private const long HeapWithoutCacheReserveSizeBytes = 256 * MiB;
    private const long MaxCacheReserveSizeBytes = 1280 * MiB;

    private const int MaxWaitingResponses = 1024;
    private const int LaggingStreams = 16;
    private const int MinSmallRecordSizeBytes = 4 * 1024;
    private const int DeduplicatedKeySizeBytes = 600;

    // A fence, and an entry in each of the two sets of unused registers.
    private const int ReapedKeySizeBytes = 256;

    private long CacheReserveSizeBytes =>
        isHeapShared ? 0 : Math.Clamp((heapSizeBytes - HeapWithoutCacheReserveSizeBytes) * 2 / 3, 0, MaxCacheReserveSizeBytes);

    internal long this[MemoryUse use]
    {
        get
        {
            var (parts, maxMiB, partsOfReserve) = ShareOf(use);
            var sizeBytes = (((heapSizeBytes - CacheReserveSizeBytes) * parts) + (CacheReserveSizeBytes * partsOfReserve)) / PartsOfHeap;
            return Math.Min(sizeBytes, maxMiB * MiB);
        }
    }

    /// <summary>
    /// Creates a plan for five sixths of the heap, in whole MiB. The collector needs the rest when all shares are in use, for garbage and
    /// for the gaps between large values.
    /// </summary>
    internal static MemoryPlan ForHeapLimit(long limitBytes, bool isHeapShared = false) =>
        new((long)Math.Round(limitBytes * 5.0 / 6 / MiB) * MiB, isHeapShared);

    private Share ShareOf(MemoryUse use) => use switch
    {
        MemoryUse.RequestBodies => new(6, 256),
        MemoryUse.SmallRecords => new(8, 64),
        MemoryUse.Operations => new(12, 256),
        MemoryUse.PeerRequests => new(4, 256),
        MemoryUse.Responses => new(8, 1024),
        MemoryUse.LinkRequests => new(8, 64),
        MemoryUse.ReceivedRequests => new(6, 1024),
        MemoryUse.LinkResponses => new(2, 4),
        MemoryUse.ForwardedResults => new(4, 32),
        MemoryUse.ChangeLog => new(8, 64, PartsOfReserve: 8),
        MemoryUse.WatchStreams => new(2, 19),
        MemoryUse.Reaping => new(2, 128),
        MemoryUse.IdleBallots => new(1, isHeapShared ? 64 : 128, PartsOfReserve: 12),
        MemoryUse.LogQueues => new(8, 64),
        MemoryUse.RecordCache => new(8, isHeapShared ? 64 : 1024, PartsOfReserve: 92),
        MemoryUse.MemTables => new(16, 16),
        MemoryUse.Commit => new(1, 4),
        MemoryUse.BloomFilters => new(8, 128),

        // Half of the heap overcommits it, but released nodes hold that much.
        MemoryUse.InMemoryStore => new(64, 1024, PartsOfReserve: 64),
    };

    internal CapacityLimits CreateCapacityLimits(int maxConcurrentRequests)
    {
        var defaults = new CapacityLimits();

        // A bundle gets only a part of its link's share, because it is copied several times, and others may be in flight.
        var bundleSizeBytes = Math.Min(this[MemoryUse.LinkRequests] / 8, defaults.MaxBundleResponseSizeBytes);
        return defaults with
        {
            MaxSmallRecordSizeBytes = (int)Math.Clamp(
                this[MemoryUse.SmallRecords] / maxConcurrentRequests, MinSmallRecordSizeBytes, defaults.MaxSmallRecordSizeBytes),
            OperationMemorySizeBytes = this[MemoryUse.Operations],
            PeerRequestMemorySizeBytes = this[MemoryUse.PeerRequests],
            MaxForwardedResultsSizeBytes = this[MemoryUse.ForwardedResults],
            MaxTrackedUnusedRegisters = (int)(this[MemoryUse.Reaping] / ReapedKeySizeBytes),
            IdleBallotsSizeBytes = this[MemoryUse.IdleBallots],
            MaxBundleResponseSizeBytes = bundleSizeBytes,
            MaxRequestBundleSizeBytes = bundleSizeBytes / 4,
        };
    }

    internal MemoryBudget CreateResponseBudget(TimeProvider time) =>
        new(this[MemoryUse.Responses], MaxSmallResponseSizeBytes, time) { MaxWaiters = MaxWaitingResponses };

    internal WatchLimits CreateWatchLimits() => new()
    {
        LogSizeBytes = this[MemoryUse.ChangeLog],
        MaxKeysForEventDeduplication = (int)(this[MemoryUse.WatchStreams] / DeduplicatedKeySizeBytes),
        MaxPendingKeysPerStream = (int)Math.Min(
            this[MemoryUse.WatchStreams] / LaggingStreams / DeduplicatedKeySizeBytes, new WatchLimits().MaxPendingKeysPerStream),
    };

    /// <param name="Parts">The parts of the heap without the cache reserve.</param>
    private readonly record struct Share(int Parts, int MaxMiB, int PartsOfReserve = 0);
}

/// <summary>The rows of the <see cref="MemoryPlan"/>.</summary>
internal enum MemoryUse
{
    /// <summary>The bodies of the client requests in progress.</summary>
    RequestBodies,

    /// <summary>One record for each admitted request. It determines up to which size a record needs no reservation.</summary>
    SmallRecords,

    /// <summary>The large records of the operations that the node coordinates. Recoveries may briefly take half as much again.</summary>
    Operations,

    /// <summary>The large records that the node loads for other coordinators.</summary>
    PeerRequests,

    /// <summary>Large responses, from before their values are loaded until the client has received them.</summary>
    Responses,

    /// <summary>The requests in flight on one link. Each link has this limit, and reaches it only while a node lags.</summary>
    LinkRequests,

    /// <summary>The large requests of all peers that wait for the disk.</summary>
    ReceivedRequests,

    /// <summary>The unsent responses on one link.</summary>
    LinkResponses,

    /// <summary>The results that are retained to answer duplicates of forwarded operations.</summary>
    ForwardedResults,

    /// <summary>The recent changes, from which watches resume.</summary>
    ChangeLog,

    /// <summary>The keys that watch streams remember to suppress duplicate events.</summary>
    WatchStreams,

    /// <summary>The unused registers that are about to be reaped, and the keys that have just changed.</summary>
    Reaping,

    /// <summary>The prepared ballots of idle keys, each of which saves its key's next linearizable write a round trip.</summary>
    IdleBallots,

    /// <summary>The queues for the console and Seq. <c>LogBudget</c> applies this share itself, in every kind of host.</summary>
    LogQueues,

    /// <summary>The durable store's recently used records.</summary>
    RecordCache,

    /// <summary>The durable store's records that are only in its write-ahead log so far.</summary>
    MemTables,

    /// <summary>The changes that the durable store writes with one fsync.</summary>
    Commit,

    /// <summary>The durable store's filters that prove a key absent.</summary>
    BloomFilters,

    /// <summary>All records, if the node stores them in memory. The four rows of the durable store are then unused.</summary>
    InMemoryStore,
}
