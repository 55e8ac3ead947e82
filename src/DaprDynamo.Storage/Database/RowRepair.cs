using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using Microsoft.Data.Sqlite;

namespace DaprDynamo.Storage.Database;

/// <summary>
/// Puts the rows that <see cref="PartitionedRows.ExtractMisplacedRows"/> has removed back under their original keys. Afterwards, each row
/// is either intact or an ordinary corrupt record or register, which the node restores from other replicas.
/// <para>
/// While a row was misplaced, a write of its key may have created a second row, and a removal may have missed it.
/// </para>
/// </summary>
/// <remarks>A repair runs in the database writer's transaction, not during a flush, so that the key index matches the records.</remarks>
internal sealed class RowRepair(
    SqliteConnection connection, SqliteFile file, PartitionSpace space, RecordTable records, RegisterTable registers, KeyIndexWriter index,
    SummaryWriter summaries, ValueIndexWriter valueIndexes)
{
    private readonly bool _isIndexUsable =
        !file.KeyIndexHealth.IsCorrupt && RebuildPosition.HasLiveKeys(RebuildTable.ReadPosition(connection));

    /// <summary>Marks registers as corrupt, even intact ones, because the acceptor may have voted or dropped them in between.</summary>
    /// <exception cref="StoreCorruptException">A key is unknown, so the acceptor has lost a vote and cannot tell which.</exception>
    public void RestoreRegisters(List<RawRow> rows)
    {
        foreach (var row in rows)
        {
            var recordKeys = records.Rows.Scan((int)row.Partition, after: null, KeyCheck.None, readsLargeValues: false);
            var key = registers.Rows.FindOriginalKey(row, row.EnumerateLikelyKeys().Concat(recordKeys.Select(static found => found.Key)))
                ?? StoredKeyOf(row)
                ?? throw file.ExceptionFactory.Corrupt($"the key of a Paxos register in partition {row.Partition} cannot be recovered");
            file.Filters.Registers.Add(key.RingPosition);
            registers.PutUnreadable(key);
            summaries.Write([new(key, CachedKeyState.Of(StoredRegister.Corrupt))]);
        }
    }

    public void RestoreRecords(List<RawRow> rows)
    {
        var copies = rows.ConvertAll(Identify);

        // The readable rows go first, because the name of an unreadable one depends on which keys have no row.
        foreach (var copiesOfKey in copies.Where(static copy => copy.Record is not null).GroupBy(static copy => copy.Key!))
        {
            PutReadable(copiesOfKey.Key, [.. copiesOfKey]);
        }

        foreach (var (row, key, _) in copies.Where(static copy => copy.Record is null))
        {
            var names = new[] { key, StoredKeyOf(row) }.OfType<Key>().Concat(ReadIndexedKeysLike(row)).Concat(EnumeratePlaceholders(row));
            PutUnreadable(names.First(name => records.SiblingCountOf(name) is null), row.Siblings);
        }
    }

    private Key? StoredKeyOf(RawRow row) =>
        Key.TryFromUtf8(row.KeyBytes, out var key) && space.PartitionOf(key) == row.Partition ? key : null;

    private Copy Identify(RawRow row)
    {
        if (records.Rows.FindOriginalKey(row, row.EnumerateLikelyKeys().Concat(ReadIndexedKeysLike(row))) is not { } key)
        {
            return new(row, Key: null, Record: null);
        }

        try
        {
            return new(row, key, new StoredRecord(RecordCodec.Decode(records.Rows.ReadValue(row, key)), row.Epoch, row.ChangedAtMs));
        }
        catch (InvalidDataException)
        {
            return new(row, key, Record: null);
        }
    }

    private void PutReadable(Key key, List<Copy> copies)
    {
        StoredRecord? remaining;
        try
        {
            remaining = records.Find(key);
        }
        catch (StoreCorruptException)
        {
            // The key's other row may be newer, and awaits its repair from the other replicas.
            return;
        }

        var record = copies.Select(static copy => copy.Record).Append(remaining).OfType<StoredRecord>().Aggregate(Merge);

        // If the index is unusable, trust only a key that was intact. Earlier releases kept a corrupt one for long enough to delete it.
        var hadIntactKey = remaining is not null || copies.Exists(copy => StoredKeyOf(copy.Row) == key);
        if (record.Versions.IsLive && !(IsIndexed(key) ?? hadIntactKey))
        {
            // The key has probably been deleted and its tombstone reaped, so only other replicas may restore the value.
            PutUnreadable(key, RecordTable.UncountedSiblings);
            return;
        }

        file.Filters.Records.Add(key.RingPosition);
        records.Put(key, record);
        summaries.Write([new(key, CachedKeyState.Of(record))]);
        valueIndexes.Write([new(key, CachedKeyState.Of(record))]);
        if (!file.KeyIndexHealth.IsCorrupt)
        {
            index.Set(CachedKeyState.Of(record).ToListedKey(key));
        }
    }

    // Without an actor epoch, the next write allocates a new one, and so cannot reuse a dot of either row.
    private static StoredRecord Merge(StoredRecord first, StoredRecord second) =>
        new(first.Versions.Merge(second.Versions), ActorEpoch: 0, Math.Max(first.ChangedAtMs, second.ChangedAtMs));

    private void PutUnreadable(Key key, long siblings)
    {
        file.Filters.Records.Add(key.RingPosition);
        records.PutUnreadable(key, siblings);

        // Without a digest, the key differs from that of the other replicas, so anti-entropy reads and repairs it.
        summaries.Write([new(key, CachedKeyState.Of(record: null))]);
    }

    /// <summary>Returns whether the key index, which every write updates, shows that a key has a value; null if it is unusable.</summary>
    private bool? IsIndexed(Key key)
    {
        try
        {
            return _isIndexUsable ? index.Contains(key) : null;
        }
        catch (InvalidDataException)
        {
            return null;
        }
    }

    /// <summary>Enumerates the indexed keys that have a row's partition and time of change, by a lazy scan of the whole index.</summary>
    private IEnumerable<Key> ReadIndexedKeysLike(RawRow like)
    {
        if (file.KeyIndexHealth.IsCorrupt)
        {
            yield break;
        }

        using var select = new SqliteStatement(connection, $"SELECT key FROM {LiveKeyTable.Name} WHERE changed_at_ms = ?1");
        using var row = select.Read(like.ChangedAtMs);
        while (row.Read())
        {
            if (Key.TryFromUtf8(row.Bytes(0), out var key) && space.PartitionOf(key) == like.Partition)
            {
                yield return key;
            }
        }
    }

    private IEnumerable<Key> EnumeratePlaceholders(RawRow row) => Enumerable.Range(0, int.MaxValue)
        .Select(attempt => Key.FromText(FormattableString.Invariant($"{LostRecords.PlaceholderPrefix}{row.Checksum:x8}-{attempt}")))
        .Where(key => space.PartitionOf(key) == Math.Clamp(row.Partition, 0, space.Count - 1));

    /// <summary>An extracted row, with its original key and its record, as far as the checksums prove them.</summary>
    private sealed record Copy(RawRow Row, Key? Key, StoredRecord? Record);
}
