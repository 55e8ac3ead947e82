using DaprDynamo.Core.Ring;
using Microsoft.Data.Sqlite;

namespace DaprDynamo.Storage.Database;

/// <summary>
/// Runs the steps that migrate a database from an earlier release's layout, and stores the migration's position in the same transaction.
/// The store can read and write the database after any step, and a step can safely be repeated. Not thread-safe.
/// </summary>
internal sealed class MigrationTable(SqliteConnection connection, PartitionSpace space, StoreExceptionFactory exceptions)
{
    private const int IndexedKeysPerStep = 8192;

    /// <summary>Reads the stored position; null if there is nothing to migrate.</summary>
    public MigrationPosition? ReadPosition()
    {
        using var select = new SqliteStatement(connection, "SELECT stage, next_key, indexed_keys FROM migration");
        using var row = select.Read();
        if (!row.Read())
        {
            return null;
        }

        var stage = (MigrationStage)row.Integer(0);
        Key.TryFromUtf8(row.BorrowBytes(1), out var next);
        return new(Enum.IsDefined(stage) ? stage : MigrationStage.MoveRecordValues, next, row.Integer(2));
    }

    /// <summary>Runs one step of limited size in the current transaction.</summary>
    /// <returns>The position after the step; null if the migration is complete.</returns>
    public MigrationPosition? RunStep(MigrationPosition current)
    {
        var to = current.Stage switch
        {
            MigrationStage.MoveRecordValues => MoveValues(LargeValueMover.OfRecords(connection, space), current),
            MigrationStage.MoveRegisterValues => MoveValues(LargeValueMover.OfRegisters(connection, space), current),
            _ => IndexKeys(current),
        };
        WritePosition(to);
        return to;
    }

    private static MigrationPosition MoveValues(LargeValueMover mover, MigrationPosition current) =>
        mover.MoveBatch(current.NextKey) is { } next ? current with { NextKey = next } : new(current.Stage + 1);

    // Copies keys from the records table to the key index. A memtable flush may be in progress, so a copied record can be outdated. That
    // is harmless, because the flush writes its index entries after all its records, and thereby overwrites the outdated copy.
    private MigrationPosition? IndexKeys(MigrationPosition current)
    {
        using var records = new RecordKeyMerger(connection, space);
        using var index = new LiveKeyTable(connection, space, exceptions);
        var batch = new RecordKeyBatch(current.NextKey, space.Count, IndexedKeysPerStep);
        for (var partition = 0; partition < space.Count; partition++)
        {
            records.AddPartitionTo(batch, partition);
        }

        var live = batch.ToSortedList().FindAll(static listed => listed.SiblingCount > 0);
        live.ForEach(index.Set);
        return batch.Last is null ? null : new(MigrationStage.BuildKeyIndex, batch.Last, current.IndexedKeyCount + live.Count);
    }

    private void WritePosition(MigrationPosition? position)
    {
        if (position is null)
        {
            SqliteFile.Run(connection, "DELETE FROM migration");
            return;
        }

        using var update = new SqliteStatement(connection, "UPDATE migration SET stage = ?1, next_key = ?2, indexed_keys = ?3");
        update.Run((long)position.Stage, position.NextKey?.Utf8 ?? default, position.IndexedKeyCount);
    }
}
