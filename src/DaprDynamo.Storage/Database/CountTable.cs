using DaprDynamo.Storage.Counts;

namespace DaprDynamo.Storage.Database;

/// <summary>
/// Persists the record and hint counts in the same transactions as the data, so that opening a store needs no table scan. A commit that
/// changes no count writes nothing here. Not thread-safe.
/// </summary>
internal sealed class CountTable(StoreConnection connection)
{
    private readonly SqliteStatement _updateCounter = connection.Prepare("UPDATE facts SET value = ?2 WHERE name = ?1");

    private readonly SqliteStatement _putHintCount = connection.Prepare(
        "INSERT INTO hint_owners (owner, hints) VALUES (?1, ?2) ON CONFLICT (owner) DO UPDATE SET hints = excluded.hints");

    private readonly SqliteStatement _removeHintCount = connection.Prepare("DELETE FROM hint_owners WHERE owner = ?1");

    /// <summary>Writes the record counts that have changed.</summary>
    public void Put(RecordCounts before, RecordCounts after)
    {
        UpdateCounterIfChanged(SqliteSchema.LiveKeyCountRowName, before.LiveKeys, after.LiveKeys);
        UpdateCounterIfChanged(SqliteSchema.ConflictCountRowName, before.Conflicts, after.Conflicts);
        UpdateCounterIfChanged(SqliteSchema.TombstoneCountRowName, before.Tombstones, after.Tombstones);
    }

    /// <summary>Writes the hint counts that have changed.</summary>
    public void Put(HintCounts before, HintCounts after)
    {
        UpdateCounterIfChanged(SqliteSchema.LastHintSequenceRowName, before.LastSequence, after.LastSequence);
        if (ReferenceEquals(before.CountByTargetReplica, after.CountByTargetReplica))
        {
            return;
        }

        foreach (var (ownerId, hints) in after.CountByTargetReplica)
        {
            if (before.CountByTargetReplica.GetValueOrDefault(ownerId) != hints)
            {
                _putHintCount.Run(ownerId, hints);
            }
        }

        foreach (var ownerId in before.CountByTargetReplica.Keys.Where(ownerId => !after.CountByTargetReplica.ContainsKey(ownerId)))
        {
            _removeHintCount.Run(ownerId);
        }
    }

    private void UpdateCounterIfChanged(string name, long before, long after)
    {
        if (before != after)
        {
            _updateCounter.Run(name, after);
        }
    }
}
