using System.Collections.Immutable;

namespace DaprDynamo.Core.Quorum;

/// <summary>
/// A replica set of a ring change that does not serve reads, and how many of its members a read with strict quorums needs nevertheless. The
/// reader may have missed the end of the change, after which writes reach only that set.
/// </summary>
/// <param name="ReplicaIds">The key's old or new replicas.</param>
/// <param name="RequiredResponses">The number of them that intersects every write quorum that the read must see.</param>
public readonly record struct ReplicaQuorum(ImmutableArray<string> ReplicaIds, int RequiredResponses)
{
    /// <summary>Creates the quorum. A set with fewer than N members needs fewer responses, because a write reaches more of it.</summary>
    /// <param name="readQuorum">The read's R.</param>
    /// <param name="replicas">The replication factor, N.</param>
    public static ReplicaQuorum ForRead(ImmutableArray<string> replicaIds, int readQuorum, int replicas) =>
        new(replicaIds, Math.Max(1, readQuorum - (replicas - replicaIds.Length)));
}
