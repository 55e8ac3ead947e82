using System.Runtime.InteropServices;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;
using DaprDynamo.Storage.Commits;
using DaprDynamo.Storage.Counts;
using DaprDynamo.Storage.Database;
using DaprDynamo.Storage.Log;

namespace DaprDynamo.Storage;

/// <summary>
/// The transaction in which records change. Changes read what the changes before them in the same transaction have made of records. Used by
/// one thread at a time; only <see cref="Committed"/> may be read by others.
/// </summary>
internal sealed class RecordSession(ReadSession database, RecordLog log, RecordCache cache, StoreFaults faults, RecordCounts counts) : IWriteSession
{
    // An estimate, which only limits the size of a transaction.
    private const int ReceiptSizeBytes = 64;

    // What the open transaction has changed: cache and log know only what is on disk.
    private readonly Dictionary<Key, KnownKey> _changed = [];
    private readonly List<StoredReceipt> _receipts = [];
    private RecordCounts _counts = counts;
    private RecordCounts _committed = counts;

    /// <summary>What the store holds as of the last commit.</summary>
    public RecordCounts Committed => Volatile.Read(ref _committed);

    /// <inheritdoc/>
    public bool HasWritten => _changed.Count > 0 || _receipts.Count > 0;

    /// <inheritdoc/>
    public long WrittenSizeBytes { get; private set; }

    public void Begin()
    {
        _changed.Clear();
        _receipts.Clear();
        _counts = _committed;
        WrittenSizeBytes = 0;
    }

    /// <inheritdoc/>
    public void Commit()
    {
        if (!HasWritten)
        {
            return;
        }

        log.Write(new LogChanges(_changed, _receipts, _counts));
        Volatile.Write(ref _committed, _counts);
        foreach (var (key, changed) in _changed)
        {
            cache.SetWritten(key, changed);
        }
    }

    /// <summary>Does nothing: what was not committed is nowhere but here.</summary>
    public void Rollback()
    {
    }

    /// <summary>True: a change that fails has written nothing.</summary>
    public bool CanGoOnAfter(Exception error) => true;

    /// <inheritdoc/>
    public Exception FailureOf(Exception error) => faults.FailureOf(error);

    /// <summary>Does nothing: the log tends to itself.</summary>
    public void Maintain(Exception? failure)
    {
    }

    public StoredRecord? Change(Key key, RecordChange change)
    {
        var before = Find(key);
        var after = change(before);
        if (!ReferenceEquals(before, after))
        {
            Put(key, KnownKey.Of(after), _counts.With(before, after));
        }

        return after;
    }

    /// <summary>Changes a register, and the record with it where need be.</summary>
    public StoredKey Change(Key key, RegisterChange change)
    {
        var before = new StoredKey(Find(key), FindRegister(key));
        var after = change(before);
        if (!ReferenceEquals(before.Record, after.Record))
        {
            Put(key, KnownKey.Of(after.Record), _counts.With(before.Record, after.Record));
        }

        if (!ReferenceEquals(before.Register, after.Register))
        {
            Put(key, KnownKey.Of(after.Register), _counts);
        }

        AddReceipts(after.NewReceipts ?? []);
        return after;
    }

    public void AddReceipts(IReadOnlyList<StoredReceipt> receipts)
    {
        _receipts.AddRange(receipts);
        WrittenSizeBytes += receipts.Count * ReceiptSizeBytes;
    }

    /// <summary>Puts a record, or nothing, in the place of one that cannot be read.</summary>
    /// <returns>Whether there was one.</returns>
    public bool ReplaceDamaged(Key key, StoredRecord? record)
    {
        try
        {
            Find(key);
            return false;
        }
        catch (StoreDamagedException damage) when (damage.Key is not null)
        {
            Put(key, KnownKey.Of(record), _counts.WithDamagedRemoved(database.Records.SiblingsOf(key)).With(null, record));
            return true;
        }
    }

    public void Dispose()
    {
        log.Close();
        database.Dispose();
    }

    private void Put(Key key, KnownKey changed, RecordCounts counts)
    {
        ref var known = ref CollectionsMarshal.GetValueRefOrAddDefault(_changed, key, out _);
        known = changed.Over(known);
        _counts = counts;
        WrittenSizeBytes += key.Utf8.Length + changed.SizeBytes;
    }

    private StoredRecord? Find(Key key) =>
        Find(key, static known => known.HasRecord, static (database, key) => KnownKey.Of(database.Records.Find(key))).Record;

    private StoredRegister? FindRegister(Key key) =>
        Find(key, static known => known.HasRegister, static (database, key) => KnownKey.Of(database.Registers.Find(key))).Register;

    private KnownKey Find(Key key, Func<KnownKey, bool> isKnown, Func<ReadSession, Key, KnownKey> read)
    {
        var known = _changed.GetValueOrDefault(key);
        if (isKnown(known))
        {
            return known;
        }

        known = cache.Find(key, out var writes);
        if (!isKnown(known))
        {
            known = log.Find(key);
            known = isKnown(known) ? known : read(database, key);
            cache.AddRead(key, known, writes);
        }

        return known;
    }
}
