using DaprDynamo.Contracts.Admin;
using DaprDynamo.HttpApi.Health;
using DaprDynamo.Portal.Components.Pages.Cluster.Diagnostics;

namespace DaprDynamo.TestKit.Snapshots;

/// <summary>Builds the diagnostics of healthy clusters, and changes them as faults would.</summary>
internal static class TestDiagnostics
{
    internal static List<NodeReport> Healthy(int nodeCount)
    {
        var ids = Enumerable.Range(1, nodeCount).Select(number => $"node-{number}").ToList();
        return [.. ids.Select(id => new NodeReport(id, Healthy(id, ids.Where(peerId => peerId != id))))];
    }

    internal static List<NodeReport> With(
        this List<NodeReport> reports, string nodeId, Func<DiagnosticsResponse, DiagnosticsResponse> change) =>
        [.. reports.Select(report => report.NodeId == nodeId ? report with { Diagnostics = change(report.Diagnostics!) } : report)];

    internal static List<NodeReport> WithProcess(
        this List<NodeReport> reports, string nodeId, Func<ProcessDiagnostics, ProcessDiagnostics> change) =>
        reports.With(nodeId, node => node with { Process = change(node.Process) });

    internal static List<NodeReport> WithFsync(this List<NodeReport> reports, string nodeId, LatencySummary? fsync) =>
        reports.With(nodeId, node => node with { Disk = node.Disk! with { Fsync = fsync } });

    internal static List<NodeReport> WithFailure(this List<NodeReport> reports, string nodeId, ReportFailure failure) =>
        [.. reports.Select(report => report.NodeId == nodeId ? new NodeReport(nodeId, null, failure, "Failed.") : report)];

    /// <summary>Changes the links from and to a node. A null round trip means that the ends suspect each other.</summary>
    internal static List<NodeReport> WithLinks(this List<NodeReport> reports, string nodeId, double? roundTripMs, string? onlyPeerId = null)
    {
        return reports.Aggregate(reports, (all, report) => all.With(report.NodeId, ChangePeers));

        DiagnosticsResponse ChangePeers(DiagnosticsResponse node) =>
            node with { Peers = [.. node.Peers.Select(peer => IsAffected(node.NodeId, peer.NodeId) ? Change(peer) : peer)] };

        bool IsAffected(params string[] ends) => ends.Contains(nodeId) && ends.Contains(onlyPeerId ?? nodeId);

        PeerDiagnostics Change(PeerDiagnostics peer) =>
            peer with { RoundTrip = roundTripMs is { } ms ? new(50, ms, ms) : null, IsSuspect = roundTripMs is null };
    }

    /// <summary>Moves some nodes to a second zone, to which the round trip is steady.</summary>
    internal static List<NodeReport> WithFarZone(this List<NodeReport> reports, double roundTripMs, params string[] farIds)
    {
        return reports.Aggregate(reports, (all, report) => all.With(report.NodeId, ChangePeers));

        DiagnosticsResponse ChangePeers(DiagnosticsResponse node) => node with
        {
            Peers = [.. node.Peers.Select(peer => farIds.Contains(node.NodeId) == farIds.Contains(peer.NodeId) ? peer : MoveAway(peer))],
        };

        PeerDiagnostics MoveAway(PeerDiagnostics peer) =>
            peer with { RoundTrip = new(50, roundTripMs, roundTripMs), ZoneRoundTripMs = roundTripMs - 1 };
    }

    private static DiagnosticsResponse Healthy(string nodeId, IEnumerable<string> peerIds) => new()
    {
        NodeId = nodeId,
        Process = new ProcessDiagnostics
        {
            NodeCount = 1,
            CpuCores = new(0.01, 2),
            MemoryBytes = new(100e6, 1e9),
            FileDescriptors = new(200, 4096),
            GcPauses = new(5, 2),
            ProcessPauses = new(0, 0),
        },
        Disk = new(new(10e9, 100e9), new(100, 2, 4), Fault: null),
        Peers = [.. peerIds.Select(peerId => new PeerDiagnostics(peerId, new(100, 0.4, 0.9), IsSuspect: false))],
        Warnings = [],
        Settings = new Dictionary<string, string> { ["Dynamo:NodeId"] = nodeId, ["Dynamo:MaxHints"] = "1000" },
    };
}
