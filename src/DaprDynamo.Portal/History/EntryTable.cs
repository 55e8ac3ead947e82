using Microsoft.Data.Sqlite;

namespace DaprDynamo.Portal.History;

/// <summary>
/// The SQL of the history database. Every entry has two times: <c>at</c> for queries, and <c>stored_at</c>, from the portal's clock, for
/// expiry. A node with a wrong clock therefore cannot make its entries expire early or late. Not thread-safe.
/// </summary>
internal sealed class EntryTable : IDisposable
{
    /// <summary>The version of the schema and of the bodies' encoding. Later releases must migrate every earlier version.</summary>
    internal const int SchemaVersion = 1;

    /// <summary>The statements that create the schema. Times are UTC ticks.</summary>
    internal const string Schema = """
        CREATE TABLE entries (
            id INTEGER PRIMARY KEY AUTOINCREMENT, cluster TEXT NOT NULL, kind INTEGER NOT NULL, at INTEGER NOT NULL,
            stored_at INTEGER NOT NULL, rank INTEGER NOT NULL, size INTEGER NOT NULL, trace_id TEXT, body BLOB NOT NULL);
        CREATE INDEX entries_by_time ON entries (cluster, kind, at);
        CREATE INDEX entries_by_age ON entries (kind, stored_at, rank, size);
        CREATE INDEX entries_by_trace_id ON entries (trace_id) WHERE trace_id IS NOT NULL;
        CREATE TABLE identities (hash INTEGER PRIMARY KEY, entry_id INTEGER NOT NULL REFERENCES entries ON DELETE CASCADE);
        CREATE INDEX identities_by_entry ON identities (entry_id);
        """;

    private readonly SqliteConnection _connection;
    private readonly Dictionary<string, SqliteCommand> _commands = new(StringComparer.Ordinal);

    /// <summary>Takes ownership of an open connection whose database has the schema.</summary>
    internal EntryTable(SqliteConnection connection)
    {
        _connection = connection;
        ClusterId = Prepare("SELECT cluster FROM entries ORDER BY id DESC LIMIT 1").ExecuteScalar() as string ?? "";
    }

    /// <summary>
    /// The ID of the cluster whose entries are read and written; empty if no node has reported one yet. It starts as the cluster of the
    /// newest entry, so that history is available while all nodes are down.
    /// </summary>
    internal string ClusterId { get; set; }

    /// <summary>The number of entries that this instance has inserted.</summary>
    internal long InsertedEntries { get; private set; }

    /// <summary>The total size of the bodies that this instance has inserted.</summary>
    internal long InsertedBytes { get; private set; }

    /// <summary>The size of the database, including unused pages.</summary>
    internal long SizeBytes => (long)Prepare("SELECT page_count * page_size FROM pragma_page_count, pragma_page_size").ExecuteScalar()!;

    /// <inheritdoc cref="HistoryFile.HasDiskFailed"/>
    internal bool HasDiskFailed() => HistoryFile.HasDiskFailed(_connection);

    public void Dispose()
    {
        foreach (var command in _commands.Values)
        {
            command.Dispose();
        }

        _connection.Dispose();
    }

    /// <summary>Runs an action in a transaction, which is rolled back if the action or the commit throws.</summary>
    internal void InTransaction(Action action)
    {
        Execute("BEGIN");
        try
        {
            action();
            Execute("COMMIT");
        }
        finally
        {
            // After some errors, such as a full disk, SQLite has already rolled the transaction back.
            var isTransactionOpen = SQLitePCL.raw.sqlite3_get_autocommit(_connection.Handle) == 0;
            if (isTransactionOpen)
            {
                Execute("ROLLBACK");
            }
        }
    }

    /// <summary>Inserts an entry, and deletes the entries that share an identity with it.</summary>
    internal void Put(NewEntry entry, DateTimeOffset now)
    {
        foreach (var identity in entry.Identities)
        {
            DeleteByIdentity(identity);
        }

        var id = (long)Prepare(
            "INSERT INTO entries (cluster, kind, at, stored_at, rank, size, trace_id, body) VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8); "
                + "SELECT last_insert_rowid()",
            ClusterId, entry.Kind, entry.At, now, entry.Rank, entry.Body.Length, entry.TraceId, entry.Body).ExecuteScalar()!;
        foreach (var identity in entry.Identities)
        {
            Execute("INSERT OR REPLACE INTO identities (hash, entry_id) VALUES (?1, ?2)", identity, id);
        }

        InsertedEntries++;
        InsertedBytes += entry.Body.Length;
    }

    /// <summary>Like <see cref="Put"/>, but does nothing if all identities of the entry are stored already.</summary>
    internal void PutIfNew(NewEntry entry, DateTimeOffset now)
    {
        if (entry.Identities.Any(identity => Prepare("SELECT 1 FROM identities WHERE hash = ?1", identity).ExecuteScalar() is null))
        {
            Put(entry, now);
        }
    }

    internal void Delete(long id) => Execute("DELETE FROM entries WHERE id = ?1", id);

    internal void DeleteByIdentity(long identity) =>
        Execute("DELETE FROM entries WHERE id = (SELECT entry_id FROM identities WHERE hash = ?1)", identity);

    /// <summary>Returns the entry that has an identity; null if there is none.</summary>
    internal StoredEntry? FindByIdentity(long identity) =>
        Query("SELECT id, at, body FROM entries WHERE id = (SELECT entry_id FROM identities WHERE hash = ?1)", identity).FirstOrDefault();

