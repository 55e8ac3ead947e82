using DaprDynamo.Core.Ring;
using Microsoft.Data.Sqlite;

namespace DaprDynamo.Storage.Database;

/// <summary>
/// Runs the steps that migrate a database from an earlier release's layout, and stores the migration's position in the same transaction.
/// The store can read and write the database after any step, and a step can safely be repeated. Not thread-safe.
/// </summary>
internal sealed class MigrationTable(
    SqliteConnection connection, PartitionSpace space, KeyIndexWriter index, SummaryWriter summaries, KeyIndexHealth indexHealth)
    : IDisposable
{
    private const int IndexedKeysPerStep = 8192;
    private const string SelectSql = "SELECT stage, next_key, indexed_keys, is_repair FROM migration";

    private readonly SqliteStatement _select = new(connection, SelectSql);

    /// <summary>Reads the stored position; null if there is nothing to migrate.</summary>
    public static MigrationPosition? ReadPosition(SqliteConnection connection)
    {
        using var select = new SqliteStatement(connection, SelectSql);
        return ReadPosition(select);
    }

    /// <inheritdoc cref="ReadPosition(SqliteConnection)"/>
    public MigrationPosition? ReadPosition() => ReadPosition(_select);

    /// <summary>Runs one step of limited size in the current transaction.</summary>
    /// <param name="current">The position before the step.</param>
    /// <param name="corruptTables">For a step that replaces the key index, see <see cref="KeyIndexWriter.Replace"/>.</param>
    /// <param name="isLoading">Whether a bulk load is in progress, so that the step must not build the index that waits for it.</param>
    /// <returns>The position after the step; null if the migration is complete.</returns>
    public MigrationPosition? RunStep(MigrationPosition current, IReadOnlyCollection<string> corruptTables, bool isLoading)
    {
        var to = current.Stage switch
        {
            MigrationStage.ReplaceKeyIndex => ReplaceIndex(current, corruptTables),
            _ when indexHealth.IsCorrupt => MigrationPosition.RepairStart,
            _ when isLoading && current.Cause == MigrationCause.BulkLoad => MigrationPosition.BulkLoadStart,
            MigrationStage.MoveRecordValues => Advance(current, LargeValueMover.OfRecords(connection, space).MoveBatch(current.NextKey)),
            MigrationStage.MoveRegisterValues =>
                Advance(current, LargeValueMover.OfRegisters(connection, space).MoveBatch(current.NextKey)),
            MigrationStage.BuildKeyIndex => IndexKeys(current),
            MigrationStage.SummarizeRecords => Advance(current, summaries.BuildFromRecords(current.NextKey)),
            _ => summaries.BuildFromRegisters(current.NextKey) is { } next ? current with { NextKey = next } : null,
        };

        // The step may have found corruption.
        to = indexHealth.IsCorrupt ? MigrationPosition.RepairStart : to;
        WritePosition(to);
        return to;
    }

    /// <summary>Stores the position in the current transaction; null if the migration is complete.</summary>
    public void WritePosition(MigrationPosition? position)
    {
        SqliteFile.Run(connection, "DELETE FROM migration");
        if (position is not null)
        {
            using var insert = new SqliteStatement(
                connection, "INSERT INTO migration (stage, next_key, indexed_keys, is_repair) VALUES (?1, ?2, ?3, ?4)");
            insert.Run((long)position.Stage, position.NextKey?.Utf8 ?? default, position.IndexedKeyCount, (long)position.Cause);
        }
    }

    public void Dispose() => _select.Dispose();

    private static MigrationPosition? ReadPosition(SqliteStatement select)
    {
        using var row = select.Read();
        if (!row.Read())
        {
            return null;
        }

        var stage = (MigrationStage)row.Integer(0);
        var cause = (MigrationCause)row.Integer(3);
        Key.TryFromUtf8(row.BorrowBytes(1), out var next);
        return Enum.IsDefined(stage) && Enum.IsDefined(cause) ? new(stage, cause, next, row.Integer(2)) : MigrationPosition.RepairStart;
    }

    private static MigrationPosition Advance(MigrationPosition current, Key? next) =>
        next is null ? StartOfNextStage(current) : current with { NextKey = next };

    private static MigrationPosition StartOfNextStage(MigrationPosition current) => new(current.Stage + 1, current.Cause);

    private MigrationPosition ReplaceIndex(MigrationPosition current, IReadOnlyCollection<string> corruptTables)
    {
        index.Replace(corruptTables);
        return StartOfNextStage(current);
    }

    // Copies keys from the records table to the key index. A memtable flush may be in progress, so a copied record can be outdated. That
    // is harmless, because the flush writes its index entries after all its records, and thereby overwrites the outdated copy.
    private MigrationPosition? IndexKeys(MigrationPosition current)
    {
        using var records = new RecordKeyMerger(connection, space);
        var batch = new RecordKeyBatch(new() { Start = current.NextKey }, space.Count, IndexedKeysPerStep);
        for (var partition = 0; partition < space.Count; partition++)
        {
            records.AddPartitionTo(batch, partition);
        }

        var live = batch.ToSortedList().FindAll(static listed => listed.SiblingCount > 0);
        live.ForEach(index.Set);
        var isComplete = batch.Last is null && current.Cause == MigrationCause.BulkLoad;
        return isComplete ? null : Advance(current with { IndexedKeyCount = current.IndexedKeyCount + live.Count }, batch.Last);
    }
}
