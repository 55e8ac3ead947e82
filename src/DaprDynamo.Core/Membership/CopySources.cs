using System.Collections.Immutable;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Core.Membership;

/// <summary>An existing replica of a partition, from which a member that is becoming a replica copies the partition's data.</summary>
/// <param name="NodeId">The ID of the source member.</param>
/// <param name="DiskGeneration">The source's <see cref="MemberRecord.DiskGeneration"/> when the copying started. If it has increased since,
/// the source has lost its disk and no longer has the data.</param>
/// <param name="IsTransferComplete">Whether all of the source's data for the partition has been copied.</param>
public readonly record struct CopySource(string NodeId, ulong DiskGeneration, bool IsTransferComplete);

/// <summary>
/// Tracks the existing replicas (sources) from which a member copies a partition. The member's copy is complete once a majority of the
/// partition's replicas have transferred all their data: any two majorities intersect, so the copy then contains every write that a
/// majority stored.
/// </summary>
/// <param name="RequiredTransferCount">The number of sources that must complete their transfer.</param>
/// <param name="Sources">The replicas of the partition, excluding the copying member.</param>
public sealed record CopySources(int RequiredTransferCount, ImmutableArray<CopySource> Sources)
{
    /// <summary>The state for a partition that is fully copied, and so needs no data from any other replica.</summary>
    public static readonly CopySources Complete = new(0, []);

    /// <summary>
    /// Whether the partition is fully copied: at least <see cref="RequiredTransferCount"/> of its existing replicas have transferred all
    /// their data.
    /// </summary>
    public bool HasEnoughCompletedTransfers => Sources.Count(source => source.IsTransferComplete) >= RequiredTransferCount;

    /// <summary>Creates the state for a member that starts to copy a partition: no existing replica has transferred its data yet.</summary>
    /// <param name="members">All member records.</param>
    /// <param name="ownerIds">The replicas of the partition. Includes the copying member if it is rebuilding its own lost copy.</param>
    /// <param name="selfId">The ID of the copying member.</param>
    public static CopySources Create(IReadOnlyDictionary<string, MemberRecord> members, ImmutableArray<string> ownerIds, string selfId)
    {
        var others = ownerIds.Remove(selfId)
            .Select(nodeId => new CopySource(nodeId, members[nodeId].DiskGeneration, IsTransferComplete: false))
            .ToImmutableArray();
        return new(Math.Min(Majority.Of(ownerIds.Length), others.Length), others);
    }

    /// <summary>Returns a new state in which the given members are marked as having transferred all their data for the partition.</summary>
    public CopySources WithCompletedTransfersFrom(params IEnumerable<string> nodeIds) => this with
    {
        Sources = [.. Sources.Select(source => nodeIds.Contains(source.NodeId) ? source with { IsTransferComplete = true } : source)],
    };

    /// <summary>
    /// Returns the IDs of the replicas that have not transferred the partition yet and still can: they have neither left the cluster nor
    /// lost their disk since the copying started.
    /// </summary>
    public IEnumerable<string> PendingSourceIds(IReadOnlyDictionary<string, MemberRecord> members) => Sources
        .Where(source => !source.IsTransferComplete)
        .Where(source => members.GetValueOrDefault(source.NodeId) is { IsInCluster: true } member
            && member.DiskGeneration == source.DiskGeneration)
        .Select(source => source.NodeId);
}
