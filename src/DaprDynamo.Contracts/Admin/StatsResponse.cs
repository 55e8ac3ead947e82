namespace DaprDynamo.Contracts.Admin;

/// <summary>A node's statistics since it started: the response of <c>GET /admin/stats</c>.</summary>
public sealed record StatsResponse
{
    /// <summary>The node's ID.</summary>
    public required string NodeId { get; init; }

    /// <summary>The DaprDynamo version that the node runs.</summary>
    public required string Version { get; init; }

    /// <summary>How long the node has been up, in seconds.</summary>
    public required double UptimeSeconds { get; init; }

    /// <summary>Statistics of the node's local storage.</summary>
    public required StoreStatsResponse Store { get; init; }

    /// <summary>Statistics of client operations, by verb: <c>get</c>, <c>create</c>, <c>put</c>, <c>delete</c> and <c>patch</c>.</summary>
    public required IReadOnlyDictionary<string, OperationStatsResponse> Operations { get; init; }

    /// <summary>Statistics of all HTTP requests to the key API, by operation and status.</summary>
    public RequestStatsResponse? Requests { get; init; }

    /// <summary>The most used keys, key prefixes and callers; null in the messages of the portal's hub.</summary>
    public HotStatsResponse? Hot { get; init; }

    /// <summary>
    /// The number of reads that returned siblings (unmerged concurrent values) since the node started. Repeated reads of the same key are
    /// counted separately.
    /// </summary>
    public long ReadsWithSiblings { get; init; }

    /// <summary>Statistics of the node's traffic with other nodes.</summary>
    public required ReplicationStatsResponse Replication { get; init; }

    /// <summary>What keeps the node from serving conditional writes.</summary>
    public ConditionalWriteStatusResponse? ConditionalWrites { get; init; }

    /// <summary>Statistics of the hints that the node holds for unreachable members.</summary>
    public required HintStatsResponse Hints { get; init; }

    /// <summary>Statistics of anti-entropy, which compares the node's data with that of other replicas.</summary>
    public required AntiEntropyStatsResponse AntiEntropy { get; init; }

    /// <summary>Statistics of the tombstones of deleted keys.</summary>
    public required TombstoneStatsResponse Tombstones { get; init; }

    /// <summary>
    /// When the last complete backup that was reported to any member began; null if there is none. It survives restarts.
    /// </summary>
    public DateTimeOffset? LastBackupAt { get; init; }

    /// <summary>
    /// The problems that the node sees now. Only a node knows its own disk and process, so the
    /// cluster is healthy only if no member reports a problem above the severity <c>Info</c>.
    /// </summary>
    public IReadOnlyList<ClusterProblem>? Problems { get; init; }

    /// <summary>
    /// Whether the node can stop, according to the same heartbeats as <c>problems</c>. It is for
    /// displays. Before stopping a node, ask <c>/admin/ok-to-stop</c>, which sends new heartbeats.
    /// </summary>
    public SafetyResponse? Stop { get; init; }
}

/// <summary>Statistics of a node's local storage.</summary>
/// <param name="LiveKeys">The number of keys with at least one value.</param>
/// <param name="Tombstones">The number of deleted keys whose tombstones are still stored.</param>
/// <param name="Hints">The number of hints held for other members.</param>
/// <param name="SizeBytes">The size of the storage, in bytes.</param>
public sealed record StoreStatsResponse(long LiveKeys, long Tombstones, long Hints, long SizeBytes)
{
    /// <summary>The number of keys that have siblings (unmerged concurrent values).</summary>
    public long Conflicts { get; init; }
}

/// <summary>Statistics of one kind of client operation: get, create, put, delete or patch.</summary>
/// <param name="Count">The number of operations.</param>
/// <param name="Failures">
/// The number of operations that failed with a server error, such as a quorum that was not reached, overload or a full disk.
/// </param>
/// <param name="P50Ms">The median latency, in milliseconds.</param>
/// <param name="P95Ms">The 95th percentile of the latency, in milliseconds.</param>
/// <param name="P99Ms">The 99th percentile of the latency, in milliseconds.</param>
public sealed record OperationStatsResponse(long Count, long Failures, double P50Ms, double P95Ms, double P99Ms)
{
    /// <summary>
    /// The latency histogram, in ascending order and without empty buckets. Subtract the counts of two responses to get the histogram of an
    /// interval. Add the counts of all nodes to get the histogram of the cluster.
    /// </summary>
    public IReadOnlyList<LatencyBucketResponse> Latencies { get; init; } = [];
}

/// <summary>A bucket of a latency histogram.</summary>
/// <param name="UpToMs">The bucket's inclusive upper bound, in milliseconds.</param>
/// <param name="Count">The number of operations in this bucket, excluding those in lower buckets.</param>
public sealed record LatencyBucketResponse(double UpToMs, long Count);

