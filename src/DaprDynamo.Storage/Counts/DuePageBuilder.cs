using DaprDynamo.Cluster.Records;

namespace DaprDynamo.Storage.Counts;

/// <summary>Collects the page of a <see cref="DueQuery"/> from one ordered source and any number of unordered entries.</summary>
internal sealed class DuePageBuilder(DueQuery query)
{
    private readonly List<DueKey> _keys = [];
    private long _nextAtMs = long.MaxValue;

    /// <summary>Adds an entry, unless it lies outside the query's range.</summary>
    public void Add(DueKey due)
    {
        if (due.AtMs > query.ToMs)
        {
            _nextAtMs = Math.Min(_nextAtMs, due.AtMs);
        }
        else if (due.AtMs > query.FromMs || (due.AtMs == query.FromMs && due.Key > query.After))
        {
            _keys.Add(due);
        }
    }

    /// <summary>Adds entries that are in order, and reads only as many as the page needs. Call it before <see cref="Add"/>.</summary>
    public void AddOrdered(IEnumerable<DueKey> entries, Func<DueKey, bool> isOutdated)
    {
        foreach (var due in entries)
        {
            if (due.AtMs > query.ToMs || _keys.Count == query.Limit)
            {
                _nextAtMs = due.AtMs;
                return;
            }

            if (!isOutdated(due))
            {
                Add(due);
            }
        }
    }

    public DuePage Build()
    {
        var ordered = _keys.DistinctBy(static due => (due.AtMs, due.Key)).OrderBy(static due => (due.AtMs, due.Key)).ToList();
        return ordered.Count > query.Limit
            ? new(ordered[..query.Limit], Math.Min(_nextAtMs, ordered[query.Limit].AtMs))
            : new(ordered, _nextAtMs);
    }
}
