using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Merkle;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Storage.Counts;

/// <summary>Maintains a <see cref="PartitionSummary"/> as records change. One thread changes it, and any thread may read it.</summary>
internal sealed class PartitionTotals(MutableHashTree tree, long reapableCount)
{
    private const int KeysPerPage = 4096;

    private readonly Lock _lock = new();
    private long _reapableCount = reapableCount;
    private long _expiredCount;
    private long _expiredUpToMs;

    public PartitionTotals()
        : this(new(), reapableCount: 0)
    {
    }

    /// <summary>The time of the last call of <see cref="CountExpired"/>; 0 before the first.</summary>
    public long ExpiredUpToMs => Volatile.Read(ref _expiredUpToMs);

    public PartitionSummary Summary
    {
        get
        {
            lock (_lock)
            {
                return new(tree.Snapshot, _reapableCount, _expiredCount);
            }
        }
    }

    public void Apply(Key key, RecordSummary before, RecordSummary after)
    {
        lock (_lock)
        {
            tree.ApplyRecordChange(key, before.Digest, after.Digest);
            _reapableCount += (after.End is null ? 0 : 1) - (before.End is null ? 0 : 1);
            _expiredCount += OneIfExpired(after) - OneIfExpired(before);
        }
    }

    /// <summary>Implements <see cref="IRecordIndex.CountExpiredAsync"/>, and reads only the expiries between the two times.</summary>
    /// <param name="upToMs">The new time, which is the earlier one if the cluster time has jumped backward.</param>
    /// <param name="read">Queries the index, which must reflect exactly the changes that have been applied.</param>
    public void CountExpired(int partition, long upToMs, Func<DueQuery, DuePage> read)
    {
        var query = new DueQuery(partition, DueKind.Expiry, Math.Min(upToMs, _expiredUpToMs) + 1, Math.Max(upToMs, _expiredUpToMs));
        var count = _reapableCount == 0 ? 0 : CountEnds(query, read) + CountEnds(query with { Kind = DueKind.DroppedValue }, read);
        lock (_lock)
        {
            _expiredCount += Math.Sign(upToMs - _expiredUpToMs) * count;
            Volatile.Write(ref _expiredUpToMs, upToMs);
        }
    }

    private static long CountEnds(DueQuery query, Func<DueQuery, DuePage> read)
    {
        var count = 0L;
        for (var next = query with { Limit = KeysPerPage }; next is not null;)
        {
            var page = read(next);
            count += page.Keys.Count(static due => due.EndsRecord);
            next = next.Following(page);
        }

        return count;
    }

    private int OneIfExpired(RecordSummary record) =>
        record.End is { Kind: not DueKind.Deletion } end && end.AtMs <= _expiredUpToMs ? 1 : 0;
}
