using System.Collections.Immutable;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Membership;
using DaprDynamo.Transport.Carriers;
using DaprDynamo.Transport.Links;

namespace DaprDynamo.Node.Hosting;

/// <summary>
/// Probes the members with new TLS handshakes. Links stay open for months, so an expired certificate or a replaced CA would otherwise show
/// only when a restarted node cannot rejoin. Healthy members are probed in turn, so that the cost does not grow with the cluster.
/// </summary>
internal sealed class PeerTlsMonitor(RunningNode running, ILinkCarrier carrier, BackgroundLoops loops, TimeProvider time)
    : BackgroundService
{
    private static readonly TimeSpan ProbeInterval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(5);

    private volatile ImmutableDictionary<string, string> _failures = ImmutableDictionary<string, string>.Empty;

    /// <summary>Why TLS prevents a new link from this node, by member.</summary>
    internal IReadOnlyDictionary<string, string> Failures => _failures;

    protected override Task ExecuteAsync(CancellationToken stoppingToken) => loops.RunAsync(new("tls-probe", RunAsync), stoppingToken);

    private async Task RunAsync(BackgroundLoop loop, CancellationToken stopping)
    {
        for (var turn = 0; ; turn++)
        {
            await loop.DelayAsync(ProbeInterval, stopping);
            if (carrier is TcpCarrier { UsesTls: true } tcp)
            {
                _failures = await ProbeAsync(tcp, SelectMembers(turn), stopping);
            }

            loop.CompletePass();
        }
    }

    private List<MemberRecord> SelectMembers(int turn)
    {
        var (view, selfId) = (running.Membership.Current, running.Membership.SelfId);
        var peerIds = view.MemberIds.Remove(selfId);

        // Each node starts with its successor, so that the nodes do not all probe the same member.
        var position = turn + view.MemberIds.IndexOf(selfId);
        return [.. peerIds.Where(IsDue).Select(nodeId => view.Members[nodeId])];

        bool IsDue(string nodeId, int index) =>
            index == position % peerIds.Length || _failures.ContainsKey(nodeId) || running.Node.Admin.IsSuspect(nodeId);
    }

    private async Task<ImmutableDictionary<string, string>> ProbeAsync(TcpCarrier tcp, List<MemberRecord> peers, CancellationToken stopping)
    {
        using var timeout = new CancellationTokenSource(ProbeTimeout, time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, stopping);
        var failures = await Task.WhenAll(peers.Select(peer => TlsProbe.FindFailureAsync(tcp, peer.NodeId, peer.Address, linked.Token)));
        return peers.Zip(failures).Where(static pair => pair.Second is not null)
            .ToImmutableDictionary(static pair => pair.First.NodeId, static pair => pair.Second!);
    }
}
