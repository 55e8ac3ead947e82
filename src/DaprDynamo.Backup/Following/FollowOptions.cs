using DaprDynamo.Backup.Transfer;

namespace DaprDynamo.Backup.Following;

/// <summary>The options of a continuous backup.</summary>
/// <param name="Source">The keys, how they are read for a scheduled full backup, the clock, and the time for the last increment.</param>
/// <param name="Interval">The time between two increments.</param>
/// <param name="FullEvery">The time between two scheduled full backups.</param>
internal sealed record FollowOptions(SourceOptions Source, TimeSpan Interval, TimeSpan FullEvery)
{
    /// <summary>The number of chains to keep; null to delete nothing.</summary>
    internal int? Keep { get; init; }

    /// <summary>The folder of the backups, which then also holds a full backup's temporary files; null for S3.</summary>
    internal string? OutputFolder { get; init; }

    /// <summary>Whether a scheduled full backup may be saved without a moment.</summary>
    internal bool AcceptsInconsistency { get; init; }

    internal TimeProvider Time => Source.Time;
}
