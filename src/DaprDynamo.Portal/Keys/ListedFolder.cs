using DaprDynamo.Contracts.Admin;

namespace DaprDynamo.Portal.Keys;

/// <summary>
/// Represents a folder as a listed key without values, which no node ever returns. Keys and folders thus share one sorted list.
/// </summary>
internal static class ListedFolder
{
    /// <summary>Creates the entry that stands for a folder's keys.</summary>
    internal static ListedKeyResponse Of(string prefix) => new(prefix, Siblings: 0, SizeBytes: 0, ChangedAt: default);

    internal static bool IsFolder(this ListedKeyResponse entry) => entry.Siblings == 0;
}
