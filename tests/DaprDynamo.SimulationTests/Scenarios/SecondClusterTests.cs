using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Runs;
using DaprDynamo.Simulation.Scenarios;
using Xunit;

namespace DaprDynamo.SimulationTests.Scenarios;

/// <summary>Tests nodes that start with an empty disk while the members of their cluster are down.</summary>
public class SecondClusterTests
{
    private static readonly TimeSpan LongEnough = TimeSpan.FromSeconds(30);

    [Theory]
    [InlineData(ClusterCreation.WithSeedMajority)]
    [InlineData(ClusterCreation.Never)]
    [Trait("Tier", "CI")]
    public void Safe_setting_creates_no_second_cluster_whichever_nodes_are_wiped_and_start_first(ClusterCreation creation)
    {
        for (var seed = 1; seed <= 20; seed++)
        {
            var random = new Random(seed);
            using var scenario = Create(random.Next(3, 6), ClusterCreation.WithSeedMajority);
            var nodes = scenario.Cluster.Nodes;
            StartInAnyOrder(scenario, random);
            var clusterId = RunUntilOneCluster(scenario);
            Assert.Equal(OperationStatus.Written, scenario.Put(nodes[0], "old", VersionVector.Empty, quorum: 3).Status);

            // The first seed is wiped in at least every second run. One replica of the key survives.
            var maxWipedCount = creation == ClusterCreation.Never ? 2 : (nodes.Count - 1) / 2;
            var candidates = nodes.OrderBy(node => node == nodes[0] && seed % 2 == 0 ? -1 : random.Next()).ToList();
            candidates.ForEach(static node => node.Crash());
            candidates.ForEach(node => node.Creation = creation);
            candidates.Take(random.Next(1, maxWipedCount + 1)).ToList().ForEach(static node => node.LoseDisk());
            StartInAnyOrder(scenario, random);

            scenario.RunUntil(
                () =>
                {
                    Assert.All(nodes, node => Assert.Equal((seed, clusterId), (seed, node.Engine?.ClusterId ?? clusterId)));
                    return nodes.All(static node => node.Engine is { NotReadyReason: null });
                },
                $"all nodes of seed {seed} are ready");
            Assert.Equal(["old"], Scenario.ValuesOf(scenario.Get(nodes[0], quorum: 3).Versions));
        }
    }

    [Theory]
    [InlineData(ClusterCreation.WithSeedMajority, 5, 2, false)]
    [InlineData(ClusterCreation.WithSeedMajority, 5, 3, true)]
    [InlineData(ClusterCreation.WithSeedMajority, 2, 1, false)]
    [InlineData(ClusterCreation.Never, 3, 3, false)]
    [InlineData(ClusterCreation.IfNoneFound, 3, 1, true)]
    public void Setting_decides_how_many_seeds_create_a_cluster(ClusterCreation creation, int seedCount, int startedCount, bool isCreated)
    {
        using var scenario = Create(seedCount, creation);

        StartAndWait(scenario, scenario.Cluster.Nodes.Take(startedCount));

        Assert.Equal(isCreated, scenario.Cluster.Nodes[0].Engine!.ClusterId is not null);
    }

