using DaprDynamo.Contracts.Admin;
using DaprDynamo.Portal.Components.Shared;
using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.Components.Pages.Cluster.Diagnostics;

/// <summary>
/// Names the likely reasons why nodes are slow, by comparing each node with its limits and with its peers. The rules do no I/O.
/// <para>
/// The order matters. While a process does not run, its fsyncs and the heartbeats to and from it also take long. The rules therefore first
/// find the stalled processes, and then judge only the disks and links of the other nodes.
/// </para>
/// </summary>
public static class DiagnosisRules
{
    /// <summary>The minimum number of samples from which a latency is judged.</summary>
    internal const int MinSampleCount = 3;

    /// <summary>The share of a limit, 0 to 1, from which a resource counts as nearly exhausted.</summary>
    internal const double NearLimitShare = 0.9;

    private const double LongPauseMs = 1000;
    private const double HighPauseTotalMs = 3000;
    private const double HighGcTotalMs = 6000;
    private const double HighThrottledShare = 0.25;

    // A disk is slow if its latency is both noticeable and several times that of its peers, or if it is high by any standard.
    private const double SlowerThanPeersFactor = 5;
    private const double NoticeableFsyncP50Ms = 20;
    private const double NoticeableFsyncP90Ms = 200;
    private const double HighFsyncP50Ms = 100;

    private const string StallNote = " Its disk and links are not judged, because such stalls make them look slow too.";

    /// <summary>Returns the findings of each node by ID, the most likely cause first. A node without findings has an empty list.</summary>
    public static IReadOnlyDictionary<string, IReadOnlyList<Finding>> Diagnose(IReadOnlyCollection<NodeReport> reports)
    {
        ArgumentNullException.ThrowIfNull(reports);
        var running = reports.Where(report => report.Diagnostics is { } node && FindStall(node.Process) is null).ToList();

        // A node without its sidecar loses all its links, which says nothing about the network.
        var links = new LinkRules(running.FindAll(report => report.Diagnostics!.Sidecar?.OutageReason is null));
        return reports.ToDictionary(
            report => report.NodeId,
            IReadOnlyList<Finding> (report) => [.. FindingsOf(report).OfType<Finding>()],
            StringComparer.Ordinal);

        Finding?[] FindingsOf(NodeReport report) => report.Diagnostics is not { } node ? [FindOutage(report, reports)] :
        [
            node.Sidecar?.OutageReason is { } outage ? new Finding(Cause.SidecarOutage, outage) : null,
            node.Disk?.Fault is { } fault ? new Finding(Cause.DiskFault, fault) : null,
            FindStall(node.Process) ?? FindSlowDisk(node, running.Where(peer => peer.NodeId != report.NodeId)),
            links.FindSlowLinks(report.NodeId),
            FindExhaustion(Cause.MemoryLimit, node.Process.MemoryBytes, DisplayFormat.Size)
                ?? FindExhaustion(Cause.MemoryLimit, node.Process.HeapBytes, DisplayFormat.Size, "In use on the managed heap"),
            FindExhaustion(Cause.FileDescriptorLimit, node.Process.FileDescriptors, DisplayFormat.Rounded),
            FindExhaustion(Cause.DiskSpaceLimit, node.Disk?.SpaceBytes, DisplayFormat.Size),
            FindBusyHost(node.Process),
        ];
    }

    private static Finding FindOutage(NodeReport report, IEnumerable<NodeReport> reports)
    {
        var links = reports.Select(peer => peer.LinkTo(report.NodeId)).OfType<PeerDiagnostics>().ToList();
        var suspectingCount = links.Count(link => link.IsSuspect);
        var peerEvidence = links.Count == 0
            ? ""
            : $" Other nodes that get no response from it: {suspectingCount} of {links.Count}.";
        var cause = report.Failure switch
        {
            ReportFailure.TimedOut when suspectingCount > 0 => Cause.Unresponsive,
            ReportFailure.OnlySidecarResponds => Cause.DownBehindSidecar,
            ReportFailure.SidecarUnreachable => Cause.SidecarOutage,
            ReportFailure.NotFoundByDapr => Cause.NotFoundByDapr,
            _ => Cause.Unreachable,
        };

        // Dapr's messages do not end with a period.
        return new Finding(cause, $"{report.Error?.TrimEnd('.')}.{peerEvidence}");
    }

