namespace DaprDynamo.Cluster.Configuration;

/// <summary>
/// The capacities and retention limits of the engine, apart from <see cref="PaxosLimits"/>. They are not user settings. The simulator
/// picks small ones, because its runs have too few keys to reach the defaults.
/// </summary>
public sealed record CapacityLimits
{
    /// <summary>The maximum number of stored records that are read, compared, sent or removed as one page.</summary>
    public int MaxRecordsPerPage { get; init; } = 64;

    /// <summary>How many partitions one anti-entropy request compares. The rest follow in further requests.</summary>
    public int MaxPartitionsPerComparison { get; init; } = 4096;

    /// <summary>How many differing partitions one anti-entropy response lists. The next request resumes after the last one.</summary>
    public int MaxDifferingPartitionsPerResponse { get; init; } = 64;

    /// <summary>How many keys and digests one anti-entropy request lists. The rest follow in further requests.</summary>
    public int MaxDigestsPerComparison { get; init; } = 512;

    /// <summary>How many differing keys one anti-entropy response lists. The next request resumes after the last one.</summary>
    public int MaxDifferingKeysPerResponse { get; init; } = 512;

    /// <summary>How many keys one anti-entropy exchange repairs concurrently. The others wait.</summary>
    public int MaxConcurrentAntiEntropyRepairs { get; init; } = 8;

    /// <summary>How many bytes of data a node checks for corruption when it starts. A smaller store is checked completely.</summary>
    public long StartupScrubSizeBytes { get; init; } = 4 * 1024 * 1024;

    /// <summary>How many corrupt keys are queued for repair. Further ones are found again when they are next read.</summary>
    public int MaxCorruptKeysAwaitingRepair { get; init; } = 10_000;

    /// <summary>How many hints are read as one page for delivery. The rest follow in further pages.</summary>
    public int MaxHintsPerPage { get; init; } = 64;

    /// <summary>
    /// The maximum number of corrupt hints that are deleted while one page of hints is read. If there are more, the read fails, and the
    /// next read continues the cleanup.
    /// </summary>
    public int MaxCorruptHintsDeletedPerRead { get; init; } = 64;

    /// <summary>How many tombstones one message of the reaping protocol lists. The rest follow in further messages.</summary>
    public int MaxTombstonesPerMessage { get; init; } = 128;

    /// <summary>Replaces <see cref="MaxTombstonesPerMessage"/> while reaping is behind the rate at which records become due.</summary>
    public int MaxTombstonesPerMessageWhenBehind { get; init; } = 1024;

    /// <summary>
    /// How long reaping waits for anti-entropy to complete on all members, in milliseconds. After that, tombstones are reaped although a
    /// restored data directory could bring their values back.
    /// </summary>
    public int MaxReapingWaitMs { get; init; } = 5 * 60_000;

    /// <summary>
    /// The maximum number of keys that a node remembers from one cleanup scan to the next, among the keys that have Paxos state (a
    /// register) but no stored value. The node keeps a remembered key's Paxos state if it changed between the scans. Beyond this limit,
    /// Paxos state is deleted without checking for recent use.
    /// </summary>
    public int MaxTrackedUnusedRegisters { get; init; } = 512 * 1024;

    /// <summary>How many records of a transferred page are merged concurrently. The others wait.</summary>
    public int ConcurrentTransferMerges { get; init; } = 64;

    /// <summary>How many times a transfer retries after overload. The copy then fails, and is attempted again later.</summary>
    public int MaxTransferOverloadRetries { get; init; } = 50;

    /// <summary>
    /// The maximum number of attempts to send a record to an overloaded owner of its partition. The sender then leaves the record for its
    /// next pass over the partition. The owner merges only <see cref="StorageNodeOptions.MaxBackgroundMerges"/> records at a time, so the
    /// attempts must suffice for it to work through all records that are sent concurrently.
    /// </summary>
    public int MaxHandoffAttemptsPerRecord { get; init; } = 20;

    /// <summary>How many seeds are contacted concurrently. The others are contacted in later rounds.</summary>
    public int MaxConcurrentSeedRequests { get; init; } = 16;

    /// <summary>How many operations of a client's batch run concurrently. The others wait.</summary>
    public int ConcurrentBatchOperations { get; init; } = 128;

