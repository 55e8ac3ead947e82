using DaprDynamo.Core.Quorum;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Clients;
using DaprDynamo.Simulation.Mirrors;

namespace DaprDynamo.Simulation.Checkers;

/// <summary>A hint on a node's disk: a record that awaits delivery to its owner.</summary>
internal sealed record StoredHint(string OwnerId, Key Key, DottedVersionVectorSet Versions);

/// <summary>The data that one node stores.</summary>
/// <param name="Records">The records that it stores as a replica.</param>
/// <param name="Hints">The hints that it stores for other members.</param>
/// <param name="HashTreeRoots">The root hash of each partition, or null if the node has no tree for it. Empty if the node is down.</param>
internal sealed record NodeSnapshot(
    string NodeId,
    IReadOnlyDictionary<Key, DottedVersionVectorSet> Records,
    IReadOnlyList<StoredHint> Hints,
    IReadOnlyList<ulong?> HashTreeRoots)
{
    /// <summary>The records of the transactions' keys, which are not in <see cref="Records"/>.</summary>
    internal Dictionary<Key, DottedVersionVectorSet> OtherRecords { get; init; } = [];

    internal NodeSnapshot WithAllRecords() => this with { Records = Records.Concat(OtherRecords).ToDictionary() };

    internal DottedVersionVectorSet RecordOf(Key key) => Records.GetValueOrDefault(key) ?? DottedVersionVectorSet.Empty;
}

/// <summary>A snapshot of the data on all nodes, taken at a moment when the replicas should have converged.</summary>
/// <param name="Moment">A description of the moment, for violation messages.</param>
/// <param name="Nodes">The snapshot of each node.</param>
internal sealed record ClusterSnapshot(string Moment, IReadOnlyList<NodeSnapshot> Nodes);

/// <summary>The timers and background work that an idle or stopped node still has pending.</summary>
internal sealed record IdleNode(string NodeId, int PendingEvents, bool HasBackgroundWork);

/// <summary>The input of the checkers: the history, disk snapshots and counters of a finished run.</summary>
internal sealed record CheckedRun
{
    private WriteIndex? _writes;

    internal required IReadOnlyList<HistoryEntry> History { get; init; }

    /// <summary>The deletes that are not in <see cref="History"/>: those of transactions and probes.</summary>
    internal IReadOnlyList<(Key Key, TimeSpan At)> OtherDeletes { get; init; } = [];

    internal required IReadOnlyList<ClusterSnapshot> Snapshots { get; init; }

    /// <summary>Returns the IDs of a key's primary replicas.</summary>
    internal required Func<Key, IReadOnlyList<string>> PrimariesOf { get; init; }

    /// <summary>Returns the partition of a key.</summary>
    internal required Func<Key, int> PartitionOf { get; init; }

    /// <summary>Whether the run used strict quorums, so that no fallback acknowledged a write.</summary>
    internal required bool UsesStrictQuorums { get; init; }

    /// <summary>
    /// The simulated time at which the run's quiet period (without client requests) ended. By then, no delayed message of the clients'
    /// workload was still in flight.
    /// </summary>
    internal TimeSpan NetworkQuietSince { get; init; }

    /// <summary>How many disks were replaced by empty ones.</summary>
    internal int DisksReplaced { get; init; }

    /// <summary>
    /// How many times a node started a new storage generation, the identity of its data that keeps new dots distinct from old ones.
    /// </summary>
    internal int StorageGenerationsStarted { get; init; }

    /// <summary>
    /// Whether the run's only node failure is one member that failed permanently, together with its disk, and was then removed or replaced.
    /// </summary>
    internal bool LostOnlyRemovedMembersDisk { get; init; }

    /// <summary>The replication factor N and the quorums R and W.</summary>
    internal required QuorumSettings Quorum { get; init; }

    /// <summary>The number of ring changes that were started.</summary>
    internal long RingChangeCount { get; init; }

    /// <summary>
    /// Whether the run's faults can cut a node off from its peers, so that it serves requests with a stale ring view. Both network
    /// partitions and process pauses can. The exception is a run whose only faults are pauses of one node at a time, and whose quorums all
    /// include a second node: that node rejects the stale view.
    /// </summary>
    internal bool MayIsolateNodes { get; init; }

    /// <summary>The complete key listings that clients received.</summary>
    internal IReadOnlyList<ReceivedListing> Listings { get; init; } = [];

    /// <summary>
    /// What the mirrors (clients that watch a key prefix) received: watch events, and notices that they may have missed changes (gaps).
    /// </summary>
    internal MirrorLog Mirrors { get; init; } = new();

    /// <summary>What the mirrors (clients that watch a key prefix) are guaranteed to receive, given the faults of this run.</summary>
    internal MirrorGuarantee MirrorGuarantee { get; init; }

    /// <summary>
    /// Every version of each record that any disk stored during the run. It is recorded only in runs with watching clients (mirrors).
    /// </summary>
    internal StoredStates StoredRecordHistory { get; init; } = new();

    /// <summary>The pending work of each node after the cluster has become idle.</summary>
    internal IReadOnlyList<IdleNode> IdleNodes { get; init; } = [];

    /// <summary>The pending work of each node after a graceful stop.</summary>
    internal IReadOnlyList<IdleNode> StoppedNodes { get; init; } = [];

    /// <summary>The number of messages still in flight at the end of the run.</summary>
    internal int MessagesInFlight { get; init; }

    /// <summary>
    /// The maximum number of simulator events (continuations, timers and I/O completions) that an idle node may have pending.
    /// </summary>
    internal int MaxIdleEvents { get; init; } = int.MaxValue;

    /// <summary>The Paxos proposals and reaped tombstones that were observed on the disks.</summary>
    internal RegisterLog Registers { get; init; } = new();

    /// <summary>What was left after nodes were restored; null if none was.</summary>
    internal RestoredState? Restored { get; init; }

    /// <summary>
    /// How far a clock was behind that was still close enough to count for the cluster time. Values may expire that much later.
    /// </summary>
    internal long MaxClockLagMs { get; init; }

    internal WriteIndex Writes => _writes ??= WriteIndex.Of(History, Snapshots, Registers);
}