/// <summary>Statistics of a node's traffic with other nodes.</summary>
/// <param name="Repairs">
/// The number of records sent to stale replicas, by cause: <c>read</c> (read repair), <c>handoff</c> (hinted handoff) and <c>exchange</c>
/// (anti-entropy).
/// </param>
/// <param name="ReadRepairsSkipped">The number of read repairs that were skipped because too many were in progress.</param>
/// <param name="Hedges">
/// The number of hedged requests: extra requests that were sent to another member because the first member was slow to respond.
/// </param>
/// <param name="Forwards">The number of writes forwarded to a replica of the key.</param>
/// <param name="FallbackWrites">
/// The number of records sent to a fallback. A fallback is a member that accepts writes in place of an unreachable replica.
/// </param>
/// <param name="FallbackCoordinations">
/// The number of writes that this node coordinated as a fallback because none of the key's replicas was reachable.
/// </param>
/// <param name="StraysHandedOver">
/// The number of records that this node sent to a key's current replicas. The node does this when it is not a replica of the key, but holds
/// the only up-to-date copy.
/// </param>
/// <param name="PeerBatches">
/// The number of batches sent to other nodes. All requests that are queued for one node are sent as one batch.
/// </param>
/// <param name="PeerRequests">The total number of requests in those batches.</param>
/// <param name="RequestsPerBatch">The average number of requests per batch.</param>
public sealed record ReplicationStatsResponse(
    IReadOnlyDictionary<string, long> Repairs,
    long ReadRepairsSkipped,
    long Hedges,
    long Forwards,
    long FallbackWrites,
    long FallbackCoordinations,
    long StraysHandedOver,
    long PeerBatches,
    long PeerRequests,
    double RequestsPerBatch)
{
    /// <summary>The number of batches to other nodes that contained reads, writes, hints or forwarded client operations.</summary>
    public long ReplicaBatches { get; init; }

    /// <summary>The total number of requests in the batches that <c>replicaBatches</c> counts.</summary>
    public long ReplicaRequests { get; init; }
}

/// <summary>
/// Statistics of a node's hints. A hint is a write that the node holds for an unreachable member until that member is reachable again.
/// </summary>
/// <param name="Pending">The number of undelivered hints, by the ID of the target member.</param>
/// <param name="Max">The maximum number of hints that the node stores.</param>
/// <param name="Delivered">The number of hints delivered to their target members since the node started.</param>
/// <param name="PassedOn">The number of hints that exceeded their maximum age and were sent to another replica of the key instead.</param>
/// <param name="DeliveriesFailed">The number of failed delivery attempts. Failed deliveries are retried.</param>
/// <param name="MaxInFlight">The maximum number of hints that are sent to one member concurrently.</param>
public sealed record HintStatsResponse(
    IReadOnlyDictionary<string, long> Pending, long Max, long Delivered, long PassedOn, long DeliveriesFailed, int MaxInFlight);

/// <summary>
/// Statistics of a node's anti-entropy exchanges. In an exchange, two nodes compare their data and repair any differences.
/// </summary>
/// <param name="Trees">The number of partitions whose Merkle tree (a tree of hashes, used to compare data) is up to date.</param>
/// <param name="Exchanges">The number of exchanges that this node has initiated since it started.</param>
/// <param name="PartitionsCompared">The number of partitions compared in those exchanges.</param>
/// <param name="PartitionsDifferent">The number of compared partitions that differed.</param>
/// <param name="Latest">The last exchange with each peer.</param>
public sealed record AntiEntropyStatsResponse(
    int Trees, long Exchanges, long PartitionsCompared, long PartitionsDifferent, IReadOnlyList<ExchangeResponse> Latest);

/// <summary>One anti-entropy exchange.</summary>
/// <param name="Peer">The peer's node ID.</param>
/// <param name="EndedAt">When the exchange ended.</param>
/// <param name="TookMs">The duration of the exchange, in milliseconds.</param>
/// <param name="Compared">The number of partitions compared.</param>
/// <param name="Different">The number of partitions that differed.</param>
/// <param name="Repaired">The number of records sent, in either direction, to update the node that had stale data.</param>
/// <param name="Complete">False if some Merkle trees were still being built, or if the peer stopped responding during the exchange.</param>
public sealed record ExchangeResponse(
    string Peer, DateTimeOffset EndedAt, double TookMs, int Compared, int Different, int Repaired, bool Complete);

/// <summary>Statistics of a node's tombstones. A tombstone marks a deleted key. Removing a tombstone is called reaping.</summary>
/// <param name="Waiting">
/// The number of tombstones that cannot be reaped yet, grouped by reason. The reasons are: <c>grace</c> (the grace period has not passed,
/// or another replica is responsible for reaping), <c>memberAway</c> (a member is unreachable), <c>replicaDiffers</c> (a replica has a
/// different record), <c>hintPending</c> (a hint for the key is undelivered), <c>memberBusy</c> (a member cannot handle more tombstones
/// right now), and <c>inFlight</c> (all members have confirmed the delete, but older messages may still be in flight). Keys with
/// a TTL count as <c>grace</c> even before they expire.
/// </param>
/// <param name="Reaped">The number of tombstones reaped since the node started.</param>
public sealed record TombstoneStatsResponse(IReadOnlyDictionary<string, int> Waiting, long Reaped);
