using DaprDynamo.Contracts.Admin;
using DaprDynamo.HttpApi.Health;
using DaprDynamo.Node.Health;
using DaprDynamo.Portal.Components.Pages.Cluster.Diagnostics;
using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Live.Health;

namespace DaprDynamo.TestKit.Snapshots;

/// <summary>Gives the nodes of a test snapshot the lists that the nodes' real rules derive from it.</summary>
internal static class TestProblems
{
    /// <summary>Lets every responding node judge the snapshot's member list and ring.</summary>
    /// <param name="change">Changes a node's facts first.</param>
    internal static ClusterSnapshot WithProblems(this ClusterSnapshot cluster, Func<NodeFacts, NodeFacts>? change = null)
    {
        var healthy = TestDiagnostics.Healthy(cluster.Nodes.Count);
        change ??= facts => facts;
        return cluster.ReachableNodes.Select(node => node.Name).Aggregate(cluster, (all, nodeId) => all.With(nodeId, node => node with
        {
            Stats = (node.Stats ?? TestStats.Of(1)) with { Problems = ProblemRules.Evaluate(change(FactsOf(nodeId))) },
        }));

        NodeFacts FactsOf(string nodeId)
        {
            var members = cluster.With(nodeId, member => member with { IsSelf = true, Health = MemberHealth.Up }).Members!;
            return new(members, cluster.Ring!, healthy.Single(report => report.NodeId == nodeId).Diagnostics!);
        }
    }

    /// <summary>Changes the facts of only one node.</summary>
    internal static ClusterSnapshot WithProblems(this ClusterSnapshot cluster, string nodeId, Func<NodeFacts, NodeFacts> change) =>
        cluster.WithProblems(facts => facts.NodeId == nodeId ? change(facts) : facts);

    /// <summary>Returns a cluster whose nodes have these measurements, or fail in these ways.</summary>
    internal static ClusterSnapshot Of(List<NodeReport> reports) => reports.Where(report => report.Diagnostics is null)
        .Aggregate(
            TestSnapshots.Of(reports.Count),
            (cluster, lost) => cluster.With(lost.NodeId, node => node with { Feed = FeedState.Lost, Failure = lost.Failure }))
        .WithProblems(facts => facts with { Diagnostics = reports.Single(report => report.NodeId == facts.NodeId).Diagnostics! });

    internal static ClusterStatus Merge(this ClusterSnapshot cluster) =>
        ClusterStatus.Of(cluster.ListNodeProblems(), cluster.Members, cluster.Ring);

    /// <summary>Returns the verdict and the problems, such as "Degraded: member-down node-2 node-3".</summary>
    internal static string Summarize(this ClusterSnapshot cluster)
    {
        var status = cluster.Merge();
        var problems = status.Problems.Select(problem => string.Join(' ', problem.NodeIds.Prepend(problem.Kind)));
        return $"{status.Level}: {string.Join(", ", problems)}".TrimEnd(' ', ':');
    }
}
