using System.Diagnostics.Metrics;
using System.Text.Json;
using DaprDynamo.Cluster.AntiEntropy;
using DaprDynamo.Cluster.Diagnostics;
using DaprDynamo.Cluster.Reaping;
using DaprDynamo.Node.Hosting;
using DaprDynamo.ServiceDefaults.Options;

namespace DaprDynamo.Node.Telemetry;

/// <summary>Publishes metrics for replica maintenance: hints, repairs, anti-entropy, tombstones, failure detection and locks.</summary>
internal sealed class ReplicationMetrics : IDisposable
{
    private readonly RunningNode _running;
    private readonly Meter _meter;

    public ReplicationMetrics(IMeterFactory meters, ServiceIdentity identity, RunningNode running)
    {
        _running = running;
        _meter = meters.Create(NodeMeter.Options("DaprDynamo.Replication", identity));
        _meter.CreateObservableGauge("dynamo.hints.pending", MeasurePendingHints, "{hint}",
            "The number of hints: writes that this node stores for an unreachable member until it returns.");
        _meter.CreateObservableGauge(
            "dynamo.members.suspect", CountSuspectMembers, "{member}", "Members that are not responding to this node.");
        _meter.CreateObservableGauge(
            "dynamo.members.returned", CountReturnedMembers, "{member}", "Members that were removed but are running.");
        _meter.CreateObservableGauge("dynamo.partitions.at_risk", MeasurePartitionsAtRisk, "{partition}",
            "Partitions that would have no majority of their replicas after the loss of a configured zone.");
        _meter.CreateObservableGauge(
            "dynamo.disk.faulty", MeasureIsDiskFaulty, "{disk}", "Whether this node's disk is stalled or failing (1) or not (0).");
        _meter.CreateObservableGauge(
            "dynamo.tombstones.pending", MeasurePendingTombstones, "{tombstone}", "Tombstones waiting to be reaped, by reason.");
        _meter.CreateObservableGauge("dynamo.tombstones.overdue", MeasureOverdueTombstones, "{tombstone}",
            "Deleted and expired keys whose grace period has passed, by the member that keeps them from being reaped.");
        _meter.CreateObservableCounter("dynamo.repairs", MeasureRepairsByCause, "{record}", "Records sent to stale replicas.");
        AddCounter("dynamo.tombstones.reaped", "{tombstone}", "Tombstones reaped.", statistics => statistics.TombstonesReaped);
        AddCounter(
            "dynamo.exchanges", "{exchange}", "Anti-entropy exchanges with other replicas.", statistics => statistics.AntiEntropyExchanges);
        AddCounter(
            "dynamo.exchanges.partitions.compared",
            "{partition}", "Partitions compared in anti-entropy exchanges.", statistics => statistics.PartitionsCompared);
        AddCounter(
            "dynamo.exchanges.partitions.different",
            "{partition}", "Partitions that differed in anti-entropy exchanges.", statistics => statistics.PartitionsFoundOutOfSync);
        AddCounter(
            "dynamo.fallback.writes",
            "{record}",
            "Records sent to a fallback node instead of a replica.",
            statistics => statistics.FallbackWrites);
        AddCounter(
            "dynamo.reads.conflicts",
            "{request}",
            "Reads that returned siblings (more than one value).",
            statistics => statistics.ReadsWithSiblings);
        AddCounter(
            "dynamo.backup.pauses", "{pause}", "Pauses of writes for consistent backups.", statistics => statistics.WritePauses);
        _meter.CreateObservableCounter(
            "dynamo.backup.paused", () => _running.IsRunning ? _running.Node.Admin.Statistics.WritePauseTime.TotalSeconds : 0, "s",
            "The total time for which consistent backups have paused linearizable writes.");
        AddCounter("dynamo.hedges", "{request}",
            "Requests that were also sent to another node because a replica was slow.",
            statistics => statistics.HedgedRequests);
        AddCounter("dynamo.records.lost", "{record}", "Corrupt records that could not be restored from any other replica.",
            statistics => statistics.RecordsLost);
        _meter.CreateObservableGauge("dynamo.records.lost.unacknowledged", CountUnacknowledgedLosses, "{record}",
            "Lost records that no operator has acknowledged. The number survives restarts.");
        _meter.CreateObservableGauge("dynamo.scrub.progress", () => MeasureScrub(progress => progress.Fraction), "{pass}",
            "The completed part of the current background check for corrupt data, from 0 to 1.");
        _meter.CreateObservableGauge(
            "dynamo.scrub.completed", () => MeasureScrub(progress => progress.LastPassEndedAt?.ToUnixTimeSeconds() ?? 0), "s",
            "When the background check for corrupt data last completed a pass without a failed step, as a Unix time; 0 before the first.");
        _meter.CreateObservableCounter(
            "dynamo.transactions.aborts", MeasureAbortsByReason, "{attempt}", "Attempts of transactions that had no effect, by reason.");
        _meter.CreateObservableGauge("dynamo.transactions.intents", () => MeasureTransactions(statistics => statistics.IntentCount),
            "{key}", "Keys on this node that a transaction has locked.");
        _meter.CreateObservableGauge(
            "dynamo.transactions.oldest_intent", () => MeasureTransactions(statistics => statistics.OldestIntentAge.TotalSeconds), "s",
            "How long the oldest intent on this node has locked its key; 0 if there is none.");
    }

