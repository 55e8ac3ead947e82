namespace DaprDynamo.Cluster.Messages;

/// <summary>The consistency that a client requests for a listing. The default value selects the cluster's quorums.</summary>
/// <param name="Quorum">
/// How many replicas must list each partition, and respond for each key that is read or deleted; null for the cluster's default.
/// </param>
/// <param name="IsStrong">Whether at least a majority must list each partition, and reads of the listed keys are linearizable.</param>
public readonly record struct ListConsistency(int? Quorum, bool IsStrong)
{
    /// <summary>The <see cref="KeyOperation.NotAfterMs"/> of the deletes, if the keys are listed to be deleted.</summary>
    public long NotAfterMs { get; init; }
}
