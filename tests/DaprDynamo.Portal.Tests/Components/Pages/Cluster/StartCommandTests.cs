using DaprDynamo.Client;
using DaprDynamo.Node.Configuration;
using DaprDynamo.Portal.Components.Pages.Cluster;
using DaprDynamo.Portal.Configuration;
using DaprDynamo.Portal.Live;
using DaprDynamo.TestKit.Snapshots;
using Xunit;
using TransportKind = DaprDynamo.Portal.Configuration.TransportKind;

namespace DaprDynamo.Portal.Tests.Components.Pages.Cluster;

public sealed class StartCommandTests
{
    private static readonly PortalOptions OptionsWithoutTokens = new();

    [Fact]
    public void Start_command_for_a_node_on_another_machine_lists_two_members_as_seeds() => Assert.Equal(
        "daprdynamo node --urls 'http://*:5081' --Dynamo:NodeId=node-4 --Dynamo:AllowAnonymous=true "
        + "--Dynamo:Seeds:0=node-1=http://node-1 --Dynamo:Seeds:1=node-2=http://node-2",
        StartCommand.Build(new RingChange(RingChangeKind.Join, "node-4"), DefaultCluster(), OptionsWithoutTokens, 5081));

    [Fact]
    public void Command_for_a_local_cluster_listens_on_loopback() => Assert.Contains(
        " --urls http://127.0.0.1:5084 --Dynamo:NodeId=node-4 --Dynamo:Seeds:0=node-1=http://127.0.0.1:5081",
        StartCommand.Build(new RingChange(RingChangeKind.Join, "node-4"), LoopbackCluster(), OptionsWithoutTokens, 5084),
        StringComparison.Ordinal);

    [Fact]
    public void Suggested_port_and_its_peer_port_are_both_free() =>
        Assert.Equal(5086, StartCommand.FindPort(LoopbackCluster(), takenPorts: [5084, 6085]));

    [Fact]
    public void Command_for_a_replacement_node_uses_the_zone_of_the_dead_node()
    {
        var cluster = DefaultCluster()
            .With("node-2", node => node with { Feed = FeedState.Lost })
            .With("node-2", member => member with { Zone = "b" });
        var command = StartCommand.Build(
            new RingChange(RingChangeKind.Replace, "node-2", ReplacementId: "node-4"), cluster, OptionsWithoutTokens, 5081);
        Assert.Contains("--Dynamo:NodeId=node-4 ", command, StringComparison.Ordinal);
        Assert.Contains(
            "--Dynamo:Zone=b --Dynamo:Replaces=node-2 --Dynamo:Seeds:0=node-1=http://node-1 --Dynamo:Seeds:1=node-3=http://node-3",
            command,
            StringComparison.Ordinal);
    }

    [Fact]
    public void Command_with_Dapr_starts_a_sidecar()
    {
        var command = StartCommand.Build(
            new RingChange(RingChangeKind.Join, "node-4"), DefaultCluster(), new PortalOptions { Transport = TransportKind.Dapr }, 5081);
        Assert.StartsWith("dapr run --app-id node-4 --app-port 6081 --app-protocol h2c ", command, StringComparison.Ordinal);
        Assert.Contains(" --placement-host-address ' ' --scheduler-host-address ' ' -- ", command, StringComparison.Ordinal);
        Assert.EndsWith(
            " -- daprdynamo node --urls http://127.0.0.1:5081 --Dynamo:Transport=Dapr "
                + "--Dynamo:Seeds:0=node-1 --Dynamo:Seeds:1=node-2",
            command,
            StringComparison.Ordinal);
    }

    [Fact]
    public void Command_includes_non_default_cluster_settings()
    {
        var cluster = DefaultCluster();
        var command = StartCommand.Build(
            new RingChange(RingChangeKind.Join, "node-4"),
            cluster with
            {
                Ring = cluster.Ring! with { ClusterName = "shop", Partitions = 64, Replicas = 5, ReadQuorum = 3, WriteQuorum = 4 },
            },
            OptionsWithoutTokens,
            5081);
        Assert.Contains(
            "--Dynamo:ClusterName=shop --Dynamo:Partitions=64 --Dynamo:Replicas=5 --Dynamo:ReadQuorum=3 --Dynamo:WriteQuorum=4",
            command,
            StringComparison.Ordinal);
    }

    [Fact]
    public void Command_quotes_user_input_for_the_shell() => Assert.Contains(
        @"'--Dynamo:Zone=it'\''s $(here)'",
        StartCommand.Build(new RingChange(RingChangeKind.Join, "node-4", "it's $(here)"), DefaultCluster(), OptionsWithoutTokens, 5081),
        StringComparison.Ordinal);

    /// <summary>Builds a three-node cluster with the default node settings.</summary>
    private static ClusterSnapshot DefaultCluster()
    {
        var cluster = TestSnapshots.Of(3);
        var node = new NodeOptions();
        return cluster with
        {
            Ring = cluster.Ring! with
            {
                ClusterName = node.ClusterName,
                Partitions = node.Partitions,
                Replicas = node.Replicas,
                ReadQuorum = node.ReadQuorum,
                WriteQuorum = node.WriteQuorum,
            },
        };
    }

    private static ClusterSnapshot LoopbackCluster() => new[] { 1, 2, 3 }.Aggregate(
        DefaultCluster(),
        (cluster, number) => cluster.With(
            $"node-{number}",
            node => node with { Address = new NodeAddress($"node-{number}", new Uri($"http://127.0.0.1:{5080 + number}")) }));
}
