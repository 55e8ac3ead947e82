using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Diagnostics;
using DaprDynamo.Cluster.Listing;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Ring;
using Microsoft.Extensions.Logging.Abstractions;

namespace DaprDynamo.UnitTests.Cluster;

internal static class KeyListers
{
    /// <summary>Creates a lister of a store that belongs to no node.</summary>
    internal static async Task<KeyLister> CreateAsync(
        IRecordStore store, PartitionSpace space, TimeProvider time, CapacityLimits limits, FilterTurns? turns = null)
    {
        var records = new LocalRecords(store, space, time, new ClusterTime(time), new());
        var retention = new ReceiptRetention(store.Receipts, new(), time, NullLogger.Instance);
        var violations = new InvariantViolations(TimeProvider.System, NullLogger.Instance);
        var registers = await RegisterStore.OpenAsync(store, records, retention, violations, CancellationToken.None);
        var ledger = await RecoveryLedger.OpenAsync(store, savedView: null, "node-1", violations, CancellationToken.None);
        var pending = new PendingProposals(registers, store.Index, space, replicaCount: 3);
        return new(records, pending, ledger, space, time, limits, turns ?? new(time));
    }
}
