using System.Diagnostics.Metrics;
using System.Text.Json;
using DaprDynamo.Cluster;
using DaprDynamo.Cluster.Diagnostics;
using DaprDynamo.Cluster.Reaping;
using DaprDynamo.Node.Hosting;

namespace DaprDynamo.Node.Telemetry;

/// <summary>Publishes metrics for replica maintenance: hints, repairs, anti-entropy, tombstones, failure detection and locks.</summary>
internal static class ReplicationMetrics
{
    internal static void Register(IServiceProvider services)
    {
        var running = services.GetRequiredService<RunningNode>();
        var meter = NodeMeter.Create(services, "DaprDynamo.Replication");
        Gauges("dynamo.hints.pending", "{hint}", MeasurePendingHints,
            "The number of hints: writes that this node stores for an unreachable member until it returns.");
        Gauge("dynamo.members.suspect", "{member}", node => node.Membership.Current.MemberIds.Count(node.Admin.IsSuspect),
            "Members that are not responding to this node.");
        Gauge("dynamo.members.returned", "{member}", node => node.Admin.RemovedMemberWarnings.Count,
            "Members that were removed but are running.");
        Gauges("dynamo.partitions.at_risk", "{partition}", MeasurePartitionsAtRisk,
            "Partitions that would have no majority of their replicas after the loss of a configured zone.");
        Gauge("dynamo.disk.faulty", "{disk}", node => node.Admin.DiskProblem is null ? 0 : 1,
            "Whether this node's disk is stalled or failing (1) or not (0).");
        Gauges("dynamo.tombstones.pending", "{tombstone}", node => Tag("reason", CountTombstonesByReason(node.Admin.PendingTombstones)),
            "Tombstones waiting to be reaped, by reason.");
        Gauges("dynamo.tombstones.overdue", "{tombstone}", MeasureOverdueTombstones,
            "Deleted and expired keys whose grace period has passed, by the member that keeps them from being reaped.");
        Counters("dynamo.repairs", "{record}", node => Tag("cause", CountRepairsByCause(node.Admin.Statistics)),
            "Records sent to stale replicas.");
        Counter("dynamo.tombstones.reaped", "{tombstone}", statistics => statistics.TombstonesReaped, "Tombstones reaped.");
        Counter("dynamo.exchanges", "{exchange}", statistics => statistics.AntiEntropyExchanges,
            "Anti-entropy exchanges with other replicas.");
        Counter("dynamo.exchanges.partitions.compared", "{partition}", statistics => statistics.PartitionsCompared,
            "Partitions compared in anti-entropy exchanges.");
        Counter("dynamo.exchanges.partitions.different", "{partition}", statistics => statistics.PartitionsFoundOutOfSync,
            "Partitions that differed in anti-entropy exchanges.");
        Counter("dynamo.fallback.writes", "{record}", statistics => statistics.FallbackWrites,
            "Records sent to a fallback node instead of a replica.");
        Counter("dynamo.reads.conflicts", "{request}", statistics => statistics.ReadsWithSiblings,
            "Reads that returned siblings (more than one value).");
        Counter("dynamo.backup.pauses", "{pause}", statistics => statistics.WritePauses, "Pauses of writes for consistent backups.");
        Counter("dynamo.backup.paused", "s", statistics => statistics.WritePauseTime.TotalSeconds,
            "The total time for which consistent backups have paused linearizable writes.");
        Counter("dynamo.hedges", "{request}", statistics => statistics.HedgedRequests,
            "Requests that were also sent to another node because a replica was slow.");
        Counter("dynamo.records.lost", "{record}", statistics => statistics.RecordsLost,
            "Corrupt records that could not be restored from any other replica.");
        Gauge("dynamo.records.lost.unacknowledged", "{record}", node => node.Admin.LostRecords.Unacknowledged,
            "Lost records that no operator has acknowledged. The number survives restarts.");
        Gauge("dynamo.scrub.progress", "{pass}", node => node.Admin.ScrubProgress.Fraction,
            "The completed part of the current background check for corrupt data, from 0 to 1.");
        Gauge<double>("dynamo.scrub.completed", "s", node => node.Admin.ScrubProgress.LastPassEndedAt?.ToUnixTimeSeconds() ?? 0,
            "When the background check for corrupt data last completed a pass without a failed step, as a Unix time; 0 before the first.");
        Counters("dynamo.transactions.aborts", "{attempt}", node => Tag("reason", CountAbortsByReason(node.Admin.Transactions)),
            "Attempts of transactions that had no effect, by reason.");
        Gauge<double>("dynamo.transactions.intents", "{key}", node => node.Admin.Transactions.IntentCount,
            "Keys on this node that a transaction has locked.");
        Gauge("dynamo.transactions.oldest_intent", "s", node => node.Admin.Transactions.OldestIntentAge.TotalSeconds,
            "How long the oldest intent on this node has locked its key; 0 if there is none.");

        // An exporter can collect before the engine has started. The instruments then have no measurements.
        void Gauges<T>(string name, string unit, Func<StorageNode, IEnumerable<Measurement<T>>> measure, string description)
            where T : struct =>
            meter.CreateObservableGauge(name, () => running.IsRunning ? measure(running.Node) : [], unit, description);

        void Counters<T>(string name, string unit, Func<StorageNode, IEnumerable<Measurement<T>>> measure, string description)
            where T : struct =>
            meter.CreateObservableCounter(name, () => running.IsRunning ? measure(running.Node) : [], unit, description);

        void Gauge<T>(string name, string unit, Func<StorageNode, T> read, string description)
            where T : struct =>
            Gauges<T>(name, unit, node => [new(read(node))], description);

        void Counter<T>(string name, string unit, Func<NodeStatistics, T> read, string description)
            where T : struct =>
            Counters<T>(name, unit, node => [new(read(node.Admin.Statistics))], description);
    }

