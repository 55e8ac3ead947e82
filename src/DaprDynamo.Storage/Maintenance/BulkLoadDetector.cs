namespace DaprDynamo.Storage.Maintenance;

/// <summary>
/// Detects that partition transfers are filling the store, as in a join or a refill. The keys of each partition are spread over the whole
/// key index, so every flush of a transfer would rewrite all of it. Building the index afterwards writes each page once, but reads all
/// records, and slows listings until then. It therefore pays only for a load that at least doubles the store. Thread-safe.
/// </summary>
/// <param name="readLiveKeyCount">Returns the number of keys in the store.</param>
/// <param name="time">Measures the gaps between pages.</param>
internal sealed class BulkLoadDetector(Func<long> readLiveKeyCount, TimeProvider time)
{
    /// <summary>The number of new keys below which the index is too small to matter.</summary>
    public const int MinLoadedKeys = 10_000;

    /// <summary>The time without a page after which a load has ended. It exceeds the pauses of a throttled transfer.</summary>
    public static readonly TimeSpan MaxGap = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private TaskCompletionSource? _detected;
    private long? _lastPageAt;
    private long _keyCountAtStart;

    /// <summary>Whether a transfer has stored a page recently, whatever the size of its load.</summary>
    public bool IsLoading
    {
        get
        {
            lock (_lock)
            {
                return _lastPageAt is { } storedAt && time.GetElapsedTime(storedAt) < MaxGap;
            }
        }
    }

    /// <summary>Returns a task that the next page of a large enough load completes. It replaces the task of the previous call.</summary>
    public Task WaitForLargeLoadAsync()
    {
        lock (_lock)
        {
            _detected = new(TaskCreationOptions.RunContinuationsAsynchronously);
            return _detected.Task;
        }
    }

    public void OnPageStored()
    {
        lock (_lock)
        {
            var keyCount = readLiveKeyCount();
            _keyCountAtStart = IsLoading ? _keyCountAtStart : keyCount;
            _lastPageAt = time.GetTimestamp();
            if (keyCount - _keyCountAtStart >= Math.Max(_keyCountAtStart, MinLoadedKeys))
            {
                _detected?.TrySetResult();
            }
        }
    }
}
