using System.Globalization;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;
using Microsoft.Data.Sqlite;

namespace DaprDynamo.Storage.Database;

/// <summary>Changes the key index (see <see cref="LiveKeyTable"/>) within a <see cref="WriteSession"/>. Not thread-safe.</summary>
/// <param name="connection">The write connection.</param>
/// <param name="records">The records table of the same connection.</param>
/// <param name="health">Receives the corruption that this class finds.</param>
internal sealed class KeyIndexWriter(StoreConnection connection, RecordTable records, KeyIndexHealth health)
{
    private readonly LiveKeyTable _table = new(connection);
    private readonly SqliteStatement _remove = connection.Prepare($"DELETE FROM {LiveKeyTable.Name} WHERE key = ?1");

    private readonly SqliteStatement _put =
        connection.Prepare($"INSERT OR REPLACE INTO {LiveKeyTable.Name} (seal, {ListedKeyRow.ColumnsSql}) VALUES (?1, ?2, ?3, ?4, ?5, ?6)");

    /// <summary>Adds or updates a key that has a value, and removes a key that has none.</summary>
    public void Set(ListedKey listed)
    {
        try
        {
            if (listed.SiblingCount == 0)
            {
                _remove.Run(listed.Key.Utf8);
                return;
            }

            var checksum = RowChecksum.OfListedKey(listed);
            _put.Run(checksum, listed.Key.Utf8, listed.SiblingCount, listed.SizeBytes, listed.ChangedAtMs, listed.ExpiresAtMs);
        }
        catch (SqliteException error) when (StoreExceptionFactory.IsCorruption(error))
        {
            health.ReportCorruption(error.Message);
            throw;
        }
    }

    /// <exception cref="InvalidDataException">The index is corrupt.</exception>
    public bool Contains(Key key) => _table.Enumerate(new() { Start = key }).FirstOrDefault().Key == key;

    /// <summary>
    /// Reports the index as corrupt if its entry for a key differs from the key's record. The index must be complete, and no memtable may
    /// hold the key.
    /// </summary>
    public void Verify(Key key)
    {
        try
        {
            var expected = CachedKeyState.Of(records.Find(key)).ToListedKey(key);
            var next = _table.Enumerate(new() { Start = key }).FirstOrDefault();
            var isRight = next.Key == key ? next == expected : expected.SiblingCount == 0;
            if (!isRight)
            {
                health.ReportCorruption($"Its entry for the key with the hash {key.HashText} differs from the record.");
            }
        }
        catch (StoreCorruptException corruption) when (corruption.Key is not null)
        {
            // Leave the index as it is, because the record is the corrupt one. Its repair rewrites the index entry too.
        }
        catch (InvalidDataException error)
        {
            health.ReportCorruption(error.Message);
        }
    }

    /// <summary>Replaces all <see cref="SqliteSchema.IndexTables"/> with empty ones.</summary>
    /// <param name="tablesWithCorruptPages">
    /// The tables that fail SQLite's integrity check. They are renamed, and their space is lost: a corrupt page may refer to pages of the
    /// records table, and dropping it would free those too.
    /// </param>
    public void Replace(IReadOnlyCollection<string> tablesWithCorruptPages)
    {
        foreach (var table in IntegrityCheck.ListIndexTables(connection))
        {
            var abandonedName = string.Create(
                CultureInfo.InvariantCulture, $"{IntegrityCheck.AbandonedTablePrefix}{IntegrityCheck.CountAbandonedTables(connection)}");
            var canDrop = !tablesWithCorruptPages.Contains(table);
            SqliteFile.Run(connection, canDrop ? $"DROP TABLE {table}" : $"ALTER TABLE {table} RENAME TO {abandonedName}");
        }

        SqliteFile.Run(connection, SqliteSchema.CreateKeyIndexSql + SqliteSchema.CreateSummaryTablesSql);
        health.OnReplaced();
    }
}
