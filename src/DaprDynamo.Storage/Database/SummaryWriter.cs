using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Merkle;
using DaprDynamo.Core.Ring;
using DaprDynamo.Storage.Counts;

namespace DaprDynamo.Storage.Database;

/// <summary>
/// Changes the three tables behind <see cref="IRecordIndex"/>, in the transaction that changes the records. Each change is computed from
/// the key's stored summary and not from its old record. It can therefore be repeated after a crash, and is right even if the old record
/// is corrupt or has not been indexed yet. Not thread-safe.
/// </summary>
internal sealed class SummaryWriter(
    StoreConnection connection, PartitionSpace space, RecordTable records, RegisterTable registers, KeyIndexHealth health)
{
    private const int MaxKeysPerBuildStep = 4096;

    private readonly SummaryTable _summaries = new(connection, space);
    private readonly DueKeyTable _dueKeys = new(connection, space);
    private readonly PartitionTotalsTable _totals = new(connection);

    /// <summary>Indexes records and registers that have just been written or removed.</summary>
    public void Write(IEnumerable<KeyValuePair<Key, CachedKeyState>> keys) => health.Guard(() =>
    {
        Put(keys.Where(static pair => pair.Value.IsRecordCached).Select(static pair => (pair.Key, pair.Value.SummaryFor(pair.Key))));
        foreach (var (key, state) in keys.Where(static pair => pair.Value.MayChangeRegisterIndex))
        {
            var register = state.IsRegisterCached ? state.Register : registers.Find(key);
            IndexRegister(key, register, hasRecord: state.Record is not null);
        }
    });

    /// <summary>Removes the summaries of some partitions that have no record, which a <see cref="RowRepair"/> can leave behind.</summary>
    public void RemoveSurplus(long firstPartition, long lastPartition) => health.Guard(() =>
    {
        var keys = Enumerable.Range(0, space.Count)
            .Where(partition => partition >= firstPartition && partition <= lastPartition)
            .SelectMany(partition => _summaries.Enumerate(partition, HashTree.AllLeaves, after: null))
            .Select(static row => row.Key);
        Put([.. keys.Where(key => records.SiblingCountOf(key) is null).Select(static key => (key, RecordSummary.None))]);
    });

    /// <summary>Indexes the next stored records, in the order of their table. Corrupt ones are left out, so peers repair them.</summary>
    /// <returns>The key after which to continue; null if all records are indexed.</returns>
    /// <exception cref="CorruptKeyException">The table needs a repair. Nothing has been written.</exception>
    public Key? BuildFromRecords(Key? after)
    {
        var page = SummaryPage.Read(ScanAfter(after, (partition, start) => records.ScanSummaries(partition, start, KeyCheck.Full)));
        health.Guard(() => Put(page.IntactRows));
        return page.Next;
    }

    /// <summary>Like <see cref="BuildFromRecords"/>, but for the registers.</summary>
    public Key? BuildFromRegisters(Key? after)
    {
        var page = ScanAfter(after, registers.Scan).Take(MaxKeysPerBuildStep)
            .Select(static row => (row.Key, row.Register.MayHaveProposal))
            .ToList();
        health.Guard(() =>
        {
            foreach (var (key, _) in page.Where(row => row.MayHaveProposal || !HasRecord(row.Key)))
            {
                _dueKeys.Put(key, DueTime.OfRegister);
            }
        });
        return page.Count < MaxKeysPerBuildStep ? null : page[^1].Key;
    }

    private IEnumerable<T> ScanAfter<T>(Key? after, Func<int, Key?, IEnumerable<T>> scanPartition)
    {
        var first = after is null ? 0 : space.PartitionOf(after);
        return Enumerable.Range(first, space.Count - first)
            .SelectMany(partition => scanPartition(partition, partition == first ? after : null));
    }

    private bool HasRecord(Key key) => _summaries.Find(key) != RecordSummary.None;

    private void IndexRegister(Key key, StoredRegister? register, bool hasRecord)
    {
        if (register is not null && register.IsUnsettled(hasRecord || HasRecord(key)))
        {
            _dueKeys.Put(key, DueTime.OfRegister);
        }
        else
        {
            _dueKeys.Remove(key, DueTime.OfRegister);
        }
    }

    private void Put(IEnumerable<(Key Key, RecordSummary Summary)> rows)
    {
        foreach (var partition in rows.GroupBy(row => space.PartitionOf(row.Key)))
        {
            var totals = _totals.Find(partition.Key) ?? new();
            foreach (var (key, after) in partition)
            {
                var before = _summaries.Find(key);
                if (before != after)
                {
                    Replace(key, before, after);
                    totals.Apply(key, before, after);
                }
            }

            _totals.Put(partition.Key, totals);
        }
    }

    private void Replace(Key key, RecordSummary before, RecordSummary after)
    {
        _summaries.Put(key, after);
        foreach (var time in before.DueTimes)
        {
            _dueKeys.Remove(key, time);
        }

        foreach (var time in after.DueTimes)
        {
            _dueKeys.Put(key, time);
        }
    }
}
