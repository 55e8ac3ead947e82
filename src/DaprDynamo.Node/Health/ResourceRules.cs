using DaprDynamo.Contracts.Admin;
using DaprDynamo.HttpApi.Health;
using static DaprDynamo.Contracts.Admin.ClusterProblemKinds;
using static DaprDynamo.Contracts.Admin.ProblemSeverity;
using static DaprDynamo.HttpApi.Health.ProblemFactory;
using static DaprDynamo.HttpApi.Health.ProblemLimits;
using static DaprDynamo.HttpApi.Health.ProblemText;

namespace DaprDynamo.Node.Health;

/// <summary>
/// Finds exhausted resources, and the likely reasons why a node is slow. Those reasons are only informative, because
/// <see cref="ActivityRules"/> decide whether clients suffer.
/// </summary>
internal static class ResourceRules
{
    private const int MinSampleCount = 3;
    private const double LongPauseMs = 1000;
    private const double HighPauseTotalMs = 3000;
    private const double HighGcTotalMs = 6000;
    private const double HighThrottledShare = 0.25;

    // A healthy spinning disk needs up to 30 ms.
    private const double SlowFsyncP50Ms = 40;
    private const double SlowFsyncP90Ms = 200;

    private const double NoticeableRoundTripMs = 20;

    // No distance on Earth explains a longer round trip, even if a link has never been faster.
    private const double MaxRoundTripBetweenZonesMs = 500;

    private const string SlowerRequests = "Requests that involve the node take longer.";

    internal static IEnumerable<ClusterProblem> List(NodeFacts facts)
    {
        var node = facts.Diagnostics;

        // While a process does not run, its fsyncs and heartbeats also take long, so they say nothing about the disk or the network.
        // On a busy host, heartbeats wait for a processor.
        var busyHost = FindBusyHost(node);
        var slowLinks = busyHost is null ? ListSlowLinks(node) : [];
        ClusterProblem?[] causes = FindStall(node) is { } stall ? [stall] : [FindSlowDisk(node), .. slowLinks];
        var sidecar = FindSidecarOutage(node) ?? FindConsulProblem(node);
        var descriptors = FindLowDescriptors(node.NodeId, node.Process.FileDescriptors);
        ClusterProblem?[] problems = [sidecar, FindLowMemory(node), descriptors, .. causes, busyHost];
        return problems.OfType<ClusterProblem>();
    }

    private static ClusterProblem? FindSidecarOutage(DiagnosticsResponse node) => node.Sidecar?.OutageReason is null ? null : Create(
        SidecarUnavailable, Warning, node.NodeId, "Sidecar unavailable",
        detail: node.Sidecar.OutageReason,
        impact: "Other nodes cannot reach the node.",
        [new("Start the node's Dapr sidecar, and read the sidecar's log.")]);

    private static ClusterProblem? FindConsulProblem(DiagnosticsResponse node) => node.Sidecar?.ConsulProblem is null ? null : Create(
        SidecarUnavailable, Warning, node.NodeId, "Not found through Consul",
        detail: node.Sidecar.ConsulProblem,
        impact: "Calls by app ID and new connections between nodes fail. Open connections keep working.",
        [new("Check that the host's Consul agent is running, and has a leader."), new(ReportFailures.LostRegistrationAdvice)]);

    private static ClusterProblem? FindLowMemory(DiagnosticsResponse node)
    {
        var isProcessLimited = IsNearLimit(node.Process.MemoryBytes);
        var usage = isProcessLimited ? node.Process.MemoryBytes : node.Process.HeapBytes;
        if (usage is not { Used: { } used, Limit: { } limit } || !IsNearLimit(usage))
        {
            return null;
        }

        return Create(
            MemoryLow, Warning, node.NodeId, "Memory nearly exhausted",
            detail: $"{node.NodeId} uses {Size(used)} of {Size(limit)}{(isProcessLimited ? "" : " on the managed heap")}.",
            impact: "The node may reject requests, or be killed.",
            [new("Raise the node's memory limit. The managed heap gets a share of it.")]);
    }

    private static ClusterProblem? FindLowDescriptors(string nodeId, ResourceUsage usage) => !IsNearLimit(usage) ? null : Create(
        FileDescriptorsLow, Warning, nodeId, "File descriptors nearly exhausted",
        detail: $"{nodeId} uses {usage.Used:N0} of {usage.Limit:N0}.",
        impact: "The node may be unable to accept connections or open files.",
        [new("Raise the limit of open files (LimitNOFILE), or reduce client connections.")]);

