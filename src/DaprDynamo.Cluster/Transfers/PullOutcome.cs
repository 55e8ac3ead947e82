namespace DaprDynamo.Cluster.Transfers;

/// <summary>How a pull from one member ended, and how much data it transferred.</summary>
/// <param name="Result">How the pull ended.</param>
/// <param name="SizeBytes">The size of the records in the pages that were merged completely.</param>
internal readonly record struct PullOutcome(PullResult Result, long SizeBytes);

/// <summary>The result of pulling a partition from one member.</summary>
internal enum PullResult
{
    /// <summary>The member's copy is complete, and all of it was merged.</summary>
    Complete,

    /// <summary>
    /// The member's data was merged, but may lack writes: the member skipped corrupt records, or has itself copied the partition from too
    /// few previous owners.
    /// </summary>
    Incomplete,

    /// <summary>The member lost the partition with its disk, and has not copied it back from the other replicas yet.</summary>
    NotRefilled,

    /// <summary>The pull was interrupted and must be retried.</summary>
    Failed,
}