    public void Dispose() => _meter.Dispose();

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

    private void AddCounter(string name, string unit, string description, Func<NodeStatistics, long> read) =>
        _meter.CreateObservableCounter(name, () => _running.IsRunning ? read(_running.Node.Admin.Statistics) : 0, unit, description);

    private List<Measurement<long>> MeasurePendingHints()
    {
        if (!_running.IsRunning)
        {
            return [];
        }

        // Stores count hints in memory, so the task completes synchronously. If it does not, skip the metric rather than block the scrape.
        var hintCounts = _running.Node.Admin.CountHintsAsync();
        if (!hintCounts.IsCompletedSuccessfully)
        {
            return [];
        }

        var hints = hintCounts.Result;
        return
        [
            .. _running.Membership.Current.MemberIds
                .Where(nodeId => nodeId != _running.Membership.SelfId)
                .Select(nodeId => new Measurement<long>(hints.GetValueOrDefault(nodeId), Tag("owner", nodeId))),
        ];
    }

    private static KeyValuePair<string, object?> Tag(string name, string value) => new(name, value);

    private IEnumerable<Measurement<double>> MeasureScrub(Func<ScrubProgress, double> read) =>
        _running.IsRunning ? [new(read(_running.Node.Admin.ScrubProgress))] : [];

    private IEnumerable<Measurement<double>> MeasureTransactions(Func<TransactionStatistics, double> read) =>
        _running.IsRunning ? [new(read(_running.Node.Admin.Transactions))] : [];

    private IEnumerable<Measurement<long>> MeasureAbortsByReason() => _running.IsRunning
        ? CountAbortsByReason(_running.Node.Admin.Transactions)
            .Select(count => new Measurement<long>(count.Value, Tag("reason", count.Key)))
        : [];

    private long CountUnacknowledgedLosses() => _running.IsRunning ? _running.Node.Admin.LostRecords.Unacknowledged : 0;

    private int MeasureIsDiskFaulty() => _running.IsRunning && _running.Node.Admin.DiskProblem is not null ? 1 : 0;

    private IEnumerable<Measurement<int>> MeasurePartitionsAtRisk() => _running.IsRunning
        ? _running.Membership.Current.ZoneExposures
            .Select(zone => new Measurement<int>(zone.PartitionsAtRisk, Tag("dynamo.zone", zone.Zone)))
        : [];

    private int CountSuspectMembers() =>
        _running.IsRunning ? _running.Membership.Current.MemberIds.Count(nodeId => _running.Node.Admin.IsSuspect(nodeId)) : 0;

    private List<Measurement<int>> MeasurePendingTombstones() => _running.IsRunning
        ? [.. CountTombstonesByReason(_running.Node.Admin.PendingTombstones).Select(
            pair => new Measurement<int>(pair.Value, Tag("reason", pair.Key)))]
        : [];

    private IEnumerable<Measurement<int>> MeasureOverdueTombstones() => _running.IsRunning
        ? _running.Membership.Current.MemberIds.Select(
            nodeId => new Measurement<int>(_running.Node.Admin.CountTombstonesHeldUpBy(nodeId), Tag("member", nodeId)))
        : [];

    private List<Measurement<long>> MeasureRepairsByCause()
    {
        if (!_running.IsRunning)
        {
            return [];
        }

        var statistics = _running.Node.Admin.Statistics;
        return
        [
            new(statistics.ReadRepairs, Tag("cause", "read")),
            new(statistics.HintsDelivered + statistics.HintsRedirected, Tag("cause", "handoff")),
            new(statistics.AntiEntropyRepairs, Tag("cause", "exchange")),
        ];
    }

    private IEnumerable<Measurement<int>> CountReturnedMembers() =>
        _running.IsRunning ? [new(_running.Node.Admin.RemovedMemberWarnings.Count)] : [];
}
