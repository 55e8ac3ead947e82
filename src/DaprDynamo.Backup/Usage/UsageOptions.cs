using DaprDynamo.Backup.Transfer;

namespace DaprDynamo.Backup.Usage;

/// <summary>The options of a <see cref="UsageScan"/>. Its memory depends only on their limits, and not on the number of keys.</summary>
public sealed record UsageOptions : TransferOptions
{
    /// <summary>The prefix of the keys; empty for all keys.</summary>
    public string Prefix { get; init; } = "";

    /// <summary>The disjoint parts of <see cref="Prefix"/> that the token may read, in key order; empty to list the whole prefix.</summary>
    public IReadOnlyList<string> ReadablePrefixes { get; init; } = [];

    public FolderDelimiters Delimiters { get; init; } = FolderDelimiters.Default;

    /// <summary>The number of levels of folders to report, below the folder that contains the prefix.</summary>
    public required int Depth { get; init; }

    /// <summary>How many of each level's largest folders to report.</summary>
    public required int MaxFoldersPerLevel { get; init; }

    /// <summary>How many of the largest keys to report.</summary>
    public required int MaxKeys { get; init; }
}
