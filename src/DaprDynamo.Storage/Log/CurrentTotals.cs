using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;
using DaprDynamo.Storage.Counts;
using DaprDynamo.Storage.Database;
using Microsoft.Data.Sqlite;

namespace DaprDynamo.Storage.Log;

/// <summary>
/// The <see cref="PartitionTotals"/> of all committed records, including those in the memtables. Only <see cref="IsAvailable"/> and
/// <see cref="Of"/> are thread-safe; the other members run on the record writer's thread.
/// </summary>
internal sealed class CurrentTotals(PartitionSpace space, ReadSession database, WriteAheadLog log, KeyIndexHealth health)
{
    private readonly PartitionTotals?[] _totals = new PartitionTotals?[space.Count];
    private readonly HashSet<int> _partitionsToLoad = [];

    // Completes when the tables from which the totals were loaded are found to be corrupt.
    private volatile Task _fault = Task.CompletedTask;

    /// <summary>Whether the index is complete, and not known to be corrupt.</summary>
    public bool IsAvailable => !_fault.IsCompleted;

    public PartitionTotals? Of(int partition) => IsAvailable ? Volatile.Read(ref _totals[partition]) : null;

    /// <summary>Loads all totals. Call it when the index has become complete.</summary>
    public void Enable()
    {
        Array.Clear(_totals);
        _fault = health.Fault;
        InvalidateAll();
        LoadInvalid();
    }

    public void Apply(Key key, StoredRecord? before, StoredRecord? after) =>
        Of(space.PartitionOf(key))?.Apply(key, RecordSummary.Of(key, before), RecordSummary.Of(key, after));

    /// <summary>Schedules a load of a key's partition, because the effect of a change on its totals is unknown.</summary>
    public void Invalidate(Key key) => Invalidate(space.PartitionOf(key));

    public void Invalidate(int partition) => _partitionsToLoad.Add(partition);

    public void InvalidateAll() => _partitionsToLoad.UnionWith(Enumerable.Range(0, space.Count));

    /// <summary>Loads the invalid totals. After a disk error, they are unavailable until a later call succeeds.</summary>
    public void LoadInvalid()
    {
        if (_partitionsToLoad.Count == 0 || !IsAvailable)
        {
            return;
        }

        try
        {
            foreach (var partition in _partitionsToLoad.ToList())
            {
                health.GuardRead(() => Load(partition));
                _partitionsToLoad.Remove(partition);
            }
        }
        catch (SqliteException)
        {
            foreach (var partition in _partitionsToLoad)
            {
                Volatile.Write(ref _totals[partition], null);
            }
        }
    }

    /// <inheritdoc cref="IRecordIndex.CountExpiredAsync"/>
    public void CountExpired(int partition, long upToMs) =>
        health.GuardRead(() => Of(partition)?.CountExpired(partition, upToMs, new IndexOverlay(database, log).ReadDueKeys));

    private void Load(int partition)
    {
        var stored = new IndexOverlay(database, log).ReadTotals(partition);

        // Keep totals that are right, because new ones must count their expired keys again.
        var isRight = _totals[partition]?.Summary is { } current
            && (current.Tree.Root, current.ReapableCount) == (stored.Summary.Tree.Root, stored.Summary.ReapableCount);
        if (!isRight)
        {
            Volatile.Write(ref _totals[partition], stored);
        }
    }
}
