using System.Collections.Immutable;

namespace DaprDynamo.Core.Quorum;

/// <summary>
/// A replica set, and how many of its members a read needs. With strict quorums, a read of a moving key needs both the old and the new set,
/// because the reader may have missed the end of the ring change, after which writes reach only one of them.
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

    /// <summary>Returns what remains to be reached after some members have responded. It is reached at 0 or less.</summary>
    public ReplicaQuorum Without(ImmutableArray<string> respondedIds)
    {
        var remaining = RequiredResponses;
        foreach (var nodeId in respondedIds)
        {
            remaining -= ReplicaIds.Contains(nodeId) ? 1 : 0;
        }

        return this with { RequiredResponses = remaining };
    }
}
