namespace DaprDynamo.Backup.Usage;

/// <summary>
/// The texts that end a folder's name in a key. A folder is named by its whole path, up to and including its delimiter, so its keys are
/// contiguous in a listing.
/// </summary>
public sealed record FolderDelimiters
{
    private readonly string _first;
    private readonly string? _second;

    private FolderDelimiters(string first, string? second) => (_first, _second) = (first, second);

    /// <summary>Dapr's <c>||</c>, and the slash.</summary>
    public static FolderDelimiters Default { get; } = new("||", "/");

    public IReadOnlyList<string> All => _second is null ? [_first] : [_first, _second];

    public static FolderDelimiters Only(string delimiter)
    {
        ArgumentException.ThrowIfNullOrEmpty(delimiter);
        return new(delimiter, second: null);
    }

    /// <summary>Finds the outermost folder of a key that ends after a position.</summary>
    /// <returns>The length of that folder's path; null if no delimiter follows.</returns>
    public int? FindFolderEnd(string key, int start)
    {
        ArgumentNullException.ThrowIfNull(key);
        var first = EndOf(_first);
        var second = _second is null ? null : EndOf(_second);
        return first is null || second < first ? second : first;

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
