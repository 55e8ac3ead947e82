namespace DaprDynamo.Cluster.Configuration;

/// <summary>The settings of one node's engine, as opposed to those that the whole cluster shares. Times are in milliseconds.</summary>
public sealed record StorageNodeOptions
{
    /// <summary>
    /// Whether other members act as fallbacks for unreachable replicas (Dynamo, section 4.6). If false, quorums are strict.
    /// </summary>
    public bool SloppyQuorum { get; init; } = true;

    /// <summary>The shortest time that a coordinator waits for a slow replica before it sends a hedged request to another member.</summary>
    public int MinHedgeDelayMs { get; init; } = 10;

    /// <summary>The longest time that a coordinator waits for a slow replica before it sends a hedged request to another member.</summary>
    public int MaxHedgeDelayMs { get; init; } = 500;

    /// <summary>The maximum number of concurrent background tasks, such as read repairs and waits for late acknowledgements.</summary>
    public int MaxBackgroundTasks { get; init; } = 4096;

    /// <summary>
    /// The maximum number of concurrent merges from peers for which no client is waiting. Further ones are rejected as overloaded.
    /// </summary>
    public int MaxBackgroundMerges { get; init; } = 64;

    /// <summary>The size limits of one key's record.</summary>
    public RecordLimits Limits { get; init; } = RecordLimits.Default;

    /// <summary>The capacities of the node's queues, pages and in-memory tables.</summary>
    public CapacityLimits Capacity { get; init; } = new();

    /// <summary>The limits of linearizable operations.</summary>
    public PaxosLimits Paxos { get; init; } = new();

    /// <summary>
    /// How many drivers share a proposer's keys. Each uses at most one core, and bundles only its own keys' requests, so few are best.
    /// </summary>
    public int ProposerDriverCount { get; init; } = 1;

    /// <summary>The capacities and retention times of watches.</summary>
    public WatchLimits Watches { get; init; } = new();

    /// <summary>The interval between heartbeats to each peer.</summary>
    public int HeartbeatIntervalMs { get; init; } = 500;

    /// <summary>How long a peer may take to respond to a heartbeat.</summary>
    public int HeartbeatTimeoutMs { get; init; } = 1000;

    /// <summary>How long a peer counts as reachable after it has answered a heartbeat.</summary>
    internal TimeSpan UnreachableTimeout => TimeSpan.FromMilliseconds(2 * (HeartbeatIntervalMs + HeartbeatTimeoutMs));

    /// <summary>The maximum number of hints that this node stores for unreachable peers. Further hints are rejected.</summary>
    public long MaxHints { get; init; } = 1_000_000;

    /// <summary>
    /// The age at which an undelivered hint is sent to the other replicas of its key instead. The replica for which it was meant then gets
    /// the write through anti-entropy.
    /// </summary>
    public long MaxHintAgeMs { get; init; } = 3 * 60 * 60 * 1000;

    /// <summary>The maximum number of hints that are delivered to one peer concurrently.</summary>
    public int MaxHandoffInFlight { get; init; } = 8;

    /// <summary>The interval between anti-entropy exchanges with each peer that replicates some of the same partitions.</summary>
    public int ExchangeIntervalMs { get; init; } = 30_000;

    /// <summary>
    /// The period in which every stored record is read once, so that corruption is found while other replicas can still repair it.
    /// </summary>
    public long ScrubIntervalMs { get; init; } = 7L * 24 * 60 * 60 * 1000;

    /// <summary>
    /// The minimum time for which a tombstone, or a record whose values have all expired, is retained. For deleted keys, correctness does
    /// not depend on it: it only avoids reaping keys that are soon written again.
    /// <para>For expired values it is a safety margin. A member agrees to reap them only once half of this time has passed since their
    /// expiry, so that a TTL extension that is still in flight can arrive first. With a very short time, an extension made just before the
    /// expiry can be lost.</para>
    /// </summary>
    public long TombstoneGraceMs { get; init; } = 60 * 60 * 1000;

    /// <summary>
    /// Whether deleted keys skip <see cref="TombstoneGraceMs"/> while a member is low on space. A tombstone and its register are larger
    /// than a small value, so deleting such keys would otherwise fill the disk for the whole grace period.
    /// </summary>
    public bool ReapsEarlyForSpace { get; init; } = true;

    /// <summary>
    /// The maximum age of a record in a message between nodes. Older messages are rejected. It exceeds the usual request timeouts, because
    /// a slower request fails. Hosts do not change it.
    /// </summary>
    public int MessageLifetimeMs { get; init; } = 120_000;

    /// <summary>
    /// How long a key must have been unchanged on all members before it is reaped. Reaping makes them reject all older messages, so this
    /// must exceed the 10 s after which background requests time out. Safety does not depend on it.
    /// </summary>
    internal TimeSpan QuietPeriod => TimeSpan.FromMilliseconds(MessageLifetimeMs / 4.0);

    /// <summary>The precision with which the <see cref="QuietPeriod"/> is measured.</summary>
    internal TimeSpan QuietPeriodStep => TimeSpan.FromMilliseconds(Math.Max(MessageLifetimeMs / 64.0, HeartbeatIntervalMs / 4.0));

    /// <summary>
    /// How long a member must be unresponsive before ring changes proceed without its acknowledgement. Until then it blocks them, because
    /// every member that serves requests must know of a ring change.
    /// </summary>
    public int DownAfterMs { get; init; } = 10_000;

    /// <summary>
    /// How long a restarted node waits to synchronize membership with its peers. It then serves clients from its saved membership.
    /// </summary>
    public int MembershipSyncTimeoutMs { get; init; } = 5_000;

    /// <summary>
    /// Whether the operator has restored the data directory from a copy. The node then starts a new storage generation and refills its
    /// partitions, even if no reachable peer knows of the rollback.
    /// </summary>
    public bool IsRestored { get; init; }

    /// <summary>The upper bound of the random backoff before a ring change is retried.</summary>
    public int MaxRingChangeBackoffMs { get; init; } = 500;

    /// <summary>How many partitions are copied concurrently.</summary>
    public int MaxTransfers { get; init; } = 4;

    /// <summary>The approximate size of one page of a partition transfer, in bytes of records.</summary>
    public int TransferPageSizeBytes { get; init; } = 256 * 1024;
}
