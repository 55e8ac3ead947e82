using DaprDynamo.Client.Keys;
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
    /// <param name="keys">The keys, in UTF-8 byte order.</param>
    /// <param name="previousRows">The previous rows. Rows of unchanged keys are reused.</param>
    public static IReadOnlyList<KeyRow> BuildFlatRows(IReadOnlyList<ListedKeyResponse> keys, IReadOnlyList<KeyRow> previousRows)
    {
        ArgumentNullException.ThrowIfNull(keys);
        ArgumentNullException.ThrowIfNull(previousRows);
        var rows = new KeyRow[keys.Count];
        var previousIndex = 0;
        for (var position = 0; position < rows.Length; position++)
        {
            var key = keys[position];
            while (previousIndex < previousRows.Count && !ReferenceEquals(previousRows[previousIndex].Key, key)
                && KeyOrder.Instance.Compare(previousRows[previousIndex].Path, key.Key) < 0)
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

    /// <summary>Creates the visible rows of a tree: the top level and the contents of expanded folders.</summary>
    /// <param name="keys">The keys and unlisted folders in UTF-8 byte order, so that each folder's entries are contiguous.</param>
    /// <param name="delimiter">The separator that ends a folder's name.</param>
    /// <param name="open">The paths of the expanded folders.</param>
    public static IReadOnlyList<KeyRow> BuildTreeRows(IReadOnlyList<ListedKeyResponse> keys, string delimiter, IReadOnlySet<string> open)
    {
        ArgumentNullException.ThrowIfNull(keys);
        ArgumentException.ThrowIfNullOrEmpty(delimiter);
        ArgumentNullException.ThrowIfNull(open);
        var rows = new List<KeyRow>();
        // The expanded folders that contain the current key, innermost on top.
        var openFolders = new Stack<string>();
        for (var index = 0; index < keys.Count;)
        {
            var key = keys[index];
            while (openFolders.TryPeek(out var folder) && !key.Key.StartsWith(folder, StringComparison.Ordinal))
            {
                openFolders.Pop();
            }

            var prefixLength = openFolders.TryPeek(out var inner) ? inner.Length : 0;
            if (key.IsFolder() && key.Key == inner)
            {
                index++;
                continue;
            }

            var end = key.Key.IndexOf(delimiter, prefixLength, StringComparison.Ordinal);
            if (end < 0 && !key.IsFolder())
            {
                rows.Add(Of(key, prefixLength == key.Key.Length ? delimiter : key.Key[prefixLength..], openFolders.Count));
                index++;
                continue;
            }

            var path = end < 0 ? key.Key : key.Key[..(end + delimiter.Length)];
            var inside = keys.Skip(index).TakeWhile(other => other.Key.StartsWith(path, StringComparison.Ordinal)).ToList();
            var isOpen = open.Contains(path);
            var keyCount = inside.Count(other => !other.IsFolder());
            rows.Add(new(path, path[prefixLength..], openFolders.Count, null, keyCount, inside.Count(other => other.Siblings > 1), isOpen)
            {
                HasUnlistedKeys = keyCount < inside.Count,
            });
            if (isOpen)
            {
                openFolders.Push(path);
            }
            else
            {
                index += inside.Count;
            }
        }

        return rows;
    }

    /// <summary>Returns the paths of the folders that contain a key, outermost first.</summary>
    public static IEnumerable<string> FoldersOf(string key, string delimiter)
    {
        ArgumentNullException.ThrowIfNull(key);
        var end = key.IndexOf(delimiter, StringComparison.Ordinal);
        while (end >= 0)
        {
            yield return key[..(end + delimiter.Length)];
            end = key.IndexOf(delimiter, end + delimiter.Length, StringComparison.Ordinal);
        }
    }

    private static KeyRow Of(ListedKeyResponse key, string name, int depth) =>
        new(key.Key, name, depth, key, 1, key.Siblings > 1 ? 1 : 0, IsExpanded: false);
}
