using DaprDynamo.Client;
using DaprDynamo.Client.Keys;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.Keys;

/// <summary>
/// Looks up the size, siblings and expiry of changed keys, once for all pages. It sends at most ten requests per second, however many
/// keys change: a backlog is read in ranges. Results are reported sequentially, so an old result never follows a newer one. Thread-safe.
/// </summary>
/// <param name="prefix">The prefix of all keys.</param>
/// <param name="pages">Reads keys.</param>
/// <param name="time">The clock of the pauses between lookups.</param>
/// <param name="onResult">Called with a key and its details, which are null if the key has no value.</param>
/// <param name="onBehindChanged">Called when <see cref="IsBehind"/> has changed.</param>
internal sealed class KeyLookupQueue(
    string prefix, KeyPageReader pages, TimeProvider time, Action<string, ListedKeyResponse?> onResult, Action onBehindChanged)
{
    /// <summary>The maximum number of keys that wait for a lookup.</summary>
    internal const int MaxKeys = 25_000;

    private const int RequestsPerRound = 4;

    private static readonly TimeSpan RoundInterval = TimeSpan.FromMilliseconds(500);

    private readonly Lock _lock = new();
    private readonly ChangeSignal _signal = new();
    private readonly Dictionary<string, PendingKey> _pending = new(StringComparer.Ordinal);
    private readonly KeySweep _pendingSweep = new(prefix);

    // The keys whose expiry may have been extended without an event. They are not known to have changed, so they do not count as lag.
    private readonly HashSet<string> _rechecks = new(StringComparer.Ordinal);
    private readonly KeySweep _recheckSweep = new(prefix);
    private readonly LagDetector _lag = new();
    private readonly long _createdAt = time.GetTimestamp();
    private volatile bool _isBehind;
    private long _lastSequence;

    /// <summary>Whether changes are seconds late, because too many keys change or lookups fail.</summary>
    internal bool IsBehind => _isBehind;

    /// <summary>Queues a key for which an event has arrived.</summary>
    /// <returns>False if the queue is full.</returns>
    internal bool TryAdd(string key, bool hasValue)
    {
        lock (_lock)
        {
            var isQueued = _pending.TryGetValue(key, out var queued);
            if (!isQueued && _pending.Count >= MaxKeys)
            {
                return false;
            }

            _lastSequence++;
            _pending[key] = isQueued
                ? queued with { HasValue = hasValue, Sequence = _lastSequence }
                : new(hasValue, _lastSequence, time.GetTimestamp(), Turn: _lastSequence);
        }

        _signal.Set();
        return true;
    }

    /// <summary>Queues a key without an event, unless too many are queued. Such keys get one request per round, after the events.</summary>
    internal void Recheck(string key)
    {
        lock (_lock)
        {
            if (_rechecks.Count < MaxKeys)
            {
                _rechecks.Add(key);
            }
        }

        _signal.Set();
    }

    internal void Clear()
    {
        lock (_lock)
        {
            _pending.Clear();
            _rechecks.Clear();
        }
    }

    /// <summary>Looks up queued keys until it is cancelled.</summary>
    internal async Task RunAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            await _signal.WaitAsync(cancellationToken);
            UpdateIsBehind();
            ReportRemovedKeys();
            try
            {
                // A lookup can hang until its timeout, so also measure the delay while the round is in progress.
                using var delayCheck = time.CreateTimer(_ => UpdateIsBehind(), state: null, RoundInterval, RoundInterval);
                await LookUpAsync(cancellationToken);
                await LookUpRechecksAsync(cancellationToken);
            }
            catch (DaprDynamoException)
            {
                // The keys stay queued for the next round. If lookups keep failing, the pages say that they are behind.
            }

            FinishRound();
            await Task.Delay(RoundInterval, time, cancellationToken);
        }
    }

    private void ReportRemovedKeys()
    {
        List<string> removed;
        lock (_lock)
        {
            removed = [.. _pending.Where(entry => !entry.Value.HasValue).Select(entry => entry.Key)];
            removed.ForEach(key => _pending.Remove(key));
        }

        removed.ForEach(key => onResult(key, null));
    }

    private async Task LookUpAsync(CancellationToken cancellationToken)
    {
        for (var requestsLeft = RequestsPerRound; requestsLeft > 0; requestsLeft--)
        {
            // The first request is always for a single key, so that a range that cannot be read does not block all keys.
            var isBacklog = requestsLeft < RequestsPerRound && CountPendingKeys() > requestsLeft;
            if (isBacklog)
            {
                await LookUpNextRangeAsync(_pendingSweep, _pending.Keys, cancellationToken);
                continue;
            }

            var next = TakeTurn();
            if (next is null)
            {
                return;
            }

            await LookUpKeyAsync(next, cancellationToken);
        }
    }

    private Task LookUpRechecksAsync(CancellationToken cancellationToken)
    {
        List<string> firstKeys;
        lock (_lock)
        {
            firstKeys = [.. _rechecks.Take(2)];
        }

        return firstKeys switch
        {
            [] => Task.CompletedTask,
            [var only] => LookUpKeyAsync(only, cancellationToken),
            _ => LookUpNextRangeAsync(_recheckSweep, _rechecks, cancellationToken),
        };
    }

    /// <summary>
    /// Returns the key whose turn it is; null if none waits. The key moves to the end of the queue, so that a key that cannot be read does
    /// not block the others.
    /// </summary>
    private string? TakeTurn()
    {
        lock (_lock)
        {
            if (_pending.Count == 0)
            {
                return null;
            }

            var (key, pending) = _pending.MinBy(entry => entry.Value.Turn);
            _lastSequence++;
            _pending[key] = pending with { Turn = _lastSequence };
            return key;
        }
    }

    private async Task LookUpKeyAsync(string key, CancellationToken cancellationToken)
    {
        // A key sorts before all other keys of which it is a prefix.
        var sequence = ReadSequence();
        var page = await pages.ReadAsync(key, after: "", limit: 1, cancellationToken);
        Report(page, covers: pending => pending == key, sequence);
    }

    /// <summary>Reads the next range of a sweep through queued keys.</summary>
    private async Task LookUpNextRangeAsync(KeySweep sweep, IReadOnlyCollection<string> queued, CancellationToken cancellationToken)
    {
        string after;
        lock (_lock)
        {
            after = sweep.FindNextRangeStart(queued);
        }

        var sequence = ReadSequence();
        var page = await pages.ReadAsync(prefix, after, KeyPageReader.PageSize, cancellationToken);
        var order = KeyOrder.Instance;
        Report(page, covers: key => order.Compare(key, after) > 0 && (page.Next is null || order.Compare(key, page.Next) <= 0), sequence);
        sweep.SweptUpTo = page.Next ?? "";
    }

    /// <summary>Reports the queued keys that a page covers.</summary>
    /// <param name="covers">Whether the page would contain a key if that key had a value.</param>
    /// <param name="sequence">The last sequence number before the page was requested. A key with a later event stays queued.</param>
    private void Report(KeysResponse page, Func<string, bool> covers, long sequence)
    {
        var found = page.Keys.ToDictionary(listed => listed.Key, StringComparer.Ordinal);
        List<string> keys;
        lock (_lock)
        {
            // If some partitions could not be read, a key's absence from the page does not show that it has no value.
            var queued = _pending.Keys.Concat(_rechecks);
            keys = [.. queued.Where(key => covers(key) && (page.MissingPartitions.Count == 0 || found.ContainsKey(key))).Distinct()];
            _rechecks.ExceptWith(keys);
            foreach (var key in keys.Where(_pending.ContainsKey))
            {
                if (_pending[key].Sequence <= sequence)
                {
                    _pending.Remove(key);
                }
                else
                {
                    _pending[key] = _pending[key] with { QueuedAt = time.GetTimestamp() };
                }
            }
        }

        keys.ForEach(key => onResult(key, found.GetValueOrDefault(key)));
    }

    private void FinishRound()
    {
        UpdateIsBehind();
        lock (_lock)
        {
            // Rounds also continue with an empty queue until the pages have been told that they are live again.
            if (_pending.Count > 0 || _rechecks.Count > 0 || _isBehind)
            {
                _signal.Set();
            }
        }
    }

    private void UpdateIsBehind()
    {
        bool hasChanged;
        lock (_lock)
        {
            var oldest = _pending.Values.Min(pending => (long?)pending.QueuedAt);
            var longestWait = oldest is { } queuedAt ? time.GetElapsedTime(queuedAt) : TimeSpan.Zero;
            _lag.Record(_pending.Count, longestWait, time.GetElapsedTime(_createdAt));
            hasChanged = _lag.IsBehind != _isBehind;
            _isBehind = _lag.IsBehind;
        }

        if (hasChanged)
        {
            onBehindChanged();
        }
    }

    private int CountPendingKeys()
    {
        lock (_lock)
        {
            return _pending.Count;
        }
    }

    private long ReadSequence()
    {
        lock (_lock)
        {
            return _lastSequence;
        }
    }

    /// <summary>A key that waits for its lookup.</summary>
    /// <param name="HasValue">Whether the key has a value according to its latest event.</param>
    /// <param name="Sequence">The number of that event.</param>
    /// <param name="QueuedAt">The timestamp since which the pages have lacked a change of the key.</param>
    /// <param name="Turn">The key's position in the queue; the lowest is next.</param>
    private readonly record struct PendingKey(bool HasValue, long Sequence, long QueuedAt, long Turn);
}
