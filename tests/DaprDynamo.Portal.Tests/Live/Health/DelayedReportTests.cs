using DaprDynamo.Contracts.Admin;
using DaprDynamo.HttpApi.Health;
using DaprDynamo.Portal.Components.Pages.Cluster;
using DaprDynamo.Portal.Components.Pages.Overview;
using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Live.Health;
using DaprDynamo.TestKit.Snapshots;
using Xunit;

namespace DaprDynamo.Portal.Tests.Live.Health;

/// <summary>
/// Lets a cluster pass through random faults, and gives the portal each node's report, and the member list, from another moment. Some
/// reports are overdue or missing.
/// </summary>
public sealed class DelayedReportTests
{
    private const int SeedCount = 1500;

    private static readonly Func<MemberResponse, MemberResponse>[] Faults =
    [
        member => member with { Health = MemberHealth.Suspect },
        member => member with { Disk = MemberDisk.Full },
        member => member with { Disk = MemberDisk.Stalled, IsReady = false },
        member => member with { IsReady = false },
        member => member with { IncompleteCopies = new(16, []), IsReady = false },
    ];

    [Fact]
    [Trait("Tier", "CI")]
    public void No_display_says_safe_or_ready_beside_a_known_fault()
    {
        var shown = new HashSet<string>(StringComparer.Ordinal);
        for (var seed = 0; seed < SeedCount; seed++)
        {
            var (cluster, knownFaultyIds) = Observe(new Random(seed));
            var health = ClusterHealth.Evaluate(cluster, RecentErrors.None);
            var rows = RingView.Of(cluster)!.Nodes;
            var namedIds = cluster.Assess().Problems.Where(problem => problem.Condition?.IsFault() == true).SelectMany(it => it.NodeIds);

            Check(!rows.Any(row => row.State == "ready" && namedIds.Contains(row.NodeId)), "a node in the banner is ready");
            Check(rows.Select(row => row.State).SequenceEqual(MemberView.Of(cluster).Select(row => row.State)), "the tables differ");
            Check(rows.All(row => IsNamedAlike(row, cluster.Assess())), "the banner has another word");
            Check(health?.Safety.Level != SafetyLevel.Safe || knownFaultyIds.Count == 0, "the banner says safe");
            Check(
                health?.Safety.Level != SafetyLevel.Critical || health.Effect?.Contains("work", StringComparison.Ordinal) != true,
                "requests are said to work without a quorum");
            foreach (var row in rows.Where(row => row.StopVerdict == SafetyVerdict.Safe))
            {
                var lists = cluster.Ring!.PreferenceLists.Where(list => list.Contains(row.NodeId));
                Check(lists.All(list => list.Except([row.NodeId, .. knownFaultyIds]).Count() >= 2), $"{row.NodeId} is needed");
                Check(cluster.Nodes.Values.All(node => !node.IsStale || knownFaultyIds.Contains(node.Address.Name)), "a report is stale");
                shown.Add(knownFaultyIds.Count == 0 ? "safe" : "safe despite a fault elsewhere");
            }

            shown.UnionWith(rows.Select(row => row.State));

            void Check(bool isTrue, string otherwise) => Assert.True(isTrue, $"Seed {seed}: {otherwise}.");
        }

        HashSet<string> expected = ["safe", "safe despite a fault elsewhere", "ready", "unknown", "not responding", "disk full"];
        Assert.Superset(expected, shown);
    }

    private static bool IsNamedAlike(RingNode row, ClusterAssessment assessment)
    {
        var titles = assessment.ListAbout(row.NodeId)
            .Where(problem => problem.Condition == assessment.ConditionOf(row.NodeId) && problem.Kind != ClusterProblemKinds.NoQuorum)
            .Select(problem => problem.Title).ToList();

        return titles.Count == 0 || titles.Exists(title => title.StartsWith(row.State, StringComparison.OrdinalIgnoreCase));
    }

    /// <returns>The portal's snapshot, and the members that have a fault according to any part of it, except the member list.</returns>
    private static (ClusterSnapshot Cluster, HashSet<string> KnownFaultyIds) Observe(Random random)
    {
        var healthy = TestSnapshots.Of(random.Next(3, 10));
        List<ClusterSnapshot> moments = [healthy];
        for (var step = 0; step < 3; step++)
        {
            var nodeId = random.GetItems([.. healthy.Nodes.Keys], 1)[0];
            moments.Add(random.Next(3) == 0 ? healthy : moments[^1].With(nodeId, random.GetItems(Faults, 1)[0]));
        }

        var reported = moments.ConvertAll(moment => moment.WithProblems());
        var noise = random.Next(3) * 0.15;
        var cluster = healthy with { Members = moments[PickMoment()].Members };
        HashSet<string> faultyIds = [];
        foreach (var nodeId in healthy.Nodes.Keys)
        {
            var moment = PickMoment();
            var node = Degrade(reported[moment].Nodes[nodeId], random.NextDouble() < noise ? random.Next(3) : -1);
            var members = moments[moment].Members!.Members;
            var isDead = members.Any(member => member.NodeId == nodeId && member.Health == MemberHealth.Suspect);
            node = isDead ? node with { Feed = FeedState.Lost } : node;
            cluster = cluster.With(nodeId, (NodeSnapshot _) => node);
            faultyIds.UnionWith(node.Feed switch
            {
                FeedState.Lost => [nodeId],
                FeedState.Live => members.Except(healthy.Members!.Members).Select(member => member.NodeId),
                _ => [],
            });
        }

        return (cluster, faultyIds);

        int PickMoment() => random.NextDouble() < noise ? random.Next(moments.Count) : moments.Count - 1;
    }

    private static NodeSnapshot Degrade(NodeSnapshot node, int how) => how switch
    {
        0 => node with { IsStale = true },
        1 => node with { Feed = FeedState.Connecting, Stats = null },
        2 => node with { Feed = FeedState.Lost },
        _ => node,
    };
}
