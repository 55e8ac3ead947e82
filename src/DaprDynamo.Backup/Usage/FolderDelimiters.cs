using System.Text.RegularExpressions;

namespace DaprDynamo.Backup.Usage;

/// <summary>
/// The texts that end a folder's name in a key. A folder is named by its whole path, up to and including its delimiter, so its keys are
/// contiguous in a listing.
/// </summary>
public sealed partial record FolderDelimiters
{
    private readonly string _first;
    private readonly string? _second;
    private readonly bool _hasColons;

    private FolderDelimiters(string first, string? second, bool hasColons) => (_first, _second, _hasColons) = (first, second, hasColons);

    /// <summary>
    /// Dapr's <c>||</c> and the slash, and each colon before a key's first slash, time or web address. After a second <c>||</c>, a colon is
    /// part of the ID of an actor or a workflow.
    /// </summary>
    public static FolderDelimiters Default { get; } = new("||", "/", hasColons: true);

    /// <summary>Only <c>||</c> and the slash, which scripts expect of <c>du --json</c>.</summary>
    public static FolderDelimiters WithoutColons { get; } = new("||", "/", hasColons: false);

    public IEnumerable<string> All => new[] { _first, _second, _hasColons ? ":" : null }.OfType<string>();

    // It looks no further than the colon, because all keys that start with a folder's name must be in that folder.
    [GeneratedRegex(@"/|\|\|.*\|\||([0-9]T| )[0-9]{2}:|\bhttps?:")]
    private static partial Regex EndOfColonFolders { get; }

    public static FolderDelimiters Only(string delimiter)
    {
        ArgumentException.ThrowIfNullOrEmpty(delimiter);
        return new(delimiter, second: null, hasColons: false);
    }

    /// <summary>Finds the outermost folder of a key that ends after a position.</summary>
    /// <returns>The length of that folder's path; null if no delimiter follows.</returns>
    public int? FindFolderEnd(string key, int start)
    {
        var first = EndOf(_first);
        var second = _second is null ? null : EndOf(_second);
        var end = first is null || second < first ? second : first;
        var colon = _hasColons ? EndOf(":") : null;
        var isColonFirst = colon < (end ?? int.MaxValue);
        return isColonFirst && !EndOfColonFolders.IsMatch(key.AsSpan(0, colon.GetValueOrDefault())) ? colon : end;

        int? EndOf(string delimiter) =>
            key.IndexOf(delimiter, start, StringComparison.Ordinal) is >= 0 and var index ? index + delimiter.Length : null;
    }

    /// <summary>Returns the folders that contain a key, outermost first.</summary>
    public IEnumerable<string> FoldersOf(string key)
    {
        for (var end = FindFolderEnd(key, 0); end is { } length; end = FindFolderEnd(key, length))
        {
            yield return key[..length];
        }
    }

    /// <summary>Returns the innermost folder that contains all keys with a prefix; empty for the top level.</summary>
    public string InnermostFolderOf(string prefix) => FoldersOf(prefix).LastOrDefault("");
}
