using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Filtering;
using DaprDynamo.Core.Ring;
using DaprDynamo.Storage.Database;

namespace DaprDynamo.Storage;

/// <summary>
/// Reads a key's record or register from the first layer that knows it: the cache, the memtables, the Bloom filters or the database. Only
/// the last needs a reader thread.
/// </summary>
/// <param name="parts">The store's layers.</param>
/// <param name="reader">Runs the reads of the database. It also reports a closed store and a cancellation.</param>
/// <param name="isClosed">Returns whether the store is closed or closing.</param>
internal sealed class KeyReader(StoreComponents parts, RepairingReader reader, Func<bool> isClosed)
{
    public ValueTask<StoredRecord?> ReadAsync(Key key, CancellationToken cancellationToken) =>
        FindRecordInMemory(key, out var writeCount) is { } known && MayRespond(cancellationToken)
            ? ValueTask.FromResult(known.Record)
            : ReadFromDiskAsync(key, writeCount, cancellationToken);

    public ValueTask<SizedRecord> ReadUpToAsync(Key key, int maxSizeBytes, CancellationToken cancellationToken) =>
        FindRecordInMemory(key, out var writeCount) is { } known && MayRespond(cancellationToken)
            ? ValueTask.FromResult(SizedRecord.Of(known.Record, maxSizeBytes))
            : ReadFromDiskAsync(key, maxSizeBytes, writeCount, cancellationToken);

    public ValueTask<bool> HasRecordAsync(Key key, CancellationToken cancellationToken) =>
        FindRecordInMemory(key, out _) is { } known && MayRespond(cancellationToken)
            ? ValueTask.FromResult(known.Record is not null)
            : HasRecordOnDiskAsync(key, cancellationToken);

    public ValueTask<StoredRegister?> ReadRegisterAsync(Key key, CancellationToken cancellationToken)
    {
        var state = parts.Cache.Find(key, KeyParts.Register, out var writeCount);
        if (!state.IsRegisterCached && parts.Log.Find(key) is { IsRegisterCached: true } logged)
        {
            state = parts.Cache.Offer(key, logged, writeCount);
        }

        var isKnown = state.IsRegisterCached || !parts.File.Filters.Registers.MayContain(key.RingPosition);
        return isKnown && MayRespond(cancellationToken)
            ? ValueTask.FromResult(state.Register)
            : ReadRegisterFromDiskAsync(key, writeCount, cancellationToken);
    }

    /// <summary>Uses a reader thread even for cached records, because many evaluations would hold up the node's other requests.</summary>
    public ValueTask<bool?[]> MatchAsync(IReadOnlyList<Key> keys, ValueFilter filter) =>
        reader.ReadAsync(session => keys.Select(key => Match(session, key, filter)).ToArray(), CancellationToken.None);

    private bool? Match(ReadSession session, Key key, ValueFilter filter)
    {
        try
        {
            var cached = parts.Cache.Find(key, KeyParts.Record, out _);
            var known = cached.IsRecordCached ? cached : parts.Log.Find(key);
            var record = known.IsRecordCached ? known.Record : parts.File.Filters.FindRecord(session, key).Record;
            return record is not null && filter.Matches(record.Versions);
        }
        catch (StoreCorruptException corruption) when (corruption.Key is not null)
        {
            return null;
        }
    }

    private bool MayRespond(CancellationToken cancellationToken) => !isClosed() && !cancellationToken.IsCancellationRequested;

    /// <returns>Null if only the database knows the record.</returns>
    private CachedKeyState? FindRecordInMemory(Key key, out long writeCount)
    {
        var state = parts.Cache.Find(key, KeyParts.Record, out writeCount);
        if (!state.IsRecordCached && parts.Log.Find(key) is { IsRecordCached: true } logged)
        {
            state = parts.Cache.Offer(key, logged, writeCount);
        }

        return state.IsRecordCached || !parts.File.Filters.Records.MayContain(key.RingPosition) ? state : null;
    }

    // These four are methods of their own, so that a read from memory allocates no closure.
    private ValueTask<StoredRecord?> ReadFromDiskAsync(Key key, long writeCount, CancellationToken cancellationToken) =>
        reader.ReadAsync(session => ReadRecord(session, key, int.MaxValue, writeCount).Record, cancellationToken);

    private ValueTask<SizedRecord> ReadFromDiskAsync(Key key, int maxSizeBytes, long writeCount, CancellationToken cancellationToken) =>
        reader.ReadAsync(session => ReadRecord(session, key, maxSizeBytes, writeCount), cancellationToken);

    private ValueTask<bool> HasRecordOnDiskAsync(Key key, CancellationToken cancellationToken) =>
        parts.Readers.ReadAsync(session => HasRecord(session, key), cancellationToken);

    private ValueTask<StoredRegister?> ReadRegisterFromDiskAsync(Key key, long writeCount, CancellationToken cancellationToken) =>
        reader.ReadAsync(session => ReadRegister(session, key, writeCount), cancellationToken);

    private SizedRecord ReadRecord(ReadSession session, Key key, int maxSizeBytes, long writeCount)
    {
        var stored = parts.Log.Find(key) is { IsRecordCached: true } logged
            ? SizedRecord.Of(logged.Record, maxSizeBytes)
            : parts.File.Filters.FindRecord(session, key, maxSizeBytes);
        return stored.IsTooLarge
            ? stored
            : SizedRecord.Of(parts.Cache.Offer(key, CachedKeyState.Of(stored.Record), writeCount).Record, maxSizeBytes);
    }

    private bool HasRecord(ReadSession session, Key key) => parts.Log.Find(key) is { IsRecordCached: true } logged
        ? logged.Record is not null
        : session.Records.SiblingCountOf(key) is not null;

    private StoredRegister? ReadRegister(ReadSession session, Key key, long writeCount)
    {
        var stored = parts.Log.Find(key) is { IsRegisterCached: true } logged
            ? logged.Register
            : parts.File.Filters.FindRegister(session, key);
        var state = parts.Cache.Offer(key, CachedKeyState.Of(stored), writeCount);
        if (!state.IsRecordCached)
        {
            CacheSmallRecord(session, key, writeCount);
        }

        return state.Register;
    }

    /// <summary>Loads the record that the reader of a register needs next, which saves it a second trip to a reader thread.</summary>
    private void CacheSmallRecord(ReadSession session, Key key, long writeCount)
    {
        try
        {
            ReadRecord(session, key, LargeValueTable.MaxInlineSizeBytes, writeCount);
        }
        catch (StoreCorruptException corruption) when (corruption.Key is not null)
        {
            // The register is intact. A read of the record reports the error.
        }
    }
}
