using DaprDynamo.Backup.Entries;

namespace DaprDynamo.Backup.Chains;

/// <summary>The keys that have changed between a chain's last saved moment and a later one.</summary>
/// <param name="Moment">The later moment, in cluster time.</param>
/// <param name="Position">The position of that moment in the change logs.</param>
/// <param name="Changes">The keys, in order. They can be read until the save has ended.</param>
internal sealed record Increment(DateTimeOffset Moment, string Position, IEnumerable<Entry> Changes);

/// <summary>Stores the increments of one chain: a full backup and its later changes. Its methods are never called concurrently.</summary>
internal interface IChainWriter
{
    /// <summary>Whether the full backup is stored, so that increments can refer to it.</summary>
    bool IsReady { get; }

    /// <summary>Appends an increment to the last file that was saved successfully.</summary>
    /// <returns>Why it failed, in sentences; null if it has succeeded. After a failure, the same increment is appended again.</returns>
    Task<string?> TryAppendAsync(Increment increment, CancellationToken cancellationToken);

    /// <summary>Reports that the chain holds the state that the cluster had a given time ago.</summary>
    Task ReportSavedAsync(TimeSpan age, CancellationToken cancellationToken);
}
