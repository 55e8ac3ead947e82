using System.Collections.Immutable;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Messages;

/// <summary>One page of a listing of the cluster's keys.</summary>
/// <param name="Keys">The keys, in the order of the range.</param>
/// <param name="ContinueAfter">
/// The key after which the next page starts; null on the last page. A short or empty page can have one too, if the scan stopped early
/// because of many deleted keys or the deadline.
/// </param>
/// <param name="MissingPartitions">The partitions for which no replica responded. Their keys are missing from the page.</param>
public sealed record KeyPage(ImmutableArray<ListedKey> Keys, Key? ContinueAfter, ImmutableArray<int> MissingPartitions)
{
    /// <summary>
    /// The partitions for which fewer than R replicas responded, including <see cref="MissingPartitions"/>. Their keys may be missing, and
    /// deleted keys may be listed.
    /// </summary>
    public ImmutableArray<int> PartitionsBelowReadQuorum { get; init; } = [];

    /// <summary>
    /// Whether some of the keys may have expired, which the node cannot determine without the cluster time. Their partitions are among
    /// the <see cref="PartitionsBelowReadQuorum"/>.
    /// </summary>
    public bool IsClusterTimeUnknown { get; init; }

    /// <summary>Whether a replica, or this node's filter, had no time for the page.</summary>
    public bool IsOverloaded { get; init; }

    /// <summary>The replicas that did not list one of their partitions. Only <see cref="ScanEffort.AllReplicas"/> reports any.</summary>
    public ImmutableArray<string> UnreadReplicaIds { get; init; } = [];

    /// <summary>Whether an index has served the filter on every replica that responded.</summary>
    public bool IsIndexed { get; init; }
}

/// <summary>A key that has a value, as reported by one replica.</summary>
/// <param name="SiblingCount">How many values it has, 1 or more.</param>
/// <param name="SizeBytes">The total size of its values, in bytes.</param>
/// <param name="ChangedAtMs">When the replica last changed it, in milliseconds since 1970 by its own clock.</param>
public readonly record struct ListedKey(Key Key, int SiblingCount, long SizeBytes, long ChangedAtMs)
{
    /// <summary>When the last value expires, in milliseconds since 1970; 0 if any value never expires.</summary>
    public long ExpiresAtMs { get; init; }

    /// <summary>Summarizes a record for a listing.</summary>
    public static ListedKey Of(Key key, DottedVersionVectorSet versions, long changedAtMs) =>
        new(key, versions.Siblings.Length, versions.ValuesSizeBytes, changedAtMs) { ExpiresAtMs = versions.ExpiresAtMs };
}
