using System.Runtime.CompilerServices;
using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.DaprState.Reading;

namespace DaprDynamo.TestKit.Workflows;

/// <summary>Keys in memory, which counts what is read. Thread-safe.</summary>
public sealed class FakeStateSource : IStateSource
{
    private readonly Lock _lock = new();
    private readonly SortedSet<string> _keys = new(WorkflowScanner.Order);
    private readonly Dictionary<string, Versioned<RawJson>> _values = new(StringComparer.Ordinal);
    private long _version;

    /// <summary>The number of keys that were read.</summary>
    public int ReadCount { get; private set; }

    /// <summary>The number of keys and folders that were listed.</summary>
    public int ListedCount { get; private set; }

    /// <summary>Runs before each single key is read, so that a test can let a transaction straddle a batch.</summary>
    public Action? BeforeKey { get; set; }

    /// <summary>Is awaited before each batch, so that a test can hold or fail it.</summary>
    public Func<Task> BeforeBatch { get; set; } = static () => Task.CompletedTask;

    /// <summary>Writes values, and deletes the keys whose value is null.</summary>
    public void Apply(IEnumerable<KeyValuePair<string, RawJson?>> changes)
    {
        ArgumentNullException.ThrowIfNull(changes);
        lock (_lock)
        {
            foreach (var (key, value) in changes)
            {
                _version++;
                _keys.Remove(key);
                _values.Remove(key);
                if (value is { } json)
                {
                    _keys.Add(key);
                    _values[key] = new([json], Clock: null, Coordinator: null) { ETag = $"{_version}" };
                }
            }
        }
    }

    public void Set(string key, RawJson? value) => Apply([new(key, value)]);

    public async IAsyncEnumerable<FolderEntry> ListAsync(
        string prefix, string delimiter, string after, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await Task.Yield();
        for (var entry = FindNext(prefix, delimiter, after); entry is not null; entry = FindNext(prefix, delimiter, entry.Name))
        {
            cancellationToken.ThrowIfCancellationRequested();
            yield return entry;
        }
    }

    public async Task<IReadOnlyList<T>> ReadAsync<T>(
        IReadOnlyList<string> keys, Func<string, Versioned<RawJson>, T> convert, CancellationToken cancellationToken)
    {
        await BeforeBatch().WaitAsync(cancellationToken);

        // A batch has no order, and the reverse is the one that a reader is least likely to expect.
        return [.. keys.Reverse().Select(key => convert(key, Read(key))).ToList().AsEnumerable().Reverse()];
    }

    private static FolderEntry EntryOf(string key, string prefix, string delimiter) =>
        key.IndexOf(delimiter, prefix.Length, StringComparison.Ordinal) is >= 0 and var index
            ? new(key[..(index + delimiter.Length)], IsFolder: true)
            : new(key, IsFolder: false);

    private Versioned<RawJson> Read(string key)
    {
        BeforeKey?.Invoke();
        lock (_lock)
        {
            ReadCount++;
            return _values.GetValueOrDefault(key) ?? new([], Clock: null, Coordinator: null);
        }
    }

    private FolderEntry? FindNext(string prefix, string delimiter, string after)
    {
        const string Greatest = "\U0010FFFF";
        var isFolder = after.StartsWith(prefix, StringComparison.Ordinal)
            && EntryOf(after, prefix, delimiter) == new FolderEntry(after, true);
        var start = after.Length == 0 ? prefix : after + (isFolder ? Greatest : "\0");
        lock (_lock)
        {
            var key = _keys.GetViewBetween(start, Greatest + Greatest).Min;
            ListedCount++;
            return key?.StartsWith(prefix, StringComparison.Ordinal) is true ? EntryOf(key, prefix, delimiter) : null;
        }
    }
}