    /// <summary>Finds a reason why the whole process runs too little.</summary>
    private static Finding? FindStall(ProcessDiagnostics process)
    {
        var isThrottled = process.CpuThrottledShare >= HighThrottledShare;
        var isCpuLimited = isThrottled || process.CpuCores.Used >= NearLimitShare * process.CpuCores.Limit;

        // Attribute short pauses to the CPU limit if it is reached, because waiting for the CPU also delays the timer.
        var pauses = process.ProcessPauses;
        if (pauses.LongestMs >= LongPauseMs || (pauses.TotalMs >= HighPauseTotalMs && !isCpuLimited))
        {
            return new Finding(
                Cause.PausedProcess,
                $"The process did not run for {Describe(pauses)}. Garbage collection does not explain this.{StallNote}");
        }

        if (process.GcPauses.LongestMs >= LongPauseMs || process.GcPauses.TotalMs >= HighGcTotalMs)
        {
            return new Finding(
                Cause.GarbageCollection, $"The garbage collector paused the process for {Describe(process.GcPauses)}.{StallNote}");
        }

        var throttling = isThrottled
            ? $", and was throttled in {DiagnosticsFormat.Percent(process.CpuThrottledShare!.Value)} of the scheduling periods"
            : "";
        var usage = DiagnosticsFormat.Usage(process.CpuCores, DiagnosticsFormat.Cores);
        return isCpuLimited ? new Finding(Cause.CpuLimit, $"The process used {usage} in the last minute{throttling}.{StallNote}") : null;
    }

    private static Finding? FindBusyHost(ProcessDiagnostics process) => process.HostCpuShare is >= NearLimitShare and var share
        ? new Finding(
            Cause.BusyHost,
            $"The machine's processors were busy for {DiagnosticsFormat.Percent(share)} of the last minute. "
            + $"This process used {DiagnosticsFormat.Usage(process.CpuCores, DiagnosticsFormat.Cores)}.")
        : null;

    private static string Describe(PauseSummary pauses) =>
        $"{DisplayFormat.Milliseconds(pauses.TotalMs)} of the last minute; "
        + $"the longest pause was {DisplayFormat.Milliseconds(pauses.LongestMs)}";

    private static Finding? FindSlowDisk(DiagnosticsResponse node, IEnumerable<NodeReport> runningPeers)
    {
        if (node.Disk?.Fsync is not { SampleCount: >= MinSampleCount } own)
        {
            return null;
        }

        var others = runningPeers.Select(peer => peer.Diagnostics?.Disk?.Fsync).OfType<LatencySummary>()
            .Where(fsync => fsync.SampleCount >= MinSampleCount).OrderBy(fsync => fsync.P50Ms).ToList();
        var typical = others.Count == 0 ? null : others[(others.Count - 1) / 2];
        var isSlow = own.P50Ms >= HighFsyncP50Ms
            || (own.P50Ms >= NoticeableFsyncP50Ms && own.P50Ms >= SlowerThanPeersFactor * typical?.P50Ms)
            || (own.P90Ms >= NoticeableFsyncP90Ms && own.P90Ms >= SlowerThanPeersFactor * typical?.P90Ms);
        var comparison = typical is null
            ? "No other node has comparable figures."
            : $"On a typical other node, it takes {DiagnosticsFormat.Latency(typical)}.";
        return isSlow ? new Finding(Cause.SlowDisk, $"An fsync takes {DiagnosticsFormat.Latency(own)}. {comparison}") : null;
    }

    private static Finding? FindExhaustion(Cause cause, ResourceUsage? usage, Func<double, string> format, string label = "In use") =>
        usage is { Limit: > 0 } && usage.Used >= NearLimitShare * usage.Limit
            ? new Finding(cause, $"{label}: {DiagnosticsFormat.Usage(usage, format)}.")
            : null;
}
