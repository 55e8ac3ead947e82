using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;
using DaprDynamo.Storage.Database;
using DaprDynamo.Storage.Log;
using DaprDynamo.Storage.Maintenance;

namespace DaprDynamo.Storage;

/// <summary>The index of a <see cref="SqliteRecordStore"/>.</summary>
internal sealed class SqliteRecordIndex(PartitionSpace space, StoreComponents parts, RepairingReader reader) : IRecordIndex
{
    private readonly CurrentTotals _totals = parts.RecordWriter.Session.Totals;
    private readonly KeyIndexHealth _health = parts.File.KeyIndexHealth;

    private readonly KeyIndexVerifier _keyListVerifier =
        new(parts.File.KeyIndexHealth, parts.Maintenance.Rebuilder, space, parts.Log, parts.DatabaseWriter, parts.Readers);

    public PartitionSummary? SummaryOf(int partition) => _totals.Of(partition)?.Summary;

    public bool HasSummary(int partition) => _totals.Of(partition) is not null;

    public async ValueTask CountExpiredAsync(long upToMs, CancellationToken cancellationToken)
    {
        // Count one partition per transaction, so that writes can overtake the count.
        foreach (var partition in Enumerable.Range(0, space.Count).Where(number => (_totals.Of(number)?.ExpiredUpToMs ?? upToMs) != upToMs))
        {
            await parts.RecordWriter.WriteAsync(session => session.Totals.CountExpired(partition, upToMs), cancellationToken)
                .ConfigureAwait(false);
        }
    }

    public ValueTask<IReadOnlyList<KeyDigest>> ReadDigestsAsync(
        int partition, ulong leaves, Key? after, int limit, CancellationToken cancellationToken) =>
        QueryAsync<IReadOnlyList<KeyDigest>>(index => index.ReadDigests(partition, leaves, after, limit), cancellationToken);

    public ValueTask<DuePage> ReadDueKeysAsync(DueQuery query, CancellationToken cancellationToken) =>
        QueryAsync(index => index.ReadDueKeys(query), cancellationToken);

    public async ValueTask<VerifiedPage> VerifyRecordsAsync(
        int partition, Key? after, Action<Key> onCorrupt, CancellationToken cancellationToken)
    {
        var page = await reader.ScanAsync(
            (session, check) => VerifyRecords(session, partition, after, check, onCorrupt), onFullDisk: KeyCheck.None, cancellationToken)
            .ConfigureAwait(false);
        if (page.Next is null)
        {
            // The totals in memory are updated from a key's old record, which is the wrong one if the disk has lost a write.
            await parts.RecordWriter.WriteAsync(session => session.Totals.Invalidate(partition), cancellationToken).ConfigureAwait(false);
        }

        return page;
    }

    public ValueTask<VerifiedPage> VerifyKeyListAsync(Key? after, CancellationToken cancellationToken) =>
        _keyListVerifier.VerifyBatchAsync(after, cancellationToken);

    public void OnTransferPageStored() => parts.Maintenance.Rebuilder.BulkLoad.OnPageStored();

    private static StoreBusyException CreateUnavailableException() => new("The store is building its index of the records.");

    private ValueTask<T> QueryAsync<T>(Func<IndexOverlay, T> query, CancellationToken cancellationToken)
        where T : class => _totals.IsAvailable
        ? parts.Readers.ReadAsync(session => Query(session, query), cancellationToken)
        : ValueTask.FromException<T>(CreateUnavailableException());

    private T Query<T>(ReadSession session, Func<IndexOverlay, T> query)
        where T : class
    {
        var fault = _health.Fault;
        T? result = null;
        if (_totals.IsAvailable)
        {
            _health.GuardRead(() => result = query(new(session, parts.Log)));
        }

        // Discard the result even if another thread has found corruption, because the query may have read the empty replacement.
        return result is not null && !fault.IsCompleted ? result : throw CreateUnavailableException();
    }

    private VerifiedPage VerifyRecords(ReadSession session, int partition, Key? after, KeyCheck check, Action<Key> onCorrupt)
    {
        var fault = _health.Fault;
        var isComparable = _totals.IsAvailable && check == KeyCheck.Full;
        var memTables = parts.Log.MemTables;
        using var snapshot = session.Snapshot.Hold();

        // A flush writes terms after the records, so the keys of every memtable that the snapshot may have seen are left out.
        var areMemTablesKnown = parts.Log.MemTables[0] == memTables[0];
        var page = SummaryPage.Read(session.Records.ScanSummaries(partition, after, check));
        foreach (var row in page.Rows.Where(row => row.Summary is null && !parts.Log.Find(row.Key).IsRecordCached))
        {
            onCorrupt(row.Key);
        }

        if (isComparable && !fault.IsCompleted)
        {
            _health.GuardRead(() => SummaryVerifier.Verify(session, partition, after, page));
        }

        if (isComparable && areMemTablesKnown && !fault.IsCompleted)
        {
            var flushed = page.IntactRows.Select(static row => row.Key)
                .Where(key => !memTables.Any(table => table.Find(key).IsRecordCached));
            _health.GuardRead(() => TermVerifier.Verify(session, flushed));
        }

        // Without the full check, a corrupt key could lead the scan in a circle.
        return new(page.Next > after ? page.Next : null, page.Rows.Sum(static row => (long)row.SizeBytes));
    }
}
