using System.Text;
using DaprDynamo.Cluster.Diagnostics;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Ring;
using DaprDynamo.Storage;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace DaprDynamo.UnitTests.Cluster;

/// <summary>Tests the persisted format of the ledger, in which a node tracks the partitions that it must copy.</summary>
public sealed class RecoveryLedgerTests : IAsyncDisposable
{
    private readonly InvariantViolations _violations = new(TimeProvider.System, NullLogger.Instance);
    private readonly MemoryRecordStore _store = new(new PartitionSpace(16));

    public ValueTask DisposeAsync() => _store.DisposeAsync();

    [Fact]
    public async Task Saving_the_source_nodes_of_a_copy_only_appends_to_the_stored_transfer_progress()
    {
        var ledger = await OpenAsync();
        var refill = await ledger.SaveTransferAsync(task => task.WithNewRefill());
        await ledger.SaveTransferAsync(task => task.WithCopied(refill.Number, partition: 3, sizeBytesDone: 5));
        var before = (await _store.ReadMetadataAsync("transfer", default))!;
        Assert.Equal([6, .. Encoding.UTF8.GetBytes("refill"), 1, 3, 5, 0, 0, 0, 0, 0, 0, 0], before);

        var copiedFromOne = new CopySources(
            2, [new("node-1", DiskGeneration: 7, IsTransferComplete: true), new("node-2", DiskGeneration: 0, IsTransferComplete: false)]);
        await ledger.SaveTransferAsync(task => task.WithSources(3, copiedFromOne));
        Assert.Equal(before, (await _store.ReadMetadataAsync("transfer", default))![..before.Length]);
        var (partition, sources) = Assert.Single((await OpenAsync()).State.Transfer.IncompleteCopies);
        Assert.Equal((3, 2), (partition, sources.RequiredTransferCount));
        Assert.Equal([new("node-1", 7, true), new("node-2", 0, false)], sources.Sources.ToArray());

        await ledger.SaveTransferAsync(task => task.WithSources(3, sources.WithCompletedTransfersFrom("node-2")));
        Assert.Equal(before, await _store.ReadMetadataAsync("transfer", default));
    }

    [Fact]
    public async Task State_that_violates_an_invariant_is_reported_and_not_stored()
    {
        var ledger = await OpenAsync();
        var before = ledger.State;

        // A purge without a refill would let the node vote without the writes that it has lost.
        await Assert.ThrowsAsync<StoreInvariantException>(() => ledger.SaveWatermarksAsync(static state => state.WithPurge(1, [])));

        Assert.Same(before, ledger.State);
        Assert.Null(await _store.ReadMetadataAsync("disk-marks", default));
        Assert.Equal(1, _violations.Summary?.Count);
    }

    private Task<RecoveryLedger> OpenAsync() => RecoveryLedger.OpenAsync(_store, savedView: null, "node-3", _violations, default);
}