    /// <summary>
    /// Returns the entries with a trace ID, from all clusters, because trace IDs are globally unique. A client may reuse an ID for more
    /// requests than the limit, so errors come first, and then the newest entries.
    /// </summary>
    internal List<StoredEntry> FindByTraceId(string traceId, int limit) =>
        Query(
            "SELECT id, at, body FROM entries WHERE trace_id = ?1 ORDER BY kind = ?2, id DESC LIMIT ?3",
            traceId, EntryKind.OrdinaryTrace, limit);

    /// <summary>Returns entries in a time range, newest first.</summary>
    /// <param name="kind">The kind of the entries.</param>
    /// <param name="from">The inclusive start of the range.</param>
    /// <param name="to">The exclusive end of the range.</param>
    /// <param name="limit">The maximum number of entries.</param>
    /// <param name="belowId">Also includes the entries at exactly <paramref name="to"/> that have a lower ID, to continue a read.</param>
    internal List<StoredEntry> Read(EntryKind kind, DateTimeOffset from, DateTimeOffset to, int limit = int.MaxValue, long belowId = 0) =>
        Query(
            "SELECT id, at, body FROM entries WHERE cluster = ?1 AND kind = ?2 AND at BETWEEN ?3 AND ?4 AND (at < ?4 OR id < ?5) "
                + "ORDER BY at DESC, id DESC LIMIT ?6",
            ClusterId, kind, from, to, belowId, limit);

    /// <summary>Returns the time of the oldest entry of a kind that is not before <paramref name="from"/>; null if there is none.</summary>
    internal DateTimeOffset? FindOldestTime(EntryKind kind, DateTimeOffset from = default) =>
        Prepare("SELECT min(at) FROM entries WHERE cluster = ?1 AND kind = ?2 AND at >= ?3", ClusterId, kind, from).ExecuteScalar()
            is long ticks
            ? new DateTimeOffset(ticks, TimeSpan.Zero)
            : null;

    /// <summary>Assigns the entries that were stored before any node had reported a cluster ID to the current cluster.</summary>
    internal void AdoptEntriesWithoutCluster() => Execute("UPDATE entries SET cluster = ?1 WHERE cluster = ''", ClusterId);

    /// <summary>Moves all times that came from the portal's clock, to follow a jump of that clock.</summary>
    /// <param name="jump">The size of the jump; negative if the clock was set back.</param>
    /// <param name="now">The time after the jump.</param>
    internal void ShiftTimes(TimeSpan jump, DateTimeOffset now) =>
        // Entries that lay in the future before the jump stay as they are: an earlier run stored them while the clock was still correct.
        Execute(
            "UPDATE entries SET stored_at = max(0, stored_at + ?1), at = max(0, at + iif(kind IN (?3, ?4, ?5, ?6), 0, ?1)) "
                + "WHERE stored_at <= ?2",
            jump.Ticks, now - jump + TimeSpan.FromMinutes(1),
            EntryKind.OrdinaryTrace, EntryKind.FailedTrace, EntryKind.RejectedTrace, EntryKind.Event);

    /// <summary>Deletes the expired entries of a kind, and then as many dispensable ones as the quota requires.</summary>
    internal void Trim(EntryQuota quota, DateTimeOffset now)
    {
        Execute("DELETE FROM entries WHERE kind = ?1 AND stored_at < ?2", quota.Kind, now - quota.MaxAge);
        foreach (var id in FindExcessEntries(quota, now))
        {
            Delete(id);
        }
    }

    private List<long> FindExcessEntries(EntryQuota quota, DateTimeOffset now)
    {
        long count;
        long sizeBytes;
        using (var totals = Prepare("SELECT count(*), coalesce(sum(size), 0) FROM entries WHERE kind = ?1", quota.Kind).ExecuteReader())
        {
            totals.Read();
            count = totals.GetInt64(0);
            sizeBytes = totals.GetInt64(1);
        }

        var excess = new List<long>();
        if (IsWithinQuota())
        {
            return excess;
        }

        // Entries of rank 0 and 1 go last even if they are old, because they are the only record of their interval.
        using var candidates = Prepare(
            "SELECT id, size FROM entries WHERE kind = ?1 ORDER BY rank <= 1, stored_at > ?2, rank DESC, stored_at",
            quota.Kind, now - quota.PreferredAge).ExecuteReader();
        while (!IsWithinQuota() && candidates.Read())
        {
            excess.Add(candidates.GetInt64(0));
            sizeBytes -= candidates.GetInt64(1);
            count--;
        }

        return excess;

        bool IsWithinQuota() => count <= quota.MaxEntries && sizeBytes <= quota.MaxSizeBytes;
    }

    private void Execute(string sql, params object?[] arguments) => Prepare(sql, arguments).ExecuteNonQuery();

    private List<StoredEntry> Query(string sql, params object?[] arguments)
    {
        var entries = new List<StoredEntry>();
        using var rows = Prepare(sql, arguments).ExecuteReader();
        while (rows.Read())
        {
            entries.Add(new StoredEntry(rows.GetInt64(0), new DateTimeOffset(rows.GetInt64(1), TimeSpan.Zero), (byte[])rows.GetValue(2)));
        }

        return entries;
    }

    /// <summary>Returns a statement's cached command, with the arguments bound to <c>?1</c>, <c>?2</c> and so on.</summary>
    private SqliteCommand Prepare(string sql, params object?[] arguments)
    {
        if (!_commands.TryGetValue(sql, out var command))
        {
            command = _connection.CreateCommand();
            command.CommandText = sql;
            command.Parameters.AddRange(arguments.Select((_, index) => new SqliteParameter { ParameterName = $"?{index + 1}" }));
            _commands[sql] = command;
        }

        foreach (var (index, argument) in arguments.Index())
        {
            command.Parameters[index].Value = argument switch
            {
                null => DBNull.Value,
                DateTimeOffset time => time.UtcTicks,
                _ => argument,
            };
        }

        return command;
    }
}
