namespace DaprDynamo.Backup.Usage;

/// <summary>The space used by the keys with a prefix. Sizes are those of the values in one replica, including siblings.</summary>
/// <param name="KeyCount">The number of keys that have been counted.</param>
/// <param name="SizeBytes">The size of those keys.</param>
/// <param name="Folders">The largest folders of each level, largest first. A folder includes its subfolders.</param>
/// <param name="OmittedFolderCount">The number of smaller folders on those levels. Their keys count in the totals.</param>
/// <param name="LargestKeys">The largest keys, largest first.</param>
public sealed record UsageReport(
    long KeyCount, long SizeBytes, IReadOnlyList<FolderUsage> Folders, long OmittedFolderCount, IReadOnlyList<KeyUsage> LargestKeys)
{
    /// <summary>Returns the totals of the keys outside some folders of one level, with which a table's shares add up.</summary>
    public (long KeyCount, long SizeBytes) TotalOutside(IReadOnlyCollection<FolderUsage> folders) =>
        (KeyCount - folders.Sum(static folder => folder.KeyCount), SizeBytes - folders.Sum(static folder => folder.SizeBytes));
}

/// <param name="Path">The prefix that the folder's keys share. It ends with a delimiter.</param>
/// <param name="Depth">The level; 1 for the outermost.</param>
/// <param name="IsComplete">False if the scan has not left the folder yet, so that it may hold more.</param>
public sealed record FolderUsage(string Path, int Depth, long KeyCount, long SizeBytes, bool IsComplete);

public readonly record struct KeyUsage(string Key, long SizeBytes);
