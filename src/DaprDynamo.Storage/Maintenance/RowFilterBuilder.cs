using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;
using DaprDynamo.Storage.Commits;
using DaprDynamo.Storage.Database;

namespace DaprDynamo.Storage.Maintenance;

/// <summary>Builds each <see cref="RowFilter"/> that is due, one partition at a time, so that reads can overtake the scan.</summary>
internal sealed class RowFilterBuilder(
    RowFilters filters,
    KeyIndexRebuilder rebuilder,
    PartitionSpace space,
    GroupCommitWriter<WriteSession> databaseWriter,
    Func<Func<ReadSession, long>, CancellationToken, ValueTask<long>> readAsync,
    TimeProvider time)
{
    /// <summary>The time between two checks for filters that are due.</summary>
    public static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(5);

    private readonly (RowFilter Filter, PartitionScan Scan)[] _tables =
    [
        (filters.Records, static (session, filter, partition) => session.Records.Rows.AddPartitionTo(filter, partition)),
        (filters.Registers, static (session, filter, partition) => session.Registers.Rows.AddPartitionTo(filter, partition)),
        (filters.Receipts, (session, filter, partition) => session.Receipts.AddRangeTo(filter, space.RingPositionRangeOf(partition))),
    ];

    /// <summary>Adds the rows of one partition to a filter, and returns their number.</summary>
    private delegate long PartitionScan(ReadSession session, BloomFilter filter, int partition);

    /// <summary>Runs until the store closes, and then discards the filters, so that a closed store answers no lookup.</summary>
    /// <exception cref="OperationCanceledException">The store is closing.</exception>
    public async Task RunAsync(CancellationToken closing)
    {
        try
        {
            while (true)
            {
                await Task.Delay(CheckInterval, time, closing).ConfigureAwait(false);

                // Wait for the rebuilder, because until then large values lie within the rows, and make a scan slow.
                foreach (var (filter, scan) in _tables.Where(table => rebuilder.HasMovedLargeValues && table.Filter.IsBuildDue))
                {
                    await BuildAsync(filter, scan, closing).ConfigureAwait(false);
                }
            }
        }
        finally
        {
            Array.ForEach(_tables, static table => table.Filter.Discard());
        }
    }

    private async Task BuildAsync(RowFilter filter, PartitionScan scan, CancellationToken closing)
    {
        try
        {
            var built = await databaseWriter.WriteAsync(_ => filter.BeginBuild(), CancellationToken.None).ConfigureAwait(false);
            var rowCount = 0L;
            foreach (var partition in Enumerable.Range(0, space.Count))
            {
                rowCount += await readAsync(session => scan(session, built, partition), closing).ConfigureAwait(false);
            }

            filter.CompleteBuild(rowCount);
        }
        catch (StoreException)
        {
            // Continue without a filter. Lookups then go to the database, and report its fault if it persists.
            filter.Discard();
        }
    }
}
