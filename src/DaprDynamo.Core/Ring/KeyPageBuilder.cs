namespace DaprDynamo.Core.Ring;

/// <summary>
/// Builds one page of a listing from ordered batches of keys. With a delimiter, it groups keys into folders as S3 does, and seeks past each
/// folder that it has found, so that the cost follows the number of entries and not the number of keys in the folders. Replicas only ever
/// see ordinary range scans, which every release serves. Folders need ascending batches. It does no I/O.
/// </summary>
/// <typeparam name="T">The type of a listed key.</typeparam>
public sealed class KeyPageBuilder<T>
{
    // Reading this many keys costs about as much as one more scan, so smaller folders are read through instead of skipped.
    private const int KeysReadPerEntry = 32;

    private const int MaxCharacterSizeBytes = 4;

    private readonly List<T> _keys = [];
    private readonly List<Key> _folders = [];
    private readonly Func<Key, Key?>? _folderOf;
    private readonly Key? _after;
    private readonly int _limit;
    private readonly Func<T, Key> _keyOf;

    // The last folder that this page or the previous one has listed.
    private Key? _lastFolder;

    /// <summary>Starts a page.</summary>
    /// <param name="prefix">The prefix of the keys; null for all keys.</param>
    /// <param name="delimiters">The texts that end a folder's name; none to list every key.</param>
    /// <param name="after">The previous page's <see cref="Next"/>; null for the first page. A folder's name skips that folder.</param>
    /// <param name="limit">The maximum number of keys and folders together.</param>
    /// <param name="keyOf">Returns a listed key's name.</param>
    public KeyPageBuilder(Key? prefix, IReadOnlyList<Key> delimiters, Key? after, int limit, Func<T, Key> keyOf)
        : this(delimiters is [] ? null : key => FindFolder(key, prefix, delimiters), after, limit, keyOf)
    {
    }

    /// <summary>Starts a page whose folders follow the caller's rule.</summary>
    /// <param name="folderOf">
    /// Returns a key's folder, if any, and the same one for all keys that start with that folder's name; null to list every key.
    /// </param>
    public KeyPageBuilder(Func<Key, Key?>? folderOf, Key? after, int limit, Func<T, Key> keyOf)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(limit, 1);
        (_folderOf, _after, _limit, _keyOf) = (folderOf, after, limit, keyOf);
        BatchSize = limit;
        Next = after;
        if (after is not null)
        {
            _lastFolder = FolderOf(after) == after ? after : null;
            MoveTo(after);
        }
    }

    /// <summary>The keys that are in no folder, in order.</summary>
    public IReadOnlyList<T> Keys => _keys;

    /// <summary>The folders in order. Each is a key's start, up to and including the first delimiter after the prefix.</summary>
    public IReadOnlyList<Key> Folders => _folders;

    /// <summary>The number of keys and folders.</summary>
    public int Count => _keys.Count + _folders.Count;

    /// <summary>The position after which the next batch must start; null for the start of the range.</summary>
    public Key? ScanAfter { get; private set; }

    /// <summary>How many keys the next batch should have at most.</summary>
    public int BatchSize { get; private set; }

    /// <summary>Whether the page is full, or has reached the end of the range.</summary>
    public bool IsFinished { get; private set; }

    /// <summary>Whether the page may end before it is finished. If false, the next page would start at the same position again.</summary>
    public bool HasAdvanced => Next != _after;

    /// <summary>The position after which the next page starts, once this page has advanced or is finished; null on the last page.</summary>
    public Key? Next { get; private set; }

    /// <summary>Adds the keys that follow <see cref="ScanAfter"/>.</summary>
    /// <param name="batch">The keys that have a value, in order.</param>
    /// <param name="scannedUpTo">The position up to which the batch is complete; null if it reaches the end of the range.</param>
    public void Add(IEnumerable<T> batch, Key? scannedUpTo)
    {
        var countBefore = Count;
        foreach (var listed in batch.Where(listed => !IsInLastFolder(_keyOf(listed))))
        {
            if (Count == _limit)
            {
                IsFinished = true;
                return;
            }

            AddEntry(listed);
        }

        if (scannedUpTo is null)
        {
            Next = null;
            IsFinished = true;
            return;
        }

        MoveTo(scannedUpTo);
        IsFinished = Count == _limit;
        BatchSize = _folderOf is null ? _limit - Count : Math.Max(1, Count - countBefore) * KeysReadPerEntry;
    }

    private void AddEntry(T listed)
    {
        var key = _keyOf(listed);
        var folder = FolderOf(key);
        Next = folder ?? key;
        if (folder is null)
        {
            _keys.Add(listed);
            return;
        }

        _folders.Add(folder);
        _lastFolder = folder;
    }

    private void MoveTo(Key position)
    {
        if (IsInLastFolder(position))
        {
            // Prefer a short position, because it may travel in a URL. It is passed only by keys that continue with U+10FFFF.
            var nearEnd = _lastFolder!.GreatestExtension(_lastFolder.Utf8.Length + MaxCharacterSizeBytes);
            ScanAfter = position < nearEnd ? nearEnd : _lastFolder.GreatestExtension(Key.MaxSizeBytes);
            return;
        }

        // A scan can stop at a deleted key that is named like a folder. The next page would skip that folder, although it was not listed.
        ScanAfter = position;
        Next = FolderOf(position) == position ? Next : position;
    }

    private bool IsInLastFolder(Key key) => _lastFolder is not null && key.StartsWith(_lastFolder);

    /// <returns>Null if the key is in no folder below the prefix.</returns>
    private Key? FolderOf(Key key) => _folderOf?.Invoke(key);

    private static Key? FindFolder(Key key, Key? listedPrefix, IReadOnlyList<Key> delimiters)
    {
        var prefix = listedPrefix is null ? default : listedPrefix.Utf8.Span;
        if (!key.Utf8.Span.StartsWith(prefix))
        {
            return null;
        }

        var shortest = int.MaxValue;
        foreach (var delimiter in delimiters)
        {
            var index = key.Utf8.Span[prefix.Length..].IndexOf(delimiter.Utf8.Span);
            shortest = index < 0 ? shortest : Math.Min(shortest, prefix.Length + index + delimiter.Utf8.Length);
        }

        return shortest == int.MaxValue ? null : Key.FromUtf8(key.Utf8.Span[..shortest]);
    }
}
