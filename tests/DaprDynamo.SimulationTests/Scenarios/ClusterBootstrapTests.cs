using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Core.Membership;
using DaprDynamo.Simulation.Runs;
using DaprDynamo.Simulation.Scenarios;
using Xunit;

namespace DaprDynamo.SimulationTests.Scenarios;

/// <summary>How nodes bootstrap a cluster from their seed lists.</summary>
public class ClusterBootstrapTests
{
    private static readonly StorageNodeOptions Engine = new();

    [Fact]
    public void Node_that_is_its_own_only_seed_creates_a_cluster()
    {
        using var scenario = Scenario.CreateWithoutBootstrap(Engine, ParseSeedList("localhost=node-1"));

        StartAll(scenario);

        RunUntilOneCluster(scenario);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Wiped_first_seed_creates_no_second_cluster_while_the_members_reject_it(bool losesItsLinks)
    {
        using var scenario =
            Scenario.CreateWithoutBootstrap(Engine, ParseSeedList("node-1 node-2", "node-1"), ParseSeedList("node-1 node-2", "node-2"));
        StartAll(scenario);
        RunUntilOneCluster(scenario);
        var wiped = scenario.NodeOf("node-1");

        wiped.LoseDisk();
        scenario.Cluster.Network.Conditions.RejectedNodeId = wiped.NodeId;
        wiped.Start();
        scenario.Run(TimeSpan.FromSeconds(30));
        scenario.Cluster.Network.Conditions.NodeWithoutOutboundLinks = losesItsLinks ? wiped.NodeId : null;
        scenario.Run(TimeSpan.FromSeconds(30));

        Assert.Null(wiped.Engine!.ClusterId);
        Assert.Contains("node-2 rejected", wiped.Engine!.NotServingReason, StringComparison.Ordinal);
        scenario.Cluster.Network.Conditions.NodeWithoutOutboundLinks = null;
        scenario.Cluster.Network.Conditions.RejectedNodeId = null;
        RunUntilOneCluster(scenario);
    }

    /// <summary>A load balancer would otherwise send all requests to the empty node.</summary>
    [Fact]
    public void Members_become_ready_beside_a_wiped_first_seed_that_created_a_second_cluster()
    {
        using var scenario = Scenario.CreateWithoutBootstrap(
            Engine, [.. Enumerable.Range(1, 3).Select(static number => ParseSeedList("node-1 node-2 node-3", $"node-{number}"))]);
        StartAll(scenario);
        RunUntilOneCluster(scenario);
        var (wiped, members) = (scenario.Cluster.Nodes[0], scenario.Cluster.Nodes.Skip(1).ToList());
        members.ForEach(static member => member.Crash());
        wiped.LoseDisk();
        wiped.Start();
        scenario.RunUntil(() => wiped.Engine is { NotReadyReason: null }, "the wiped node has created a cluster");

        members.ForEach(static member => member.Start());
        scenario.Run(TimeSpan.FromSeconds(90));

        Assert.All(members, static member => Assert.Null(member.Engine!.NotReadyReason));
    }

    [Theory]
    [InlineData("node-2", "node-1")]
    [InlineData("node-2 node-1", "node-1 node-2")]
    [InlineData("node-1 node-2", "node-2 node-1")]
    [InlineData("localhost=node-1 node-2", "localhost=node-2 node-1")]
    [InlineData("node-2", "node-3", "node-1")]
    [InlineData("node-3", "node-3", "node-1 node-2")]
    public void Nodes_with_different_seed_lists_create_one_cluster(params string[] lists)
    {
        using var scenario =
            Scenario.CreateWithoutBootstrap(Engine, [.. lists.Select((list, index) => ParseSeedList(list, $"node-{index + 1}"))]);

        StartAll(scenario);

        RunUntilOneCluster(scenario);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public void Nodes_with_connected_seed_lists_create_one_cluster()
    {
        for (var seed = 1; seed <= 60; seed++)
        {
            var random = new Random(seed);
            using var scenario = Scenario.CreateWithoutBootstrap(Engine, SeedListGenerator.ListsOf(random, random.Next(2, 7)));
            foreach (var node in scenario.Cluster.Nodes)
            {
                node.StartAfter(random.BetweenMs(0, 5_000));
            }

            RunUntilOneCluster(scenario);
        }
    }

    [Fact]
    public void Late_starting_node_at_the_end_of_a_long_seed_list_joins_the_cluster()
    {
        var manySilent = string.Concat(Enumerable.Repeat("node-4 ", 16));
        using var scenario =
            Scenario.CreateWithoutBootstrap(
                Engine,
                ParseSeedList($"node-1 {manySilent}node-2", "node-1"),
                ParseSeedList("node-3"),
                ParseSeedList("node-2"),
                ParseSeedList("node-1"));
        var nodes = scenario.Cluster.Nodes;
        nodes[0].Start();
        scenario.RunUntil(() => nodes[0].Engine?.ClusterId is not null, "the first node creates the cluster");

        // Start two nodes whose seed lists contain only each other.
        nodes[1].Start();
        nodes[2].Start();
        scenario.RunUntil(() => nodes[1].Engine?.ClusterId is not null && nodes[2].Engine?.ClusterId is not null, "the others find it");
        nodes[3].Start();

        RunUntilOneCluster(scenario);
    }

    [Fact]
    public void Voter_that_restarts_before_it_has_joined_creates_no_second_cluster()
    {
        using var scenario = Scenario.CreateWithoutBootstrap(
            Engine, ParseSeedList("node-1 node-2", "node-1"), ParseSeedList("node-3"), ParseSeedList("node-2"));
        var nodes = scenario.Cluster.Nodes;
        nodes[0].Start();
        nodes[1].Start();
        scenario.RunUntil(() => nodes[0].Engine?.ClusterId is not null, "the first node creates the cluster");

        nodes[1].Crash();
        nodes[2].Start();
        scenario.Run(TimeSpan.FromSeconds(3));
        nodes[1].Start();

        RunUntilOneCluster(scenario);
    }

    /// <summary>The node must not create its own cluster, because the unreachable seed may be the node that holds the data.</summary>
    [Fact]
    public void Node_whose_only_seed_is_unreachable_waits_instead_of_creating_a_cluster()
    {
        using var scenario = Scenario.CreateWithoutBootstrap(Engine, ParseSeedList("node-2"), ParseSeedList("node-2"));
        var waiting = scenario.Cluster.Nodes[0];
        var silent = scenario.Cluster.Nodes[1];
        waiting.Start();

        scenario.Run(TimeSpan.FromMinutes(5));
        Assert.StartsWith("No seed has joined a cluster yet. node-2", waiting.Engine!.NotServingReason, StringComparison.Ordinal);

        silent.Start();
        RunUntilOneCluster(scenario);
    }

    [Fact]
    public void First_seed_creates_the_cluster_after_waiting_ten_seconds_for_the_other_seeds()
    {
        using var scenario =
            Scenario.CreateWithoutBootstrap(Engine, ParseSeedList("node-1 node-2", "node-1"), ParseSeedList("node-1 node-2", "node-2"));
        var first = scenario.Cluster.Nodes[0];
        var second = scenario.Cluster.Nodes[1];
        first.Start();
        scenario.Run(TimeSpan.FromSeconds(9));
        Assert.Null(first.Engine!.ClusterId);

        scenario.Run(TimeSpan.FromSeconds(6));
        Assert.NotNull(first.Engine!.ClusterId);

        second.Start();
        RunUntilOneCluster(scenario);
    }

    /// <summary>As with a headless service, the only seed is a DNS name that resolves to all nodes, including the node itself.</summary>
    [Theory]
    [InlineData(0)]
    [InlineData(3)]
    [InlineData(8)]
    public void Nodes_behind_one_DNS_name_create_one_cluster(double secondsUntilAllAreListed)
    {
        Scenario? running = null;
        var lists = Enumerable.Range(1, 3).Select(number => NamedList($"node-{number}")).ToList();
        using var scenario = running = Scenario.CreateWithoutBootstrap(Engine, lists);

        StartAll(scenario);

        RunUntilOneCluster(scenario);

        // Fakes discovery through a DNS name that at first resolves only to the node itself, and later to all three nodes.
        DnsSeedDiscovery NamedList(string self) => new(
            new FixedSeeds([new Seed("dynamo:80", new Uri("http://dynamo"))], isSelfFirst: false),
            (_, _) =>
                Task.FromResult<IReadOnlyList<string>>(
                    running!.Now.TotalSeconds < secondsUntilAllAreListed ? [self] : ["node-1", "node-2", "node-3"]));
    }

    /// <summary>
    /// A starting node must not create a cluster while another node that DNS lists is unreachable, because that other node may already
    /// belong to a cluster.
    /// </summary>
    [Fact]
    public void No_cluster_is_created_while_a_node_listed_in_DNS_is_unreachable()
    {
        var list = new DnsSeedDiscovery(
            new FixedSeeds([new Seed("dynamo:80", new Uri("http://dynamo"))], isSelfFirst: false),
            (_, _) => Task.FromResult<IReadOnlyList<string>>(["node-1", "node-2"]));
        using var scenario = Scenario.CreateWithoutBootstrap(Engine, list, list);
        scenario.Cluster.Nodes[0].Start();

        scenario.Run(TimeSpan.FromMinutes(2));
        Assert.Contains("dynamo:80 (node-2)", scenario.Cluster.Nodes[0].Engine!.NotServingReason, StringComparison.Ordinal);

        scenario.Cluster.Nodes[1].Start();
        RunUntilOneCluster(scenario);
    }

    private static void StartAll(Scenario scenario)
    {
        foreach (var node in scenario.Cluster.Nodes)
        {
            node.Start();
        }
    }

    private static void RunUntilOneCluster(Scenario scenario)
    {
        scenario.RunUntil(() => scenario.Cluster.IsRingStable, "all nodes are in one cluster");
        Assert.Single(scenario.Cluster.Nodes.Select(node => node.Engine!.ClusterId).Distinct());
    }

    /// <summary>
    /// Parses a seed list such as <c>node-1 name=node-2</c>, where each entry is a host or <c>name=host</c>. The node recognizes an entry
    /// as itself only if its name equals <paramref name="self"/>.
    /// </summary>
    private static FixedSeeds ParseSeedList(string list, string self = "")
    {
        var seeds = list.Split(' ').Select(entry => entry.Split('=')).Select(entry => new Seed(entry[0], new Uri($"http://{entry[^1]}")))
            .ToList();
        return new FixedSeeds([.. seeds.Where(seed => seed.Name != self)], isSelfFirst: seeds[0].Name == self);
    }
}
