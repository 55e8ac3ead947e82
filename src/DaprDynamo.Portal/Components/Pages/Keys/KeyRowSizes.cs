using DaprDynamo.Backup.Usage;
using DaprDynamo.Portal.Components.Shared;
using DaprDynamo.Portal.Keys;

namespace DaprDynamo.Portal.Components.Pages.Keys;

/// <summary>Formats the key counts and sizes of the rows of a <see cref="KeyList"/>.</summary>
/// <param name="usage">The measured sizes of the folders; null if the list shows none.</param>
/// <param name="isFiltered">Whether the folders stand only for the keys that match a filter.</param>
internal sealed class KeyRowSizes(MeasuredUsage? usage, bool isFiltered, FolderCounter counter)
{
    // A measurement omits the smallest and deepest folders, and those that were created later.
    internal bool IsUnmeasured(KeyRow row) => row.Key is null && usage?.State == ListingState.Complete && UsageOf(row) is null;

    internal string KeyCountOf(KeyRow row) => UsageOf(row) is { } folder ? OrMore(DisplayFormat.Count(folder.KeyCount), folder) : "";

    internal string SizeOf(KeyRow row) => row switch
    {
        { Key: { } key } => DisplayFormat.Size(key.SizeBytes),
        _ when usage is not null => UsageOf(row) is { } folder ? OrMore(DisplayFormat.Size(folder.SizeBytes), folder) : "",
        _ when isFiltered => $"{DisplayFormat.Count(row.Keys)} found",
        { HasUnlistedKeys: false } => DisplayFormat.Count(row.Keys, "key"),
        _ => counter.Find(row.Path) switch
        {
            null => "…",
            { IsExact: true } count => DisplayFormat.Count(count.Keys, "key"),

            // A listed folder has at least one key, even if its scan found only tombstones.
            { } count => $"{DisplayFormat.Count(Math.Max(count.Keys, Math.Max(row.Keys, 1)))}+ keys",
        },
    };

    private static string OrMore(string figure, FolderUsage folder) => folder.IsComplete ? figure : $"{figure}+";

    private FolderUsage? UsageOf(KeyRow row) => row.Key is null ? usage?.Find(row.Path) : null;
}
