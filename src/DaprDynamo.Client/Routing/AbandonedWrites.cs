namespace DaprDynamo.Client.Routing;

/// <summary>The keys that a request can change.</summary>
/// <param name="Keys">The keys that it names.</param>
/// <param name="Prefix">The prefix of the keys that it deletes; null unless it deletes a range.</param>
/// <param name="OnlyRenews">Whether it can only extend expiries.</param>
internal sealed record WriteScope(IReadOnlyList<string> Keys, string? Prefix = null, bool OnlyRenews = false)
{
    /// <summary>All keys.</summary>
    internal static WriteScope All { get; } = new([], Prefix: "");
}

/// <summary>
/// Keeps a client's earlier call from taking effect after its later call on the same key. A call can end while an attempt may still be
/// applied: its caller has cancelled, the outcome is unknown, or a hedge has won. Later writes of its keys wait until that attempt is
/// <i>settled</i>: it has a definite response, or its <see cref="WriteLimit"/> has passed. Thread-safe.
/// </summary>
/// <remarks>
/// An abandoned write is never resent to learn its outcome, because it could then overtake the write of another client. An entry lasts no
/// longer than its limit, which bounds the table.
/// </remarks>
/// <param name="time">The clock of the limits.</param>
internal sealed class AbandonedWrites(TimeProvider time)
{
    /// <summary>When a client with the default timeout would try the next node.</summary>
    internal static readonly TimeSpan DefaultAttemptTime = TimeSpan.FromSeconds(2.5);

    private readonly Lock _lock = new();
    private readonly Dictionary<string, HashSet<Entry>> _entriesByKey = new(StringComparer.Ordinal);
    private readonly HashSet<Entry> _entriesWithPrefix = [];
    private volatile int _unsettledCount;

    /// <summary>The limit of one attempt, and so the longest time that a later write normally waits.</summary>
    internal TimeSpan AttemptTime { get; init; } = DefaultAttemptTime;

    /// <summary>Is called before each attempt is sent, with the time until its limit; null for no call.</summary>
    internal Action<TimeSpan>? OnAttempt { get; set; }

    /// <summary>The number of ended calls that are not settled yet.</summary>
    internal int UnsettledCount => _unsettledCount;

    internal TimeProvider Time => time;

    /// <summary>Makes later writes in a scope wait for a task, which must not fail.</summary>
    internal void Add(WriteScope scope, Task settled)
    {
        var entry = new Entry(scope, settled);
        lock (_lock)
        {
            _unsettledCount++;
            foreach (var key in scope.Keys)
            {
                _entriesByKey.TryAdd(key, []);
                _entriesByKey[key].Add(entry);
            }

            if (scope.Prefix is not null)
            {
                _entriesWithPrefix.Add(entry);
            }
        }

        _ = settled.ContinueWith(
            _ => Remove(entry), CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
    }

    /// <summary>
    /// Returns a task that completes when no earlier write can overtake one in this scope. One wait is enough: a call that is abandoned
    /// from now on is concurrent with the waiting one, so either may come last.
    /// </summary>
    internal Task WhenSettledAsync(WriteScope scope)
    {
        lock (_lock)
        {
            // Renewals only extend expiries, so their order among each other makes no difference.
            var earlier = FindOverlapping(scope).Where(entry => !(scope.OnlyRenews && entry.Scope.OnlyRenews));
            return Task.WhenAll(earlier.Select(static entry => entry.Settled).Distinct());
        }
    }

    private static bool Overlaps(string prefix, WriteScope scope) =>
        scope.Keys.Any(key => key.StartsWith(prefix, StringComparison.Ordinal))
        || (scope.Prefix is { } other
            && (other.StartsWith(prefix, StringComparison.Ordinal) || prefix.StartsWith(other, StringComparison.Ordinal)));

    private IEnumerable<Entry> FindOverlapping(WriteScope scope)
    {
        var keys = scope.Prefix is { } prefix
            ? _entriesByKey.Keys.Where(key => key.StartsWith(prefix, StringComparison.Ordinal))
            : scope.Keys;
        return keys.SelectMany(key => _entriesByKey.GetValueOrDefault(key) ?? [])
            .Concat(_entriesWithPrefix.Where(entry => Overlaps(entry.Scope.Prefix!, scope)));
    }

    private void Remove(Entry entry)
    {
        lock (_lock)
        {
            _unsettledCount--;
            _entriesWithPrefix.Remove(entry);
            foreach (var key in entry.Scope.Keys)
            {
                var entries = _entriesByKey.GetValueOrDefault(key);
                entries?.Remove(entry);
                if (entries is { Count: 0 })
                {
                    _entriesByKey.Remove(key);
                }
            }
        }
    }

    private sealed class Entry(WriteScope scope, Task settled)
    {
        internal WriteScope Scope => scope;

        internal Task Settled => settled;
    }
}
