using DaprDynamo.Contracts.Admin;
using DaprDynamo.HttpApi.Health;
using DaprDynamo.Node.Hosting;
using static DaprDynamo.Contracts.Admin.ClusterProblemKinds;
using static DaprDynamo.Contracts.Admin.ProblemSeverity;
using static DaprDynamo.HttpApi.Health.ProblemFactory;

namespace DaprDynamo.Node.Health;

/// <summary>Finds the certificates and TLS settings that keep nodes from connecting, now or after a restart.</summary>
internal static class TlsRules
{
    // A certificate that expires while its node restarts has the same effect as an expired one.
    private static readonly TimeSpan RestartAllowance = TimeSpan.FromMinutes(5);

    internal static IEnumerable<ClusterProblem> List(TlsFacts tls, string nodeId) =>
    [
        .. CertificateRules.List(tls.Certificates, nodeId),
        .. tls.HandshakeFailures.OrderBy(failure => failure.Key, StringComparer.Ordinal)
            .Select(failure => DescribeFailedHandshake(nodeId, failure.Key, failure.Value)),
    ];

    /// <summary>Withdraws the advice to replace or remove members that a failed handshake proves to be running.</summary>
    internal static ClusterProblem CorrectRemedy(ClusterProblem problem, TlsFacts tls)
    {
        var isCausedByTls = problem.Kind switch
        {
            MemberDown or ReapingOverdue => tls.HandshakeFailures.ContainsKey(problem.NodeId!),
            MostMembersDown => tls.HandshakeFailures.Count > 0,
            _ => false,
        };
        return isCausedByTls ? problem.WithSteps([new("Correct the failed TLS handshakes first: those nodes are running.")]) : problem;
    }

    /// <summary>Lists why a node could not reconnect after a restart.</summary>
    /// <param name="ofPeers">The problems that the other members report. Only they know whether they accept the node's certificate.</param>
    internal static List<string> ListRestartObstacles(TlsFacts tls, string nodeId, IEnumerable<ClusterProblem> ofPeers)
    {
        var ending = tls.Certificates.Lifetimes
            .Where(lifetime => lifetime.Setting.StartsWith(PeerEndpoint.Section, StringComparison.OrdinalIgnoreCase))
            .Where(lifetime => lifetime.NotAfter < tls.Certificates.Now + RestartAllowance);
        var own = List(tls with { Certificates = tls.Certificates with { Lifetimes = [.. ending] } }, nodeId);
        var inbound = ofPeers.Where(problem => problem.Kind == TlsHandshakeFailed && problem.NodeId == nodeId);
        return [.. own.Concat(inbound).Select(problem => problem.Detail).OfType<string>()];
    }

    private static ClusterProblem DescribeFailedHandshake(string nodeId, string peerId, string reason) => Create(
        TlsHandshakeFailed, Warning, peerId, "The TLS handshake fails",
        detail: $"{nodeId} cannot open a connection to {peerId}. {reason.TrimEnd('.')}.",
        impact: "These nodes can use only the connections that are still open, and lose them with a restart.",
        [
            new("Give each node a valid certificate for its advertised host, from a CA in every node's Dynamo:PeerAuthority."),
            new("If you are turning TLS on, undo the last change, and complete each step on all nodes before the next: "
                + "Dynamo:PeerAuthority, then the certificates with Dynamo:PeerTlsOnly=false, then true, and mutual TLS."),
        ]);
}