    /// <summary>Returns the number of records that were sent to stale replicas, by the causes' names in the public API.</summary>
    internal static Dictionary<string, long> CountRepairsByCause(NodeStatistics statistics) => new(StringComparer.Ordinal)
    {
        ["read"] = statistics.ReadRepairs,
        ["handoff"] = statistics.HintsDelivered + statistics.HintsRedirected,
        ["exchange"] = statistics.AntiEntropyRepairs,
    };

    /// <summary>Returns the number of aborted attempts, by the reasons' names in the public API.</summary>
    internal static Dictionary<string, long> CountAbortsByReason(TransactionStatistics transactions) => Enum.GetValues<AbortReason>()
        .ToDictionary(static reason => JsonNamingPolicy.CamelCase.ConvertName(reason.ToString()), transactions.AbortsOf);

    /// <summary>
    /// Returns how many tombstones cannot be purged yet, grouped by the reason. The keys are the reasons' names in the public API.
    /// </summary>
    internal static Dictionary<string, int> CountTombstonesByReason(PendingTombstones waiting) => new(StringComparer.Ordinal)
    {
        ["grace"] = waiting.InGrace,
        ["memberAway"] = waiting.MemberUnreachable,
        ["replicaDiffers"] = waiting.ReplicaDiffers,
        ["hintPending"] = waiting.HintPending,
        ["memberBusy"] = waiting.MemberBusy,
        ["inFlight"] = waiting.InFlight,
    };

    private static IEnumerable<Measurement<long>> MeasurePendingHints(StorageNode node)
    {
        // Stores count hints in memory, so the task completes synchronously. If it does not, skip the metric rather than block the scrape.
        var hints = node.Admin.CountHintsAsync();
        var peerIds = node.Membership.Current.MemberIds.Remove(node.Membership.SelfId);
        return hints.IsCompletedSuccessfully ? Tag("owner", peerIds.ToDictionary(id => id, id => hints.Result.GetValueOrDefault(id))) : [];
    }

    private static IEnumerable<Measurement<int>> MeasurePartitionsAtRisk(StorageNode node) =>
        Tag("dynamo.zone", node.Membership.Current.ZoneExposures.ToDictionary(zone => zone.Zone, zone => zone.PartitionsAtRisk));

    private static IEnumerable<Measurement<int>> MeasureOverdueTombstones(StorageNode node) =>
        Tag("member", node.Membership.Current.MemberIds.ToDictionary(id => id, node.Admin.CountTombstonesHeldUpBy));

    /// <summary>Returns one measurement for each count, with the count's key as the value of the tag.</summary>
    private static IEnumerable<Measurement<T>> Tag<T>(string tag, Dictionary<string, T> counts)
        where T : struct =>
        counts.Select(count => new Measurement<T>(count.Value, new KeyValuePair<string, object?>(tag, count.Key)));
}
