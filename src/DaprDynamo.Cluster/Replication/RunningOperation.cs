using System.Collections.Immutable;
using DaprDynamo.Cluster.Diagnostics;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Replication;

/// <summary>The context that all reads and writes of one client operation share.</summary>
/// <param name="View">The ring view with which the operation began.</param>
/// <param name="Deadline">When the client stops waiting.</param>
/// <param name="Calls">Records the operation's calls to replicas; null if nothing is recorded.</param>
internal sealed record RunningOperation(ClusterView View, KeyOperation Operation, Deadline Deadline, TracedCalls? Calls)
{
    /// <summary>
    /// Combines this operation's peer requests with those of the other operations in its batch, to send fewer messages; null if the
    /// operation is not part of a batch.
    /// </summary>
    internal RequestBundler? Bundler { get; init; }

    /// <summary>The size of the key's record, once it has turned out to be large; 0 while the record is assumed to be small.</summary>
    internal int RecordSizeBytes { get; init; }

    /// <summary>The coordinator's reservation for a large record or value; null if the operation has none.</summary>
    internal MemoryLease? Memory { get; init; }

    /// <summary>
    /// What to merge into the quorum read after the first one met a pending write; null in the first attempt. The second read ignores
    /// pending writes, and may ask other replicas than the one that had committed.
    /// </summary>
    internal DottedVersionVectorSet? FirstRead { get; init; }

    /// <summary>The replicas that have not responded to this operation's ping, although they are not suspected yet.</summary>
    internal ImmutableArray<string> SilentIds { get; init; } = [];

    internal Key Key => Operation.Key;

    /// <summary>The key's replicas and their fallbacks.</summary>
    internal PreferenceList PreferenceList => View.PreferenceListOf(Key);

    /// <summary>
    /// R for this operation, capped at the number of replicas. That number is below N in a cluster with fewer than N members.
    /// </summary>
    internal int ReadQuorum => Math.Min(
        View.Settings.Quorum.EffectiveQuorum(Operation.Quorum, View.Settings.Quorum.ReadQuorum), PreferenceList.ReplicaIds.Length);

    /// <summary>
    /// The write quorum (W) of this operation. Unlike the read quorum, it is not capped at the key's current number of replicas. While a
    /// small cluster grows, writes also go to the joining nodes, so more acknowledgements are available than that number.
    /// </summary>
    internal int WriteQuorum => View.Settings.Quorum.EffectiveQuorum(Operation.Quorum, View.Settings.Quorum.WriteQuorum);

    internal int ReplicaCount => PreferenceList.ReplicaIds.Length;

    /// <summary>Creates a result that reports the operation's quorum and its number of replicas.</summary>
    internal OperationResult CreateResult(OperationStatus status, string coordinatorId, OperationEffect effect) =>
        new(status, coordinatorId, effect)
        {
            RequiredResponses = Operation is ReadKey ? ReadQuorum : WriteQuorum,
            ReplicaCount = ReplicaCount,
        };
}
