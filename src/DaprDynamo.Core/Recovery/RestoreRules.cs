using System.Collections.Immutable;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Core.Recovery;

/// <summary>How a replica's data relates to the copy from which another node's data directory was restored.</summary>
public enum ReplicaEvidence
{
    /// <summary>The replica has not responded, or has yet to rule out a restore of its own.</summary>
    Unknown,

    /// <summary>The replica may have missed writes that the copy holds, so its data proves nothing.</summary>
    None,

    /// <summary>The replica has received the writes from before an earlier start of the node, and has not met the node since.</summary>
    HasReceivedPart,

    /// <summary>The replica has received every write that the copy holds.</summary>
    HasReceivedAll,
}

/// <summary>
/// Decides which values a restored node may erase. A value that another replica lacks was either deleted and its tombstone reaped, or never
/// reached that replica. The two look the same, and in the second case the restored node may hold the last copy.
/// </summary>
public static class RestoreRules
{
    /// <summary>Selects the replicas that, by all lacking a restored value, prove that it was deleted.</summary>
    /// <param name="otherReplicas">The evidence of the key's other replicas.</param>
    /// <returns>The replicas' IDs; empty if all values must be kept; null if the result depends on an unresponsive replica.</returns>
    public static ImmutableArray<string>? SelectReferenceReplicas(IReadOnlyDictionary<string, ReplicaEvidence> otherReplicas)
    {
        var evidence = otherReplicas.Values;
        if (evidence.Contains(ReplicaEvidence.Unknown) && !evidence.Contains(ReplicaEvidence.HasReceivedAll))
        {
            return null;
        }

        return [.. otherReplicas.Keys.Where(nodeId => otherReplicas[nodeId] > ReplicaEvidence.None).Order(StringComparer.Ordinal)];
    }

    /// <summary>
    /// Removes the values whose tombstones were reaped from a restored record. Their dots are removed from the context too, so that the
    /// result deletes nothing on other nodes.
    /// </summary>
    /// <param name="restored">The restored node's record.</param>
    /// <param name="reference">The merged records of the replicas from <see cref="SelectReferenceReplicas"/>.</param>
    /// <param name="mayBeNew">Whether a value may have been written since the restore, so that those replicas cannot know it.</param>
    /// <returns>The same instance if nothing is removed.</returns>
    public static DottedVersionVectorSet WithoutReapedValues(
        DottedVersionVectorSet restored, DottedVersionVectorSet reference, Func<Dot, bool> mayBeNew)
    {
        // Reaping removes a whole record, so a value that has survived since the copy shows that the key was not reaped.
        var hasSurvivor = reference.Siblings.Any(sibling => restored.Context.Contains(sibling.Dot) && !mayBeNew(sibling.Dot));
        var reaped = restored.Siblings.Select(static sibling => sibling.Dot)
            .Where(dot => !reference.Context.Contains(dot) && !mayBeNew(dot))
            .ToList();
        return hasSurvivor || reaped.Count == 0
            ? restored
            : DottedVersionVectorSet.FromParts(
                restored.Context.Without(reaped), restored.Siblings.RemoveAll(sibling => reaped.Contains(sibling.Dot)));
    }
}
