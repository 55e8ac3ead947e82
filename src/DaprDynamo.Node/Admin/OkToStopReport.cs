using DaprDynamo.Cluster.Health;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Node.Health;
using DaprDynamo.Node.Hosting;
using DaprDynamo.Node.Telemetry;

namespace DaprDynamo.Node.Admin;

/// <summary>
/// Asks the engine whether this node can safely be stopped or lose its disk, and adds whether TLS would let it reconnect.
/// </summary>
internal sealed class OkToStopReport(RunningNode running, ProblemReport problems)
{
    private static readonly StopVerdict NotChecked =
        new(Safety.Unknown, [], ["The data was not compared, because the request had 'check=stop'."]);

    internal Task<OkToStopResponse> ReadAsync(CancellationToken cancellationToken) =>
        CompleteAsync(running.Node.Admin.CheckStopAsync(cancellationToken), cancellationToken);

    /// <summary>Runs only the cheap half of the check, which leaves the verdict on the disk unknown.</summary>
    internal Task<OkToStopResponse> ReadStopOnlyAsync(CancellationToken cancellationToken)
    {
        return CompleteAsync(CheckAsync(), cancellationToken);

        async Task<StopReport> CheckAsync() => new(await running.Node.Admin.CheckStopOnlyAsync(cancellationToken), NotChecked);
    }

    /// <summary>Judges by what the node already knows. The assessment adds the handshakes that only its peers have seen fail.</summary>
    internal SafetyResponse EstimateStop() => Of(running.Node.Admin.EstimateStop(), ListRestartObstacles(problems.ReadTls(), ofPeers: []));

    private async Task<OkToStopResponse> CompleteAsync(Task<StopReport> check, CancellationToken cancellationToken)
    {
        // A node without TLS need not ask its peers.
        var tls = problems.ReadTls();
        var all = tls.Certificates.Lifetimes.Count == 0 ? null : await problems.ReadAllAsync(cancellationToken);
        var obstacles = ListRestartObstacles(tls, all?.ByNode.SelectMany(static node => node.Value) ?? []);
        var report = await check;
        return new() { NodeId = running.Membership.SelfId, Stop = Of(report.Stop, obstacles), LoseDisk = Of(report.LoseDisk, obstacles) };
    }

    // A node that has left need not come back.
    private List<string> ListRestartObstacles(TlsFacts tls, IEnumerable<ClusterProblem> ofPeers) =>
        running.Membership.Current.MemberIds.Contains(running.Membership.SelfId)
            ? TlsRules.ListRestartObstacles(tls, running.Membership.SelfId, ofPeers)
            : [];

    private SafetyResponse Of(StopVerdict verdict, List<string> obstacles) => new()
    {
        Verdict = ContractEnumMap<Safety, SafetyVerdict>.Of(obstacles.Count == 0 ? verdict.Safety : Safety.Unsafe, SafetyVerdict.Unknown),
        PartitionsAtRisk = verdict.PartitionsAtRisk,
        Reasons = obstacles.Count == 0
            ? verdict.Reasons
            : [$"{running.Membership.SelfId} could not reconnect after a restart.", .. obstacles, .. verdict.Reasons],
        NeedsMoreNodes = verdict.NeedsMoreNodes,
    };
}
