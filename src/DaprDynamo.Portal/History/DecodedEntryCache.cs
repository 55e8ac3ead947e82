namespace DaprDynamo.Portal.History;

/// <summary>Caches decoded entries, so that pages which show the same time range decode each entry only once. Thread-safe.</summary>
/// <param name="maxEncodedBytes">
/// The maximum total size of the cached entries' bodies. The cache is emptied when it is full. Decoded entries are about ten times larger.
/// </param>
internal sealed class DecodedEntryCache<T>(int maxEncodedBytes)
    where T : class
{
    private readonly Lock _lock = new();

    // The time is part of the key, because IDs start again at 1 when a corrupt database is replaced.
    private readonly Dictionary<(long Id, DateTimeOffset At), T?> _values = [];
    private int _encodedBytes;

    /// <summary>Returns the content of an entry; null if it is corrupt.</summary>
    internal T? Decode(StoredEntry entry)
    {
        lock (_lock)
        {
            if (_values.TryGetValue((entry.Id, entry.At), out var cached))
            {
                return cached;
            }

            if (_encodedBytes + entry.Body.Length > maxEncodedBytes)
            {
                _values.Clear();
                _encodedBytes = 0;
            }

            var value = HistoryJson.Decode<T>(entry.Body);
            _values[(entry.Id, entry.At)] = value;
            _encodedBytes += entry.Body.Length;
            return value;
        }
    }
}
