using DaprDynamo.Backup.Usage;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Portal.Keys;

namespace DaprDynamo.Portal.Components.Pages.Keys;

/// <summary>A row of the key list: a key, or a folder of keys with a common prefix.</summary>
/// <param name="Path">The full key, or the folder's prefix.</param>
/// <param name="Name">The display name: the path relative to the parent folder.</param>
/// <param name="Depth">The nesting level; 0 at the top.</param>
/// <param name="Key">The key; null for a folder.</param>
/// <param name="Keys">The number of listed keys in the folder; 1 for a key.</param>
/// <param name="Conflicts">The number of those keys that have siblings.</param>
/// <param name="IsExpanded">Whether the row is an expanded folder.</param>
public sealed record KeyRow(string Path, string Name, int Depth, ListedKeyResponse? Key, int Keys, int Conflicts, bool IsExpanded)
{
    /// <summary>Whether the folder has more keys than <see cref="Keys"/>, because it or a subfolder is not fully listed.</summary>
    public bool HasUnlistedKeys { get; init; }

    /// <summary>Creates the rows of a flat list.</summary>
    /// <param name="keys">The keys, in order.</param>
    /// <param name="previousRows">The previous rows. Rows of unchanged keys are reused.</param>
    /// <param name="isReversed">Whether the order is descending.</param>
    public static IReadOnlyList<KeyRow> BuildFlatRows(
        IReadOnlyList<ListedKeyResponse> keys, IReadOnlyList<KeyRow> previousRows, bool isReversed = false)
    {
        var order = ListingOrder.Of(isReversed);
        var rows = new KeyRow[keys.Count];
        var previousIndex = 0;
        for (var position = 0; position < rows.Length; position++)
        {
            var key = keys[position];
            while (previousIndex < previousRows.Count && !ReferenceEquals(previousRows[previousIndex].Key, key)
                && order.Compare(previousRows[previousIndex].Path, key.Key) < 0)
            {
                previousIndex++;
            }

            if (previousIndex < previousRows.Count && ReferenceEquals(previousRows[previousIndex].Key, key))
            {
                rows[position] = previousRows[previousIndex];
                previousIndex++;
            }
            else
            {
                rows[position] = Of(key, key.Key, 0);
            }
        }

        return rows;
    }

    /// <summary>Creates the visible rows of a tree: the top level and the expanded folders, each with its subfolders first.</summary>
    /// <param name="entries">The keys and unlisted folders in UTF-8 byte order, so that each folder's entries are contiguous.</param>
    /// <param name="prefix">The prefix of all entries. The top level is the innermost folder that contains it.</param>
    /// <param name="open">The paths of the expanded folders.</param>
    public static IReadOnlyList<KeyRow> BuildTreeRows(
        IReadOnlyList<ListedKeyResponse> entries, string prefix, FolderDelimiters delimiters, IReadOnlySet<string> open)
    {
        List<KeyRow> rows = [];
        AddLevel(entries, delimiters.InnermostFolderOf(prefix), depth: 0);
        return rows;

        // The recursion ends, because each folder's path is longer than that of its parent.
        void AddLevel(IReadOnlyList<ListedKeyResponse> level, string parent, int depth)
        {
            List<KeyRow> keyRows = [];
            for (var index = level is [var own, ..] && own.IsFolder() && own.Key == parent ? 1 : 0; index < level.Count;)
            {
                var entry = level[index];
                var end = delimiters.FindFolderEnd(entry.Key, parent.Length);
                if (end is null && !entry.IsFolder())
                {
                    // A key that is named like its folder is shown as the delimiter.
                    var name = entry.Key == parent
                        ? delimiters.All.First(delimiter => parent.EndsWith(delimiter, StringComparison.Ordinal))
                        : entry.Key[parent.Length..];
                    keyRows.Add(Of(entry, name, depth));
                    index++;
                    continue;
                }

                var path = entry.Key[..(end ?? entry.Key.Length)];
                var inside = level.Skip(index).TakeWhile(other => other.Key.StartsWith(path, StringComparison.Ordinal)).ToList();
                var keyCount = inside.Count(other => !other.IsFolder());
                var isOpen = open.Contains(path);
                rows.Add(new(path, path[parent.Length..], depth, null, keyCount, inside.Count(other => other.Siblings > 1), isOpen)
                {
                    HasUnlistedKeys = keyCount < inside.Count,
                });
                if (isOpen)
                {
                    AddLevel(inside, path, depth + 1);
                }

                index += inside.Count;
            }

            rows.AddRange(keyRows);
        }
    }

    private static KeyRow Of(ListedKeyResponse key, string name, int depth) =>
        new(key.Key, name, depth, key, 1, key.Siblings > 1 ? 1 : 0, IsExpanded: false);
}
