using DaprDynamo.Contracts.Admin;
using DaprDynamo.HttpApi.Health;
using DaprDynamo.Node.Health;
using DaprDynamo.Portal.Components.Pages.Cluster.Diagnostics;
using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Live.Health;

namespace DaprDynamo.TestKit.Snapshots;

/// <summary>Gives the nodes of a test snapshot the lists that the nodes' real rules derive from it, and their stop verdicts.</summary>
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
            Stats = Report(node.Stats ?? TestStats.Of(1), change(FactsOf(nodeId))),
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

    /// <summary>Returns the verdict and the problems, such as "Degraded: member-down node-2 node-3".</summary>
    internal static string Summarize(this ClusterSnapshot cluster)
    {
        var status = cluster.Assess();
        var problems = status.Problems.Select(problem => string.Join(' ', problem.NodeIds.Prepend(problem.Kind)));
        return $"{status.Level}: {string.Join(", ", problems)}".TrimEnd(' ', ':');
    }

    /// <summary>Like a real node, this one is unsafe to stop if one of its partitions has too few other replicas without a fault.</summary>
    private static StatsResponse Report(StatsResponse stats, NodeFacts facts)
    {
        var faultyIds = facts.Members.Members.Where(member => MemberConditions.Of(member).IsFault())
            .Select(member => member.NodeId).ToList();
        var atRisk = facts.Ring.PreferenceLists.Index()
            .Where(list => list.Item.Contains(facts.NodeId) && list.Item.Except([facts.NodeId, .. faultyIds]).Count()
                < ReplicaAvailability.CountNeededCopies(facts.Ring, list.Item.Count))
            .Select(list => list.Index).ToList();
        SafetyResponse stop = new()
        {
            Verdict = atRisk.Count == 0 ? SafetyVerdict.Safe : SafetyVerdict.Unsafe,
            PartitionsAtRisk = atRisk,
            Reasons = atRisk.Count == 0 ? [] : [.. faultyIds.Select(faultyId => $"{faultyId} is not responding.")],
        };
        return stats with { Problems = ProblemRules.Evaluate(facts), Stop = stop };
    }
}
