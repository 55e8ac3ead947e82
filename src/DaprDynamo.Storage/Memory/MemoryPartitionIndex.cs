using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;
using DaprDynamo.Storage.Counts;

namespace DaprDynamo.Storage.Memory;

/// <summary>The totals and the due keys of one partition of the in-memory store. Not thread-safe.</summary>
internal sealed class MemoryPartitionIndex
{
    // A null key sorts before all others, which makes it a bound for a range of times.
    private readonly SortedSet<(DueKind Kind, long AtMs, Key? Key, bool EndsRecord)> _dueKeys = [];

    public PartitionTotals Totals { get; } = new();

    public void Apply(Key key, StoredKey before, StoredKey after)
    {
        if (!ReferenceEquals(before.Record, after.Record))
        {
            Apply(key, RecordSummary.Of(key, before.Record), RecordSummary.Of(key, after.Record));
        }

        Set(key, DueTime.OfRegister, isListed: after.Register?.IsUnsettled(hasRecord: after.Record is not null) == true);
    }

    public DuePage ReadDueKeys(DueQuery query)
    {
        var entries = _dueKeys.GetViewBetween((query.Kind, query.FromMs, query.After, false), (query.Kind + 1, long.MinValue, null, false));
        var page = new DuePageBuilder(query);
        page.AddOrdered(entries.Select(static due => new DueKey(due.AtMs, due.Key!, due.EndsRecord)), isOutdated: static _ => false);
        return page.Build();
    }

    private void Apply(Key key, RecordSummary before, RecordSummary after)
    {
        Totals.Apply(key, before, after);
        foreach (var time in before.DueTimes)
        {
            Set(key, time, isListed: false);
        }

        foreach (var time in after.DueTimes)
        {
            Set(key, time, isListed: true);
        }
    }

    private void Set(Key key, DueTime time, bool isListed)
    {
        var entry = (time.Kind, time.AtMs, key, time.EndsRecord);
        _ = isListed ? _dueKeys.Add(entry) : _dueKeys.Remove(entry);
    }
}
