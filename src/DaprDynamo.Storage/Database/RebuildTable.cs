using DaprDynamo.Core.Ring;
using Microsoft.Data.Sqlite;

namespace DaprDynamo.Storage.Database;

/// <summary>Moves a batch of an earlier release's large values, and returns the key at which to continue; null at the end.</summary>
internal delegate Key? ValueMover(SqliteConnection connection, PartitionSpace space, RebuildPosition position);

/// <summary>
/// Runs the steps of a rebuild of the key index, and stores its position in the table <c>migration</c>, in the same transaction. The store
/// can read and write the database after any step, and a step can safely be repeated. Not thread-safe.
/// </summary>
internal sealed class RebuildTable(
    StoreConnection connection, PartitionSpace space, KeyIndexWriter index, SummaryWriter summaries, KeyIndexHealth indexHealth)
{
    private const int IndexedKeysPerStep = 8192;
    private const string SelectSql = "SELECT stage, next_key, indexed_keys, is_repair FROM migration";

    private readonly SqliteStatement _select = connection.Prepare(SelectSql);
    private readonly RecordKeyMerger _recordKeys = new(connection, space);

    /// <summary>Reads the stored position; null if there is nothing to rebuild.</summary>
    public static RebuildPosition? ReadPosition(SqliteConnection connection)
    {
        using var select = new SqliteStatement(connection, SelectSql);
        return ReadPosition(select);
    }

    /// <inheritdoc cref="ReadPosition(SqliteConnection)"/>
    public RebuildPosition? ReadPosition() => ReadPosition(_select);

    /// <summary>Runs one step of limited size in the current transaction.</summary>
    /// <param name="current">The position before the step.</param>
    /// <param name="corruptTables">For a step that replaces the key index, see <see cref="KeyIndexWriter.Replace"/>.</param>
    /// <param name="isLoading">Whether a bulk load is in progress, so that the step must not build the index that waits for it.</param>
    /// <returns>The position after the step; null if the rebuild is complete.</returns>
    public RebuildPosition? RunStep(RebuildPosition current, IReadOnlyCollection<string> corruptTables, bool isLoading, ValueMover move)
    {
        var to = current.Stage switch
        {
            RebuildStage.ReplaceKeyIndex => ReplaceIndex(current, corruptTables),
            _ when indexHealth.IsCorrupt => RebuildPosition.RepairStart,
            _ when isLoading && current.Cause == RebuildCause.BulkLoad => RebuildPosition.BulkLoadStart,
            RebuildStage.MoveRecordValues or RebuildStage.MoveRegisterValues => Advance(current, move(connection, space, current)),
            RebuildStage.BuildKeyIndex => IndexKeys(current),
            RebuildStage.SummarizeRecords => Advance(current, summaries.BuildFromRecords(current.NextKey)),
            _ => summaries.BuildFromRegisters(current.NextKey) is { } next ? current with { NextKey = next } : null,
        };

        // The step may have found corruption.
        to = indexHealth.IsCorrupt ? RebuildPosition.RepairStart : to;
        WritePosition(to);
        return to;
    }

    /// <summary>Stores the position in the current transaction; null if the rebuild is complete.</summary>
    public void WritePosition(RebuildPosition? position)
    {
        SqliteFile.Run(connection, "DELETE FROM migration");
        if (position is not null)
        {
            using var insert = new SqliteStatement(
                connection, "INSERT INTO migration (stage, next_key, indexed_keys, is_repair) VALUES (?1, ?2, ?3, ?4)");
            insert.Run((long)position.Stage, position.NextKey?.Utf8 ?? default, position.IndexedKeyCount, (long)position.Cause);
        }
    }

    private static RebuildPosition? ReadPosition(SqliteStatement select)
    {
        using var row = select.Read();
        if (!row.Read())
        {
            return null;
        }

        var stage = (RebuildStage)row.Integer(0);
        var cause = (RebuildCause)row.Integer(3);
        Key.TryFromUtf8(row.BorrowBytes(1), out var next);
        return Enum.IsDefined(stage) && Enum.IsDefined(cause) ? new(stage, cause, next, row.Integer(2)) : RebuildPosition.RepairStart;
    }

    private static RebuildPosition Advance(RebuildPosition current, Key? next) =>
        next is null ? StartOfNextStage(current) : current with { NextKey = next };

    private static RebuildPosition StartOfNextStage(RebuildPosition current) => new(current.Stage + 1, current.Cause);

    private RebuildPosition ReplaceIndex(RebuildPosition current, IReadOnlyCollection<string> corruptTables)
    {
        index.Replace(corruptTables);
        return StartOfNextStage(current);
    }

    // Copies keys from the records table to the key index. A memtable flush may be in progress, so a copied record can be outdated. That
    // is harmless, because the flush writes its index entries after all its records, and thereby overwrites the outdated copy.
    private RebuildPosition? IndexKeys(RebuildPosition current)
    {
        var batch = new RecordKeyBatch(new() { Start = current.NextKey }, space.Count, IndexedKeysPerStep);
        for (var partition = 0; partition < space.Count; partition++)
        {
            _recordKeys.AddPartitionTo(batch, partition);
        }

        var live = batch.ToSortedList().FindAll(static listed => listed.SiblingCount > 0);
        live.ForEach(index.Set);
        var isComplete = batch.Last is null && current.Cause == RebuildCause.BulkLoad;
        return isComplete ? null : Advance(current with { IndexedKeyCount = current.IndexedKeyCount + live.Count }, batch.Last);
    }
}
