using DaprDynamo.Backup.Entries;
using DaprDynamo.Client.Keys;
using DaprDynamo.Disk;

namespace DaprDynamo.Backup.Consistency;

/// <summary>
/// Holds a scan and its later changes in temporary files, and merges them in the order of the keys' bytes. Changes arrive in any order, so
/// they are sorted in a buffer, and written in runs. Its memory depends neither on the number of keys nor on that of changes.
/// </summary>
/// <param name="createFile">Creates an empty temporary file, or throws an <see cref="IOException"/>.</param>
/// <param name="maxBufferSizeBytes">The memory for changes that are not in a file yet.</param>
internal sealed class EntrySpool(Func<Stream> createFile, long maxBufferSizeBytes = 8 * 1024 * 1024) : IDisposable
{
    /// <summary>Each run needs a file handle, and buffers while it is read.</summary>
    private const int MaxChangeRuns = 16;

    private const int EntryOverheadBytes = 256;

    private readonly EntryRun _scan = new(createFile());
    private readonly List<EntryRun> _changeRuns = [];
    private readonly SortedDictionary<string, Entry> _buffer = new(KeyOrder.Instance);
    private long _bufferSizeBytes;

    /// <summary>Whether changes are added from the newest to the oldest, so that the first of each key counts.</summary>
    internal bool IsNewestFirst { get; init; }

    /// <summary>The size of the files.</summary>
    internal long SizeBytes => _scan.SizeBytes + _changeRuns.Sum(static run => run.SizeBytes);

    internal bool HasChanges => _buffer.Count > 0 || _changeRuns.Count > 0;

    /// <summary>Returns whether a file could not be written.</summary>
    internal static bool IsFileFailure(Exception failure) => failure is IOException || DiskErrors.IsFileTooLarge(failure);

    /// <param name="entries">The next entries of the scan, in order.</param>
    internal void AddScanned(IEnumerable<Entry> entries) => _scan.Append(entries);

    internal void CompleteScan() => _scan.Complete();

    /// <param name="entry">Replaces the key's scanned entry and its earlier changes. It has no values if the key was deleted.</param>
    internal void AddChange(Entry entry)
    {
        if (IsNewestFirst && _buffer.ContainsKey(entry.Key))
        {
            return;
        }

        _bufferSizeBytes += SizeOf(entry) - (_buffer.GetValueOrDefault(entry.Key) is { } earlier ? SizeOf(earlier) : 0);
        _buffer[entry.Key] = entry;
        if (_bufferSizeBytes > maxBufferSizeBytes)
        {
            WriteBuffer();
        }
    }

    /// <summary>Reads the scan without any change.</summary>
    internal IEnumerable<Entry> ReadScan() => _scan.Read();

    /// <summary>Reads the last change of each key.</summary>
    internal IEnumerable<Entry> ReadChanges() => _changeRuns.Select(static run => run.Read()).Append(_buffer.Values)
        .Aggregate((first, second) => IsNewestFirst ? Overlay(second, first) : Overlay(first, second));

    /// <summary>Reads the scan with all changes, and without the values that have expired by a moment.</summary>
    internal IEnumerable<Entry> ReadStateAt(DateTimeOffset moment) =>
        from entry in Overlay(_scan.Read(), ReadChanges())
        let live = entry.ValuesAt(moment)
        where live.Count > 0
        select entry with { Values = live };

    public void Dispose()
    {
        _scan.Dispose();
        _changeRuns.ForEach(static run => run.Dispose());
    }

    private static long SizeOf(Entry entry) =>
        EntryOverheadBytes + (sizeof(char) * entry.Key.Length) + entry.Values.Sum(static value => (long)value.Json.Utf8.Length);

    /// <summary>Merges two sorted sequences. For a key that both have, it returns the newer entry.</summary>
    private static IEnumerable<Entry> Overlay(IEnumerable<Entry> older, IEnumerable<Entry> newer)
    {
        using var olderEntries = older.GetEnumerator();
        var hasOlder = olderEntries.MoveNext();
        foreach (var entry in newer)
        {
            for (; hasOlder && KeyOrder.Instance.Compare(olderEntries.Current.Key, entry.Key) <= 0; hasOlder = olderEntries.MoveNext())
            {
                if (olderEntries.Current.Key != entry.Key)
                {
                    yield return olderEntries.Current;
                }
            }

            yield return entry;
        }

        for (; hasOlder; hasOlder = olderEntries.MoveNext())
        {
            yield return olderEntries.Current;
        }
    }

    private void WriteBuffer()
    {
        var replaced = _changeRuns.Count == MaxChangeRuns ? _changeRuns.ToList() : [];
        var entries = replaced.Count > 0 ? ReadChanges() : _buffer.Values;
        _changeRuns.Add(new(createFile()));
        _changeRuns[^1].Append(entries);
        _changeRuns[^1].Complete();
        replaced.ForEach(static run => run.Dispose());
        _changeRuns.RemoveRange(0, replaced.Count);
        _buffer.Clear();
        _bufferSizeBytes = 0;
    }
}
