using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Storage.Counts;

namespace DaprDynamo.Storage.Database;

/// <summary>Accesses the table of hints, the records held for other members, through one connection. Not thread-safe.</summary>
internal sealed class HintTable(StoreConnection connection, StoreExceptionFactory exceptions)
{
    private static readonly string SelectSql =
        $"SELECT sequence, key, epoch, changed_at_ms, seal, {LargeValueTable.ValueSql("hints", "owner", "versions")} FROM hints";

    private readonly LargeValueTable _largeValues = connection.Own(new LargeValueTable(connection, "hints", "owner"));
    private readonly SqliteStatement _find = connection.Prepare($"{SelectSql} WHERE owner = ?1 AND key = ?2");

    private readonly SqliteStatement _selectSequence = connection.Prepare("SELECT sequence FROM hints WHERE owner = ?1 AND key = ?2");

    private readonly SqliteStatement _selectPage =
        connection.Prepare($"{SelectSql} WHERE owner = ?1 AND sequence > ?2 ORDER BY sequence LIMIT ?3");

    // Inserts a new hint. It is deliberately not an upsert, so that a duplicate sequence number fails instead of overwriting another hint.
    private readonly SqliteStatement _add = connection.Prepare(
        "INSERT INTO hints (owner, sequence, key, epoch, changed_at_ms, seal, versions) VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7)");

    private readonly SqliteStatement _replace = connection.Prepare(
        "UPDATE hints SET epoch = ?4, changed_at_ms = ?5, seal = ?6, versions = ?7 WHERE owner = ?1 AND sequence = ?2");

    private readonly SqliteStatement _remove = connection.Prepare("DELETE FROM hints WHERE owner = ?1 AND key = ?2");

    public Hint? Find(string ownerId, Key key)
    {
        using var row = _find.Read(ownerId, key.Utf8);
        return row.Read() ? Read(row, ownerId) : null;
    }

    /// <exception cref="CorruptKeyException">A hint cannot be found by its key, so it could never be removed.</exception>
    public List<Hint> ReadPage(string ownerId, long afterSequence, int limit, CancellationToken cancellationToken) =>
        Scan(ownerId, afterSequence, limit, cancellationToken).ToPage(limit);

    /// <summary>Inserts a new hint, or updates the hint that has the same sequence number.</summary>
    /// <returns>The number of bytes written.</returns>
    public int Put(string ownerId, Hint hint, bool isNew)
    {
        var versions = RecordCodec.Encode(hint.Record.Versions);
        var epoch = hint.Record.ActorEpoch;
        var changedAtMs = hint.Record.ChangedAtMs;
        var checksum = RowChecksum.OfRecord(ownerId, hint.Key.Utf8.Span, epoch, changedAtMs, versions.Span);
        if (!isNew && !LargeValueTable.IsLarge(versions))
        {
            _largeValues.Remove(ownerId, hint.Key.Utf8);
        }

        var inline = _largeValues.PutIfLarge(ownerId, hint.Key.Utf8, versions);
        var statement = isNew ? _add : _replace;
        statement.Run(ownerId, hint.Sequence, hint.Key.Utf8, unchecked((long)epoch), changedAtMs, checksum, inline);
        return hint.Key.Utf8.Length + versions.Length;
    }

    /// <summary>Removes a hint, even if it is corrupt.</summary>
    public void Remove(string ownerId, Key key)
    {
        _largeValues.Remove(ownerId, key.Utf8);
        _remove.Run(ownerId, key.Utf8);
    }

    private IEnumerable<Hint> Scan(string ownerId, long afterSequence, int limit, CancellationToken cancellationToken)
    {
        using var row = _selectPage.Read(ownerId, afterSequence, limit);
        while (row.Read())
        {
            cancellationToken.ThrowIfCancellationRequested();
            using var indexed = _selectSequence.Read(ownerId, row.Bytes(1));
            var isIndexed = indexed.Read();
            if (!isIndexed || indexed.Integer(0) != row.Integer(0))
            {
                throw new CorruptKeyException(static session => session.RebuildHints());
            }

            yield return Read(row, ownerId);
        }
    }

    private Hint Read(SqliteRows row, string ownerId)
    {
        var (key, record) = RecordRow.Read(row, column: 1, ownerId, exceptions);
        return new Hint(row.Integer(0), key, record);
    }
}