    private static ClusterProblem? FindStall(DiagnosticsResponse node)
    {
        var process = node.Process;
        var isThrottled = process.CpuThrottledShare >= HighThrottledShare;
        var isCpuLimited = isThrottled || IsNearLimit(process.CpuCores);

        // Attribute short pauses to the CPU limit if it is reached, because waiting for the CPU also delays the timer.
        if (process.ProcessPauses.LongestMs >= LongPauseMs || (process.ProcessPauses.TotalMs >= HighPauseTotalMs && !isCpuLimited))
        {
            return Describe(
                "Paused process",
                $"{node.NodeId} did not run for {DescribePauses(process.ProcessPauses)}. Garbage collection does not explain this.",
                "Look for a suspended or migrating virtual machine, swapping, a debugger, or other programs that occupy the processors.");
        }

        if (process.GcPauses.LongestMs >= LongPauseMs || process.GcPauses.TotalMs >= HighGcTotalMs)
        {
            return Describe(
                "Garbage collection",
                $"The garbage collector paused {node.NodeId} for {DescribePauses(process.GcPauses)}.",
                "Give the node more memory, or reduce the size of values and batches.");
        }

        var throttling = isThrottled ? $", and was throttled in {Percent(process.CpuThrottledShare!.Value)} of the scheduling periods" : "";
        return isCpuLimited
            ? Describe("CPU limit", $"{DescribeCpu(node)} in the last minute{throttling}.", "Raise the node's CPU limit, or add nodes.")
            : null;

        ClusterProblem Describe(string title, string detail, string remedy) => Create(
            ProcessStalled, Info, node.NodeId, title, detail, SlowerRequests, [new(remedy)]);
    }

    private static string DescribePauses(PauseSummary pauses) =>
        $"{Milliseconds(pauses.TotalMs)} of the last minute; the longest pause was {Milliseconds(pauses.LongestMs)}";

    private static string DescribeCpu(DiagnosticsResponse node) =>
        FormattableString.Invariant($"{node.NodeId} used {node.Process.CpuCores.Used:0.##} of {node.Process.CpuCores.Limit:0.##} cores");

    private static ClusterProblem? FindBusyHost(DiagnosticsResponse node) =>
        node.Process.HostCpuShare is not (>= NearLimitShare and var share) ? null : Create(
            HostBusy, Info, node.NodeId, "Host CPU saturated",
            detail: $"{DescribeCpu(node)}, and its machine was busy for {Percent(share)} of the last minute.",
            impact: SlowerRequests,
            [new("Move other programs off the machine, or give it more processors.")]);

    private static ClusterProblem? FindSlowDisk(DiagnosticsResponse node)
    {
        var fsync = node.Disk?.Fsync;
        if (fsync is null or { SampleCount: < MinSampleCount } or { P50Ms: < SlowFsyncP50Ms, P90Ms: < SlowFsyncP90Ms })
        {
            return null;
        }

        return Create(
            SlowDisk, Info, node.NodeId, "Slow disk",
            detail: $"An fsync takes {Milliseconds(fsync.P50Ms)} on {node.NodeId} (p90: {Milliseconds(fsync.P90Ms)}).",
            impact: SlowerRequests,
            [new("Check the volume's I/O limits, and whether other programs use the same disk.")]);
    }

    /// <summary>Blames the peer for a slow link, unless all links of this node are slow, so that one bad node is named alone.</summary>
    private static IEnumerable<ClusterProblem> ListSlowLinks(DiagnosticsResponse node)
    {
        var measured = node.Peers.Where(peer => peer is { IsSuspect: false, RoundTrip.SampleCount: >= MinSampleCount }).ToList();
        var slow = measured.FindAll(IsSlow);
        var isOwnFault = slow.Count > 1 && slow.Count == measured.Count;
        return slow.Select(Describe);

        ClusterProblem Describe(PeerDiagnostics peer) => Create(
            SlowLink, Info, isOwnFault ? node.NodeId : peer.NodeId, "Slow link",
            detail: $"A heartbeat from {node.NodeId} to {peer.NodeId} takes {Milliseconds(peer.RoundTrip!.P50Ms)}.",
            impact: SlowerRequests,
            [
                new("Check the CPU load at both ends, then the network and any proxy or Dapr sidecar on the path."),
                new("Give distant nodes their own Dynamo:Zone."),
            ]);
    }

    /// <summary>A link between two zones must take twice as long as usual for them, because their distance is no fault.</summary>
    private static bool IsSlow(PeerDiagnostics peer)
    {
        var usualMs = peer.ZoneRoundTripMs ?? 0;
        return peer.RoundTrip!.P50Ms >= Math.Min(usualMs + Math.Max(usualMs, NoticeableRoundTripMs), MaxRoundTripBetweenZonesMs);
    }
}
