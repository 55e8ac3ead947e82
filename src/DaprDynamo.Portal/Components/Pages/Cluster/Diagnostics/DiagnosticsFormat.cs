using System.Globalization;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Portal.Components.Shared;

namespace DaprDynamo.Portal.Components.Pages.Cluster.Diagnostics;

/// <summary>Formats a node's measurements.</summary>
internal static class DiagnosticsFormat
{
    internal static string Percent(double share) => string.Create(CultureInfo.InvariantCulture, $"{100 * share:0} %");

    internal static string HostCpu(ProcessDiagnostics process) => process.HostCpuShare is { } share ? Percent(share) : "unknown";

    internal static string Cores(double cores) =>
        string.Create(CultureInfo.InvariantCulture, $"{cores:0.##} {(cores == 1 ? "core" : "cores")}");

    internal static string Milliseconds(double ms) => ms < 1 ? "under 1 ms" : DisplayFormat.Milliseconds(Math.Round(ms));

    internal static string Latency(LatencySummary latency) => $"{Milliseconds(latency.P50Ms)} (p90: {Milliseconds(latency.P90Ms)})";

    internal static string MedianFsync(DiskDiagnostics? disk) => disk switch
    {
        null => "no disk",
        { Fsync: { } fsync } => Milliseconds(fsync.P50Ms),
        _ => "no writes",
    };

    internal static string Usage(ResourceUsage usage, Func<double, string> format) => usage switch
    {
        { Used: { } used, Limit: { } limit } => $"{format(used)} of {format(limit)}",
        { Used: { } used } => $"{format(used)}, limit unknown",
        _ => "not reported by this operating system",
    };

    /// <summary>Explains why there are no diagnostics of a node.</summary>
    internal static string DescribeAbsence(NodeReport? report) => report?.Failure is null ? "not measured yet" : "unknown";
}
