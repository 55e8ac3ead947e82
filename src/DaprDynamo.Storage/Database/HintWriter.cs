using System.Text;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;
using DaprDynamo.Storage.Counts;
using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace DaprDynamo.Storage.Database;

/// <summary>Changes hints within the transaction of a <see cref="WriteSession"/>, and keeps their counts. Not thread-safe.</summary>
/// <param name="connection">The write connection.</param>
/// <param name="exceptions">Translates SQLite's errors.</param>
/// <param name="growthLimit">Keeps values out of the disk space that is reserved for deletes.</param>
/// <param name="trackWrittenBytes">Called after each write, with its size in bytes.</param>
internal sealed class HintWriter(
    StoreConnection connection, StoreExceptionFactory exceptions, GrowthLimit growthLimit, Action<int> trackWrittenBytes)
{
    private readonly HintTable _table = new(connection, exceptions);

    /// <summary>The counts, including uncommitted changes. The session resets them when it begins a transaction.</summary>
    public required HintCounts Counts { get; set; }

    /// <summary>Adds, replaces or removes the hint that is stored for a member and a key.</summary>
    /// <returns>The hint's record after the change; null if there is none.</returns>
    public StoredRecord? Change(string ownerId, Key key, RecordChange change)
    {
        var hint = Find(ownerId, key);
        var after = change(hint?.Record);
        if (ReferenceEquals(hint?.Record, after))
        {
            return after;
        }

        growthLimit.ProtectReserve(SpaceReserve.UseOf(after));
        if (after is null)
        {
            _table.Remove(ownerId, key);
            Counts = Counts.WithHintRemoved(ownerId);
            trackWrittenBytes(0);
        }
        else if (hint is null)
        {
            var counts = Counts.WithHintAdded(ownerId);
            trackWrittenBytes(_table.Put(ownerId, new Hint(counts.LastSequence, key, after), isNew: true));
            Counts = counts;
        }
        else
        {
            trackWrittenBytes(_table.Put(ownerId, hint with { Record = after }, isNew: false));
        }

        return after;
    }

    /// <summary>
    /// Rebuilds the table of hints and its index without the corrupt hints. Their owners get those writes from the other replicas.
    /// </summary>
    public void Rebuild()
    {
        trackWrittenBytes(0);
        SqliteFile.Run(connection, "CREATE TABLE old_hints AS SELECT * FROM hints NOT INDEXED; DELETE FROM hints");
        var counts = HintCounts.None;
        using (var insert = new SqliteStatement(connection, "INSERT OR IGNORE INTO hints SELECT * FROM old_hints WHERE rowid = ?1"))
        using (var select = new SqliteStatement(connection, $"""
            SELECT rowid, owner, key, epoch, changed_at_ms, seal, {LargeValueTable.ValueSql("hints", "owner", "versions")}
            FROM old_hints AS hints
            """))
        using (var row = select.Read())
        {
            while (row.Read())
            {
                var ownerId = Encoding.UTF8.GetString(row.BorrowBytes(1));
                var epoch = unchecked((ulong)row.Integer(3));
                if (row.Integer(5) == RowChecksum.OfRecord(ownerId, row.BorrowBytes(2), epoch, row.Integer(4), row.BorrowBytes(6)))
                {
                    insert.Run(row.Integer(0));
                    counts = raw.sqlite3_changes(connection.Handle) > 0 ? counts.WithHintAdded(ownerId) : counts;
                }
            }
        }

        SqliteFile.Run(connection, "DROP TABLE old_hints");
        SqliteFile.Run(connection, "DELETE FROM large_hints WHERE (owner, key) NOT IN (SELECT owner, key FROM hints)");
        Counts = counts with { LastSequence = Counts.LastSequence };
    }

    // Reads a hint, and handles two kinds of corruption. A hint with a wrong checksum is removed and treated as absent, so that a new one
    // can replace it. A corrupt database page is rethrown as a StoreException, which fails only the current operation; that is safe because
    // the operation has written nothing yet. A SqliteException would fail the whole transaction.
    private Hint? Find(string ownerId, Key key)
    {
        try
        {
            return _table.Find(ownerId, key);
        }
        catch (SqliteException error) when (StoreExceptionFactory.IsCorruption(error))
        {
            throw exceptions.FromSqlite(error);
        }
        catch (StoreCorruptException corruption) when (corruption.Key is not null)
        {
            _table.Remove(ownerId, key);
            Counts = Counts.WithHintRemoved(ownerId);
            trackWrittenBytes(0);
            return null;
        }
    }
}
