using DaprDynamo.Contracts.Admin;
using DaprDynamo.Dapr;
using DaprDynamo.Node.Access;
using DaprDynamo.Node.Configuration;
using DaprDynamo.Node.Diagnostics;
using DaprDynamo.Node.Hosting;
using DaprDynamo.ServiceDefaults.Logging;
using DaprDynamo.ServiceDefaults.Options;
using DaprDynamo.Storage;

namespace DaprDynamo.Node.Admin;

/// <summary>Builds the response of <c>/admin/diagnostics</c>. It sends no request to a peer, and reads no records.</summary>
internal sealed class DiagnosticsReport(
    NodeOptions options,
    RunningNode running,
    ProcessMonitor process,
    LoopMonitor loops,
    RecentWarnings warnings,
    IConfiguration configuration,
    NodeTokens tokens,
    IServiceProvider services)
{
    private readonly SecretRedactor _redactor = new(configuration, () => tokens.Secrets);

    private readonly Dictionary<string, string> _settings = new(EffectiveSettings.Of(options), StringComparer.Ordinal)
    {
        [HostSettings.MinimumLogLevel] = configuration[HostSettings.MinimumLogLevel] ?? "",
    };

    internal DiagnosticsResponse Read() => ReadMeasurements(process.Read(), (running.Store as SqliteRecordStore)?.ReadVolumeSpace()) with
    {
        Warnings =
        [
            .. warnings.Read().Select(warning =>
                new LoggedWarning(warning.At, warning.IsError, _redactor.Redact(warning.Message), warning.Count)),
        ],
    };

    /// <summary>Adds what the node has in memory, except its warnings, to the measurements that need the operating system.</summary>
    internal DiagnosticsResponse ReadMeasurements(ProcessDiagnostics ownProcess, (long FreeBytes, long TotalBytes)? space) => new()
    {
        NodeId = options.NodeId,
        Process = ownProcess,
        Disk = running.Store is SqliteRecordStore store ? ReadDisk(store, space) : null,
        Peers = ReadPeers(),
        Sidecar = options.Transport == TransportKind.Dapr
            ? new SidecarDiagnostics(RedactIfPresent(services.GetRequiredService<SidecarReadiness>().OutageReason))
            {
                ConsulProblem = RedactIfPresent(services.FindRegistrationFault()?.Reason),
            }
            : null,
        Loops = loops.Read(),
        Warnings = [],
        Settings = _settings,
    };

    private static LatencySummary? Summarize(IReadOnlyList<TimeSpan> sorted)
    {
        return sorted.Count == 0 ? null : new LatencySummary(sorted.Count, PercentileMs(0.5), PercentileMs(0.9));

        double PercentileMs(double share) => sorted[(int)Math.Ceiling(sorted.Count * share) - 1].TotalMilliseconds;
    }

    private DiskDiagnostics ReadDisk(SqliteRecordStore store, (long FreeBytes, long TotalBytes)? space) => new(
        new ResourceUsage(space?.TotalBytes - space?.FreeBytes, space?.TotalBytes),
        Summarize(store.ReadFsyncDurations()),
        RedactIfPresent(running.Node.Admin.DiskProblem));

    private List<PeerDiagnostics> ReadPeers()
    {
        var view = running.Membership.Current;
        var admin = running.Node.Admin;
        var peers = view.MemberIds.Where(id => id != options.NodeId).Order(StringComparer.Ordinal).Select(id => view.Members[id]).ToList();
        var roundTripsByOtherZone = peers.Where(peer => view.ConfiguredZoneOf(peer.NodeId) != view.ConfiguredZoneOf(options.NodeId))
            .ToLookup(peer => view.ConfiguredZoneOf(peer.NodeId), peer => admin.ReadShortestRoundTrip(peer.NodeId), StringComparer.Ordinal);
        return peers.ConvertAll(peer =>
            new PeerDiagnostics(peer.NodeId, Summarize(admin.ReadRoundTrips(peer.NodeId)), admin.IsSuspect(peer.NodeId))
            {
                ZoneRoundTripMs = roundTripsByOtherZone[view.ConfiguredZoneOf(peer.NodeId)].Min()?.TotalMilliseconds,
            });
    }

    private string? RedactIfPresent(string? message) => message is null ? null : _redactor.Redact(message);
}
