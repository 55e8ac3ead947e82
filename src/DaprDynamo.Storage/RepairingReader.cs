using DaprDynamo.Cluster.Records;
using DaprDynamo.Storage.Commits;
using DaprDynamo.Storage.Database;

namespace DaprDynamo.Storage;

/// <summary>Runs reads on a <see cref="ReadPool"/>. If a corrupt key aborts one, it repairs the table and repeats the read.</summary>
internal sealed class RepairingReader(ReadPool readers, GroupCommitWriter<RecordSession> writer)
{
    public ValueTask<T> ReadAsync<T>(Func<ReadSession, T> read, CancellationToken cancellationToken) =>
        RunAsync(readers, static (readers, read, token) => readers.ReadAsync(read, token), read, cancellationToken);

    /// <summary>Like <see cref="ReadAsync"/>, but for an operation that reads on any connection.</summary>
    public async ValueTask<T> RunAsync<TRunner, TSession, T>(
        TRunner runner, Func<TRunner, Func<TSession, T>, CancellationToken, ValueTask<T>> run, Func<TSession, T> read,
        CancellationToken cancellationToken)
    {
        for (var attempt = 0; ; attempt++)
        {
            var repairCount = writer.Session.RepairCount;
            try
            {
                return await run(runner, read, cancellationToken).ConfigureAwait(false);
            }
            catch (CorruptKeyException corruption)
            {
                await RepairAsync(corruption, repairCount, attempt, cancellationToken).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Like <see cref="ReadAsync"/>, but uses a weaker check if the disk is too full for the repair.</summary>
    public async ValueTask<T> ScanAsync<T>(Func<ReadSession, KeyCheck, T> scan, KeyCheck onFullDisk, CancellationToken cancellationToken)
    {
        try
        {
            return await ReadAsync(session => scan(session, KeyCheck.Full), cancellationToken).ConfigureAwait(false);
        }
        catch (StoreFullException)
        {
            return await ReadAsync(session => scan(session, onFullDisk), cancellationToken).ConfigureAwait(false);
        }
    }

    private Task RepairAsync(CorruptKeyException corruption, int repairCount, int attempt, CancellationToken cancellationToken) =>
        writer.WriteAsync(session => session.Repair(corruption, repairCount, attempt), cancellationToken);
}
