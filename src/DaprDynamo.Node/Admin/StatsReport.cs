using DaprDynamo.Cluster;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.Node.Configuration;
using DaprDynamo.Node.Hosting;
using DaprDynamo.Node.PublicApi.Watches;
using DaprDynamo.Node.Telemetry;
using DaprDynamo.ServiceDefaults.Options;
using DaprDynamo.Transport.Links;

namespace DaprDynamo.Node.Admin;

/// <summary>Builds the response of <c>/admin/stats</c> from the node's counters and its store.</summary>
internal sealed class StatsReport(
    ServiceIdentity identity, NodeOptions options, RunningNode running, PeerLinks peers, OkToStopReport okToStop,
    RequestStatistics requests, HotSpots hotSpots, WatchLimiter watches, LastBackup lastBackup, ProblemReport problems, TimeProvider time)
{
    private readonly long _startedAt = time.GetTimestamp();

    internal async Task<StatsResponse> ReadAsync(CancellationToken cancellationToken)
    {
        var node = running.Node;
        var store = await running.Store.ReadStatisticsAsync(cancellationToken);
        var totals = requests.ReadTotals();
        var aborts = ReplicationMetrics.CountAbortsByReason(node.Admin.Transactions);
        return new StatsResponse
        {
            NodeId = options.NodeId,
            Version = identity.Version,
            UptimeSeconds = time.GetElapsedTime(_startedAt).TotalSeconds,
            Store = new(Math.Max(0, store.LiveKeys - node.Admin.ExpiredKeyCount), store.Tombstones, store.Hints, store.SizeBytes)
            {
                Conflicts = store.Conflicts,
            },
            Operations = RequestVerbs.All.ToDictionary(
                verb => verb, verb => BuildOperationStats(totals.Where(series => series.Verb == verb)), StringComparer.Ordinal),
            Requests = requests.ReadResponses(aborts) with { OpenWatches = watches.OpenWatchCount },
            Hot = hotSpots.Read(),
            ReadsWithSiblings = node.Admin.Statistics.ReadsWithSiblings,
            Replication = BuildReplicationStats(node),
            ConditionalWrites = ConditionalWriteReport.Of(running),
            Hints = await ReadHintStatsAsync(node),
            AntiEntropy = BuildAntiEntropyStats(node),
            Tombstones =
                new(ReplicationMetrics.CountTombstonesByReason(node.Admin.PendingTombstones), node.Admin.Statistics.TombstonesReaped),
            LastBackupAt = lastBackup.StartedAt,
            Problems = problems.Read(totals),

            // Estimate the stop after reading the problems, so that the verdict knows every fault that they list.
            Stop = okToStop.EstimateStop(),
        };
    }

    private ReplicationStatsResponse BuildReplicationStats(StorageNode node)
    {
        var counters = node.Admin.Statistics;
        var traffic = peers.Traffic;
        return new(
            ReplicationMetrics.CountRepairsByCause(counters),
            counters.ReadRepairsSkipped,
            counters.HedgedRequests,
            counters.ForwardedWrites,
            counters.FallbackWrites,
            counters.FallbackCoordinations,
            counters.OrphanedRecordsTransferred,
            traffic.BatchCount,
            traffic.RequestCount,
            traffic.BatchCount == 0 ? 0 : (double)traffic.RequestCount / traffic.BatchCount)
        {
            ReplicaBatches = traffic.ReplicaBatchCount,
            ReplicaRequests = traffic.ReplicaRequestCount,
        };
    }

    private async Task<HintStatsResponse> ReadHintStatsAsync(StorageNode node)
    {
        var counters = node.Admin.Statistics;
        var pending = await node.Admin.CountHintsAsync();
        return new(
            pending, options.MaxHints, counters.HintsDelivered, counters.HintsRedirected, counters.HintDeliveriesFailed,
            options.MaxHandoffInFlight);
    }

    private static AntiEntropyStatsResponse BuildAntiEntropyStats(StorageNode node) => new(
        node.Admin.HashTreeRoots.Count(root => root is not null),
        node.Admin.Statistics.AntiEntropyExchanges,
        node.Admin.Statistics.PartitionsCompared,
        node.Admin.Statistics.PartitionsFoundOutOfSync,
        [
            .. node.Admin.LatestExchanges
                .OrderBy(exchange => exchange.PeerId, StringComparer.Ordinal)
                .Select(exchange => new ExchangeResponse(
                    exchange.PeerId,
                    exchange.EndedAt,
                    exchange.Duration.TotalMilliseconds,
                    exchange.Compared,
                    exchange.Different,
                    exchange.Repaired,
                    exchange.IsComplete)),
        ]);

    private static OperationStatsResponse BuildOperationStats(RequestTotals verb) =>
        new(verb.Count, verb.Failures, verb.PercentileMs(0.50) ?? 0, verb.PercentileMs(0.95) ?? 0, verb.PercentileMs(0.99) ?? 0)
        {
            Latencies = verb.Latencies,
        };
}