    [Theory]
    [InlineData(new[] { 1, 4, 5 }, false)]
    [InlineData(new[] { 1, 2, 5 }, true)]
    public void Nodes_behind_a_headless_name_are_no_majority_of_the_listed_seeds(int[] running, bool isCreated)
    {
        using var scenario = Create(5, ClusterCreation.WithSeedMajority);
        var nodes = running.Select(number => scenario.Cluster.Nodes[number - 1]).ToList();
        nodes.ForEach(node => node.Discovery = new DnsSeedDiscovery(
            FixedSeeds.Create(["node-1", "node-2", "node-3", "http://nodes:5081"], node.NodeId, new Uri($"http://{node.Host}")),
            (_, _) => Task.FromResult<IReadOnlyList<string>>(nodes.ConvertAll(static pod => pod.Host))));

        StartAndWait(scenario, nodes);

        Assert.All(nodes, node => Assert.Equal(isCreated, node.Engine!.ClusterId is not null));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Verdict_ends_with_the_older_cluster_although_another_seed_never_starts(bool isUnlisted)
    {
        using var scenario = Scenario.CreateWithoutBootstrap(new(), SeedsOf("node-1", [1, 2, 3]), FixedSeeds.None);
        var (younger, obsolete) = (scenario.Cluster.Nodes[0], scenario.Cluster.Nodes[1]);
        StartAndWait(scenario, [obsolete]);
        obsolete.Crash();
        StartAndWait(scenario, [younger]);
        StartAndWait(scenario, [obsolete]);
        AssertStopped(scenario, younger);

        obsolete.LoseDisk();
        var restarted = isUnlisted ? younger : obsolete;
        restarted.Crash();
        restarted.Discovery = SeedsOf(restarted.NodeId, [1, 3]);
        StartAndWait(scenario, [restarted]);

        Assert.Equal(OperationStatus.Written, scenario.Put(younger, "new", VersionVector.Empty).Status);
    }

    [Fact]
    public void Two_nodes_that_list_only_each_other_are_a_majority()
    {
        using var scenario = Scenario.CreateWithoutBootstrap(new(), SeedsOf("node-1", [2]), SeedsOf("node-2", [1]));
        scenario.Cluster.Nodes.ToList().ForEach(static node => node.Creation = ClusterCreation.WithSeedMajority);

        StartAndWait(scenario, scenario.Cluster.Nodes);

        RunUntilOneCluster(scenario);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(-400)]
    public void Creator_stops_serving_once_its_seeds_respond_from_an_older_cluster(int clockSkewDays)
    {
        using var scenario = Create(3, ClusterCreation.IfNoneFound);
        var (wiped, members) = CreateSecondCluster(scenario, TimeSpan.FromDays(clockSkewDays));

        StartAndWait(scenario, members);

        AssertStopped(scenario, wiped);
        Assert.Equal(["new"], Scenario.ValuesOf(Scenario.StoredAt(wiped)));
        Assert.All(members, member => Assert.Equal(["old"], Scenario.ValuesOf(scenario.Get(member).Versions)));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(-400)]
    public void Founder_without_seeds_stops_for_good_once_its_older_cluster_calls(int clockSkewDays)
    {
        using var scenario = Scenario.CreateWithoutBootstrap(new(), FixedSeeds.None, SeedsOf("node-2", [1]), SeedsOf("node-3", [1]));
        scenario.Cluster.Nodes.ToList().ForEach(static node => node.Creation = ClusterCreation.WithSeedMajority);
        var (founder, members) = CreateSecondCluster(scenario, TimeSpan.FromDays(clockSkewDays));

        StartAndWait(scenario, members);
        AssertStopped(scenario, founder);
        Assert.All(members, member => Assert.Equal(["old"], Scenario.ValuesOf(scenario.Get(member).Versions)));

        scenario.Cluster.Nodes.ToList().ForEach(static node => node.Crash());
        StartAndWait(scenario, [founder]);
        AssertStopped(scenario, founder);
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(3, true)]
    public void Founder_and_its_joiner_stop_once_they_are_outnumbered_by_their_older_cluster(int returningCount, bool isStopped)
    {
        using var scenario = Scenario.CreateWithoutBootstrap(
            new(), [FixedSeeds.None, .. Enumerable.Range(2, 4).Select(static number => SeedsOf($"node-{number}", [1]))]);
        scenario.Cluster.Nodes.ToList().ForEach(static node => node.Creation = ClusterCreation.WithSeedMajority);
        var (founder, members) = CreateSecondCluster(scenario);
        var joiner = members[0];
        joiner.LoseDisk();
        StartAndWait(scenario, [joiner]);

        StartAndWait(scenario, members.Skip(1).Take(returningCount));

        Assert.All([founder, joiner], node => Assert.Equal(isStopped, scenario.Get(node).Status == OperationStatus.NotServing));
    }

    [Fact]
    public void Creator_that_was_down_when_the_older_cluster_returned_never_serves()
    {
        using var scenario = Create(3, ClusterCreation.IfNoneFound);
        var (wiped, members) = CreateSecondCluster(scenario);
        wiped.Crash();
        StartAndWait(scenario, members);
        scenario.Cluster.Network.Conditions.AddLatency(wiped.NodeId, TimeSpan.FromMilliseconds(100));

        wiped.Start();

        scenario.RunUntil(
            () =>
            {
                Assert.False(wiped.Engine is { NotServingReason: null });
                return wiped.Engine?.OlderClusterSeed is not null;
            },
            "the node has found the older cluster");
    }

    [Fact]
    public void Creator_stays_stopped_after_a_restart_while_the_older_cluster_is_down_again()
    {
        using var scenario = Create(3, ClusterCreation.IfNoneFound);
        var (wiped, members) = CreateSecondCluster(scenario);
        StartAndWait(scenario, members);
        members.ForEach(static member => member.Crash());
        wiped.Crash();

        StartAndWait(scenario, [wiped]);

        AssertStopped(scenario, wiped);
    }

    [Fact]
    public void Creator_serves_its_writes_without_seeds_and_rejoins_with_an_empty_disk()
    {
        using var scenario = Create(3, ClusterCreation.IfNoneFound);
        var (wiped, members) = CreateSecondCluster(scenario);
        StartAndWait(scenario, members);

        Restart(FixedSeeds.None);
        Assert.Equal(["new"], Scenario.ValuesOf(scenario.Get(wiped).Versions));
        Restart(discovery: null);
        AssertStopped(scenario, wiped);

        wiped.LoseDisk();
        wiped.Start();
        RunUntilOneCluster(scenario);
        Assert.Equal(["old"], Scenario.ValuesOf(scenario.Get(wiped, quorum: 3).Versions));

        void Restart(IDiscovery? discovery)
        {
            wiped.Crash();
            wiped.Discovery = discovery;
            StartAndWait(scenario, [wiped]);
        }
    }

    [Fact]
    public void Joiner_stops_too_and_both_resume_once_the_older_cluster_is_gone()
    {
        using var scenario = Create(3, ClusterCreation.IfNoneFound);
        var (wiped, members) = CreateSecondCluster(scenario);
        members[0].LoseDisk();
        StartAndWait(scenario, [members[0]]);
        Assert.Equal(wiped.Engine!.ClusterId, members[0].Engine!.ClusterId);

        StartAndWait(scenario, [members[1]]);
        AssertStopped(scenario, wiped);
        AssertStopped(scenario, members[0]);

        members[1].LoseDisk();
        members[1].Start();
        RunUntilOneCluster(scenario);
        Assert.Equal(["new"], Scenario.ValuesOf(scenario.Get(wiped).Versions));
    }

    [Fact]
    public void Empty_node_does_not_join_a_cluster_that_is_known_to_be_the_second()
    {
        using var scenario = Create(3, ClusterCreation.IfNoneFound);
        var (_, members) = CreateSecondCluster(scenario);
        StartAndWait(scenario, members);
        members.ForEach(static member => member.Crash());
        members[0].LoseDisk();

        StartAndWait(scenario, [members[0]]);

        Assert.Null(members[0].Engine!.ClusterId);
    }

    [Fact]
    public void Of_two_clusters_that_were_created_apart_only_the_younger_stops()
    {
        using var scenario = Scenario.CreateWithoutBootstrap(new(), SeedsOf("node-1", [1, 2]), SeedsOf("node-2", [2, 1]));
        var (younger, older) = (scenario.Cluster.Nodes[0], scenario.Cluster.Nodes[1]);
        StartAndWait(scenario, [older]);
        older.Crash();
        StartAndWait(scenario, [younger]);

        StartAndWait(scenario, [older]);

        AssertStopped(scenario, younger);
        Assert.Null(older.Engine!.NotServingReason);
    }

    [Fact]
    public void Forgotten_directory_at_a_seed_does_not_stop_an_established_cluster()
    {
        using var scenario = Create(3, ClusterCreation.IfNoneFound);
        var nodes = scenario.Cluster.Nodes.ToList();
        StartAndWait(scenario, nodes);
        var forgotten = nodes[2].Disk.TakeSnapshot();
        nodes.ForEach(static node => node.LoseDisk());
        StartAndWait(scenario, [nodes[0]]);
        StartAndWait(scenario, nodes);
        nodes.ForEach(static node => node.Crash());

        nodes[2].RestoreDisk(forgotten);
        StartAndWait(scenario, nodes);

        Assert.NotEqual(nodes[0].Engine!.ClusterId, nodes[2].Engine!.ClusterId);
        Assert.All(nodes.Take(2), static node => Assert.Null(node.Engine!.NotServingReason));
    }

    private static Scenario Create(int nodeCount, ClusterCreation creation)
    {
        var numbers = Enumerable.Range(1, nodeCount).ToList();
        var scenario =
            Scenario.CreateWithoutBootstrap(new StorageNodeOptions(), [.. numbers.Select(number => SeedsOf($"node-{number}", numbers))]);
        scenario.Cluster.Nodes.ToList().ForEach(node => node.Creation = creation);
        return scenario;
    }

    private static FixedSeeds SeedsOf(string selfId, IEnumerable<int> numbers) =>
        FixedSeeds.Create([.. numbers.Select(static number => $"node-{number}")], selfId, new Uri($"http://{selfId}"));

    /// <summary>Stores "old" in a cluster and stops it. The first seed then starts with an empty disk, and stores "new".</summary>
    private static (SimulatedNode Wiped, List<SimulatedNode> Members) CreateSecondCluster(Scenario scenario, TimeSpan clockSkew = default)
    {
        var (wiped, members) = (scenario.Cluster.Nodes[0], scenario.Cluster.Nodes.Skip(1).ToList());
        StartAndWait(scenario, scenario.Cluster.Nodes);
        Assert.Equal(OperationStatus.Written, scenario.Put(wiped, "old", VersionVector.Empty, quorum: 3).Status);
        members.ForEach(static member => member.Crash());
        wiped.LoseDisk();
        wiped.WallClock.Skew = clockSkew;
        StartAndWait(scenario, [wiped]);
        Assert.Equal(OperationStatus.Written, scenario.Put(wiped, "new", VersionVector.Empty).Status);
        return (wiped, members);
    }

    private static void StartInAnyOrder(Scenario scenario, Random random) =>
        scenario.Cluster.Nodes.ToList().ForEach(node => node.StartAfter(random.BetweenMs(0, 45_000)));

    private static void StartAndWait(Scenario scenario, IEnumerable<SimulatedNode> nodes)
    {
        nodes.ToList().ForEach(static node => node.Start());
        scenario.Run(LongEnough);
    }

    private static string RunUntilOneCluster(Scenario scenario)
    {
        scenario.RunUntil(
            () => scenario.Cluster.IsRingStable && scenario.Cluster.Nodes.All(static node => node.Engine!.NotReadyReason is null),
            "all nodes are ready in one cluster");
        return Assert.Single(scenario.Cluster.Nodes.Select(static node => node.Engine!.ClusterId).Distinct())!;
    }

    private static void AssertStopped(Scenario scenario, SimulatedNode node)
    {
        Assert.NotNull(node.Engine!.OlderClusterSeed);
        Assert.NotNull(node.Engine.NotReadyReason);
        Assert.Equal(OperationStatus.NotServing, scenario.Get(node).Status);
        Assert.Equal(OperationStatus.NotServing, scenario.Put(node, "lost", VersionVector.Empty).Status);
    }
}
