using DaprDynamo.Contracts.Admin;

namespace DaprDynamo.Portal.Components.Pages.Cluster.Diagnostics;

/// <summary>
/// Applies hysteresis to a node's measurements: a figure keeps its displayed value until the measured one differs materially. Figures such
/// as CPU usage jitter even on an idle node, and would otherwise make every open page render after every poll.
/// </summary>
internal static class ReportSmoothing
{
    // A figure changes if it differs from the displayed one by more than this share, and by more than the tolerance of its kind.
    private const double MinRelativeChange = 0.2;

    // A resource's usage also changes if it differs by this share of the limit, so that the approach to a limit is never hidden.
    private const double MinChangeAsShareOfLimit = 0.02;

    private const double CpuToleranceCores = 0.05;
    private const double ThrottlingTolerance = 0.05;
    private const double SizeToleranceBytes = 32 * 1024 * 1024;
    private const double DescriptorTolerance = 25;
    private const double GcToleranceMs = 50;
    private const double PauseToleranceMs = 250;
    private const double P50ToleranceMs = 2;
    private const double P90ToleranceMs = 10;

    /// <summary>Returns the diagnostics to display. They equal <paramref name="shown"/> if nothing has changed materially.</summary>
    /// <param name="shown">The previous result of this method; null if there is none.</param>
    /// <param name="latest">The node's latest response.</param>
    internal static DiagnosticsResponse Apply(DiagnosticsResponse? shown, DiagnosticsResponse latest)
    {
        shown ??= latest;
        var shownPeers = shown.Peers.ToLookup(peer => peer.NodeId, StringComparer.Ordinal);
        var peers = latest.Peers.Select(peer => Smooth(shownPeers[peer.NodeId].FirstOrDefault(), peer)).ToList();
        return latest with
        {
            Process = Smooth(shown.Process, latest.Process),
            Disk = Smooth(shown.Disk, latest.Disk),

            // Reuse unchanged collections, because records compare them by reference.
            Peers = peers.SequenceEqual(shown.Peers) ? shown.Peers : peers,
            Warnings = latest.Warnings.SequenceEqual(shown.Warnings) ? shown.Warnings : latest.Warnings,
            Settings = latest.Settings.SequenceEqual(shown.Settings) ? shown.Settings : latest.Settings,
        };
    }

    private static ProcessDiagnostics Smooth(ProcessDiagnostics shown, ProcessDiagnostics latest) => latest with
    {
        CpuCores = Smooth(shown.CpuCores, latest.CpuCores, CpuToleranceCores),
        CpuThrottledShare = Differs(shown.CpuThrottledShare, latest.CpuThrottledShare, ThrottlingTolerance)
            ? latest.CpuThrottledShare
            : shown.CpuThrottledShare,
        MemoryBytes = Smooth(shown.MemoryBytes, latest.MemoryBytes, SizeToleranceBytes),
        HeapBytes = shown.HeapBytes is null || latest.HeapBytes is null
            ? latest.HeapBytes
            : Smooth(shown.HeapBytes, latest.HeapBytes, SizeToleranceBytes),
        FileDescriptors = Smooth(shown.FileDescriptors, latest.FileDescriptors, DescriptorTolerance),
        GcPauses = Smooth(shown.GcPauses, latest.GcPauses, GcToleranceMs),
        ProcessPauses = Smooth(shown.ProcessPauses, latest.ProcessPauses, PauseToleranceMs),
    };

    private static DiskDiagnostics? Smooth(DiskDiagnostics? shown, DiskDiagnostics? latest) => shown is null || latest is null
        ? latest
        : latest with
        {
            SpaceBytes = Smooth(shown.SpaceBytes, latest.SpaceBytes, SizeToleranceBytes),
            Fsync = Smooth(shown.Fsync, latest.Fsync, P90ToleranceMs),
        };

    // Ignores the 90th percentile of the round trips, which no page displays.
    private static PeerDiagnostics Smooth(PeerDiagnostics? shown, PeerDiagnostics latest) => latest with
    {
        RoundTrip = Smooth(shown?.RoundTrip, latest.RoundTrip, p90ToleranceMs: double.PositiveInfinity),
        ZoneRoundTripMs = Differs(shown?.ZoneRoundTripMs, latest.ZoneRoundTripMs, P50ToleranceMs)
            ? latest.ZoneRoundTripMs
            : shown?.ZoneRoundTripMs,
    };

    private static ResourceUsage Smooth(ResourceUsage shown, ResourceUsage latest, double tolerance)
    {
        var hasChanged = Differs(shown.Limit, latest.Limit, tolerance: 0)
            || Differs(shown.Used, latest.Used, tolerance)
            || Math.Abs((shown.Used - latest.Used) ?? 0) > MinChangeAsShareOfLimit * latest.Limit;
        return hasChanged ? latest : shown;
    }

    private static PauseSummary Smooth(PauseSummary shown, PauseSummary latest, double toleranceMs) =>
        Differs(shown.TotalMs, latest.TotalMs, toleranceMs) || Differs(shown.LongestMs, latest.LongestMs, toleranceMs) ? latest : shown;

    private static LatencySummary? Smooth(LatencySummary? shown, LatencySummary? latest, double p90ToleranceMs)
    {
        var hasChanged = Differs(shown?.P50Ms, latest?.P50Ms, P50ToleranceMs)
            || Differs(shown?.P90Ms, latest?.P90Ms, p90ToleranceMs)
            || (shown?.SampleCount >= DiagnosisRules.MinSampleCount) != (latest?.SampleCount >= DiagnosisRules.MinSampleCount);
        return hasChanged ? latest : shown;
    }

    private static bool Differs(double? shown, double? latest, double tolerance) => shown is { } old && latest is { } current
        ? Math.Abs(current - old) > Math.Max(tolerance, MinRelativeChange * old)
        : shown.HasValue != latest.HasValue;
}
