namespace DaprDynamo.Backup.Usage;

/// <summary>
/// Adds up sizes by folder. Keys arrive in order, so only the folders of the latest key are still open. Every other folder has its final
/// size, and is dropped unless it is among the largest of its level. The results are therefore exact in bounded memory. It does no I/O.
/// </summary>
internal sealed class UsageCounter(UsageOptions options)
{
    private readonly int _rootLength = options.Delimiters.InnermostFolderOf(options.Prefix).Length;
    private readonly LargestItems<KeyUsage> _keys = new(options.MaxKeys);
    private readonly LargestItems<FolderUsage>[] _closedByLevel =
        [.. Enumerable.Range(0, options.Depth).Select(_ => new LargestItems<FolderUsage>(options.MaxFoldersPerLevel))];

    // Outermost first, each with the totals from before its first key.
    private readonly List<(string Path, long KeyCountBefore, long SizeBytesBefore)> _open = [];
    private long _sizeBytes;

    internal long KeyCount { get; private set; }

    /// <summary>Counts a key that has the prefix, and sorts after all earlier ones.</summary>
    internal void Add(string key, long sizeBytes)
    {
        while (_open.Count > 0 && !key.StartsWith(_open[^1].Path, StringComparison.Ordinal))
        {
            CloseInnermostFolder();
        }

        while (_open.Count < options.Depth
            && options.Delimiters.FindFolderEnd(key, _open.Count > 0 ? _open[^1].Path.Length : _rootLength) is { } end)
        {
            _open.Add((key[..end], KeyCount, _sizeBytes));
        }

        KeyCount++;
        _sizeBytes += sizeBytes;
        _keys.Add(new(key, sizeBytes), sizeBytes);
    }

    /// <summary>Closes the last key's folders, because no more keys follow.</summary>
    internal void Complete()
    {
        while (_open.Count > 0)
        {
            CloseInnermostFolder();
        }
    }

    /// <summary>Returns the results so far, which include the folders that are still open.</summary>
    internal UsageReport CreateReport()
    {
        var open = Enumerable.Range(0, _open.Count).Select(level => UsageOfOpenFolder(level, isComplete: false));
        var folders = _closedByLevel.SelectMany(static level => level.LargestFirst).Concat(open)
            .OrderByDescending(static folder => folder.SizeBytes)
            .ThenBy(static folder => folder.Depth);
        return new(KeyCount, _sizeBytes, [.. folders], _closedByLevel.Sum(static level => level.OmittedCount), [.. _keys.LargestFirst]);
    }

    private void CloseInnermostFolder()
    {
        var level = _open.Count - 1;
        var folder = UsageOfOpenFolder(level, isComplete: true);
        _closedByLevel[level].Add(folder, folder.SizeBytes);
        _open.RemoveAt(level);
    }

    private FolderUsage UsageOfOpenFolder(int level, bool isComplete)
    {
        var (path, keyCountBefore, sizeBytesBefore) = _open[level];
        return new(path, level + 1, KeyCount - keyCountBefore, _sizeBytes - sizeBytesBefore, isComplete);
    }
}
