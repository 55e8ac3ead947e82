using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;
using DaprDynamo.Storage.Counts;
using Microsoft.Data.Sqlite;

namespace DaprDynamo.Storage.Database;

/// <summary>Changes hints within the transaction of a <see cref="WriteSession"/>, and keeps their counts. Not thread-safe.</summary>
/// <param name="connection">The write connection.</param>
/// <param name="exceptions">Translates SQLite's errors.</param>
/// <param name="growthLimit">Keeps values out of the disk space that is reserved for deletes.</param>
/// <param name="trackWrittenBytes">Called after each write, with its size in bytes.</param>
internal sealed class HintWriter(
    SqliteConnection connection, StoreExceptionFactory exceptions, GrowthLimit growthLimit, Action<int> trackWrittenBytes) : IDisposable
{
    private readonly HintTable _table = new(connection, exceptions);

    /// <summary>The counts, including uncommitted changes. The session resets them when it begins a transaction.</summary>
    public required HintCounts Counts { get; set; }

    public void Dispose() => _table.Dispose();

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

        growthLimit.ProtectReserve(storesValues: after is { Versions.IsLive: true });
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