    /// <summary>
    /// The memory for the large records of the operations that a node coordinates, in bytes. At the limit, operations wait, and fail as
    /// overloaded if that takes half of their time.
    /// </summary>
    public long OperationMemorySizeBytes { get; init; } = 256 * 1024 * 1024;

    /// <summary>The memory for the large records that a node loads as a replica for its peers, in bytes. Further requests wait.</summary>
    public long PeerRequestMemorySizeBytes { get; init; } = 256 * 1024 * 1024;

    /// <summary>
    /// Records with at most this many bytes of values, 1 or more, are loaded without a reservation. An operation on a larger one learns its
    /// size first, which can cost a round trip.
    /// </summary>
    public int MaxSmallRecordSizeBytes { get; init; } = 32 * 1024;

    /// <summary>
    /// The size limit of a bundle (several peer requests in one message), in bytes of values. The sender splits a larger bundle. The
    /// receiver loads no further large records once they reach this size, and the sender requests the remaining ones again.
    /// </summary>
    public long MaxRequestBundleSizeBytes { get; init; } = 1024 * 1024;

    /// <summary>
    /// How many bytes of values the response to a bundle (several peer requests in one message) holds, unless a single result is larger.
    /// The sender requests omitted results again. The limit is far below the largest message that a link allows.
    /// </summary>
    public long MaxBundleResponseSizeBytes { get; init; } = 4 * 1024 * 1024;

    /// <summary>
    /// How long the result of a forwarded operation is retained to answer duplicate requests, in milliseconds. It is longer than a client's
    /// usual timeout. Requests that are older than this are rejected.
    /// </summary>
    public long ForwardedResultRetentionMs { get; init; } = 30_000;

    /// <summary>
    /// The memory limit, in bytes, for the results of forwarded operations that are retained to answer duplicate requests. At the limit,
    /// the oldest results are evicted. A request that is old enough to be a duplicate of an evicted one then fails with an unknown outcome.
    /// </summary>
    public long MaxForwardedResultsSizeBytes { get; init; } = 32 * 1024 * 1024;

    /// <summary>
    /// A node remembers the result of each operation that a peer forwards to it, in order to answer duplicates of the message. This is the
    /// maximum size of the values in one remembered result, in bytes. If they are larger, a duplicate of an unconditional put or create
    /// gets the result without its values, and any other duplicate gets an unknown outcome.
    /// </summary>
    public int MaxDeduplicationValuesSizeBytes { get; init; } = 128;

    /// <summary>How many keys a listing scans in one read of the store. The rest follow in further reads.</summary>
    public int MaxKeysPerListScan { get; init; } = 4096;

    /// <summary>
    /// The maximum number of keys that a key listing skips while it fills one page, because they are deleted, have expired, or belong to
    /// partitions that were not requested. At the limit, it returns a short page.
    /// </summary>
    public int MaxTombstonesSkippedPerPage { get; init; } = 20_000;

    /// <summary>
    /// How many strong reads a batch needs to ask all replicas instead of the proposers. Fewer would not make up for the wait for the
    /// slowest replica.
    /// </summary>
    public int MinBulkStrongReads { get; init; } = 16;

    /// <summary>The memory for the ballots of idle keys; 0 to keep only those of <see cref="PaxosLimits.MaxIdleQueues"/>.</summary>
    public long IdleBallotsSizeBytes { get; init; } = 128 * 1024 * 1024;

    /// <summary>How many keys a listing reads concurrently when replicas disagree about them. The others wait.</summary>
    public int ConcurrentListReads { get; init; } = 32;

    /// <summary>
    /// How many actor epochs (numbers that keep this node's dots unique) one disk write reserves. It must exceed
    /// <see cref="MinSpareActorEpochs"/>.
    /// </summary>
    public ulong ActorEpochsPerBlock { get; init; } = 1 << 20;

    /// <summary>
    /// The minimum reserve of actor epochs (numbers that keep this node's dots unique), which the node reserves on disk in blocks. When
    /// only this many are left, writes wait until the next block is reserved. It must exceed the number of concurrent writes.
    /// </summary>
    public ulong MinSpareActorEpochs { get; init; } = 1 << 16;
}
