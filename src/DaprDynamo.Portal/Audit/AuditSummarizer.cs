using System.Globalization;

namespace DaprDynamo.Portal.Audit;

/// <summary>
/// Limits the number of audit entries for API clients, which can act thousands of times per second. Actions are counted per user, address,
/// kind of action and hour. The first <see cref="MaxEntriesBeforeSummarizing"/> get their own entries. The rest share one summary entry,
/// which is rewritten whenever the count reaches a power of ten.
/// </summary>
internal sealed class AuditSummarizer(AuditLog audit, TimeProvider time)
{
    internal const int MaxEntriesBeforeSummarizing = 20;

    private const int MaxActionCounters = 1000;
    private static readonly TimeSpan CountingWindow = TimeSpan.FromHours(1);

    private readonly Lock _lock = new();
    private readonly Dictionary<(string Who, string? From, string Kind), Series> _actionCounters = [];

    /// <summary>Counts an action, and writes an audit entry if one is due.</summary>
    /// <param name="who">The user's name.</param>
    /// <param name="from">The client's IP address.</param>
    /// <param name="kind">The category in which the action is counted, such as <c>put keys</c>.</param>
    /// <param name="what">A description of this action.</param>
    /// <param name="outcome">A description of the result.</param>
    /// <param name="keys">The keys and prefixes that the description names.</param>
    internal Task WriteAsync(string who, string? from, string kind, string what, string outcome, params IReadOnlyList<string> keys) =>
        CountAndCreateEntryIfDue(who, from, kind, what, outcome, keys) is { } entry ? audit.WriteAsync(entry) : Task.CompletedTask;

    /// <summary>Counts an action like <see cref="WriteAsync"/>, but leaves the writing to the caller.</summary>
    /// <returns>The entry to write; null if none is due.</returns>
    internal AuditEntry? CountAndCreateEntryIfDue(
        string who, string? from, string kind, string what, string outcome, params IReadOnlyList<string> keys)
    {
        var now = time.GetUtcNow();
        var (id, began, count) = IncrementActionCounter(who, from, kind, now);
        var summarizedCount = count - MaxEntriesBeforeSummarizing;
        if (summarizedCount <= 0)
        {
            return new AuditEntry(now, who, what, outcome) { From = from, RequestedKeys = keys };
        }

        return IsPowerOfTen(summarizedCount)
            ? new AuditEntry(began, who, kind, string.Create(CultureInfo.InvariantCulture, $"at least {summarizedCount:N0} more"))
            {
                From = from,
                Id = id,
                EndedAt = now,
            }
            : null;
    }

    private static bool IsPowerOfTen(int count)
    {
        while (count % 10 == 0)
        {
            count /= 10;
        }

        return count == 1;
    }

    private (string Id, DateTimeOffset Began, int Count) IncrementActionCounter(string who, string? from, string kind, DateTimeOffset now)
    {
        lock (_lock)
        {
            if (_actionCounters.Count >= MaxActionCounters)
            {
                var expired = _actionCounters.Where(pair => now - pair.Value.StartedAt >= CountingWindow).Select(pair => pair.Key).ToList();
                foreach (var expiredKey in expired)
                {
                    _actionCounters.Remove(expiredKey);
                }
            }

            // Choose the counter for this action. Once the maximum number of counters exists, a user's actions from all further client
            // addresses share one counter per kind of action, which bounds the memory.
            var key = _actionCounters.Count >= MaxActionCounters && !_actionCounters.ContainsKey((who, from, kind))
                ? (who, null, kind)
                : (who, from, kind);
            if (!_actionCounters.TryGetValue(key, out var series) || now - series.StartedAt >= CountingWindow)
            {
                series = new Series(now);
                _actionCounters[key] = series;
            }

            series.Count++;
            return (series.Id, series.StartedAt, series.Count);
        }
    }

    private sealed class Series(DateTimeOffset began)
    {
        internal string Id { get; } = Guid.NewGuid().ToString("N");

        internal DateTimeOffset StartedAt => began;

        internal int Count { get; set; }
    }
}
