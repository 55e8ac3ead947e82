using DaprDynamo.Contracts.Admin;
using DaprDynamo.HttpApi.Provisioning;
using DaprDynamo.Node.Configuration;
using DaprDynamo.Portal.Components.Pages.Cluster;
using DaprDynamo.Portal.Live;
using DaprDynamo.TestKit.Snapshots;
using Xunit;

namespace DaprDynamo.Portal.Tests.Components.Pages.Cluster;

public sealed class StartCommandTests
{
    private static readonly HashSet<int> NoPorts = [];

    [Fact]
    public void Start_command_for_a_node_on_another_machine_lists_two_members_as_seeds() => Assert.Equal(
        "daprdynamo node --urls 'http://*:5081' --Dynamo:NodeId=node-4 "
        + "--Dynamo:Seeds:0=node-1=http://node-1 --Dynamo:Seeds:1=node-2=http://node-2 --Dynamo:AllowAnonymous=true",
        Describe(DefaultCluster(), new() { AllowsAnonymous = true }).Build(NoPorts));

    [Fact]
    public void Command_for_a_local_cluster_listens_on_loopback() => AssertHas(
        " --urls http://127.0.0.1:5084 --Dynamo:NodeId=node-4 --Dynamo:Seeds:0=node-1=http://127.0.0.1:5081",
        Describe(LoopbackCluster()).Build(NoPorts));

    [Fact]
    public void Suggested_port_and_its_peer_port_are_both_free() =>
        AssertHas(" --urls http://127.0.0.1:5086 ", Describe(LoopbackCluster()).Build(new HashSet<int> { 5084, 6085 }));

    [Fact]
    public void Command_for_a_replacement_node_uses_the_zone_of_the_dead_node()
    {
        var cluster = DefaultCluster().With("node-2", member => member with { Zone = "b" });

        var command = StartCommand.Of(new RingChange(RingChangeKind.Replace, "node-2", ReplacementId: "node-4"), cluster)!.Text;

        AssertHas("--Dynamo:NodeId=node-4 --Dynamo:Seeds:0=node-1=http://node-1 --Dynamo:Seeds:1=node-3=http://node-3 ", command);
        AssertHas("--Dynamo:Zone=b --Dynamo:Replaces=node-2", command);
    }

    [Theory]
    [InlineData(false, false, "config.mdns.yaml", "--Dynamo:Seeds:0=node-1 --Dynamo:Seeds:1=node-2")]
    [InlineData(true, false, "config.consul.yaml", "--Dynamo:Discovery=Consul --Dynamo:SidecarInternalPort=14104")]
    [InlineData(true, true, "config.yaml", "--Dynamo:Discovery=Consul --Dynamo:SidecarInternalPort=14104")]
    public void Command_with_Dapr_starts_a_sidecar_like_those_of_the_members(bool usesConsul, bool usesMtls, string file, string discovery)
    {
        var setup = new NodeSetupResponse { UsesDapr = true, UsesConsul = usesConsul, UsesDaprMtls = usesMtls };

        var command = Describe(DefaultCluster(), setup).Build(NoPorts);

        Assert.StartsWith("dapr run --app-id node-4 --app-port 6084 --app-protocol h2c ", command, StringComparison.Ordinal);
        AssertHas(" --dapr-internal-grpc-port 14104 ", command);
        AssertHas($" --config dapr/{file} ", command);
        AssertHas(" --placement-host-address ' ' --scheduler-host-address ' ' -- ", command);
        Assert.EndsWith(
            $" -- daprdynamo node --urls http://127.0.0.1:5084 --Dynamo:Transport=Dapr {discovery}", command, StringComparison.Ordinal);
    }

    [Fact]
    public void Command_includes_non_default_cluster_settings()
    {
        var cluster = DefaultCluster();
        var ring = cluster.Ring! with { ClusterName = "shop", Partitions = 64, Replicas = 5, ReadQuorum = 3, WriteQuorum = 4 };
        AssertHas(
            "--Dynamo:ClusterName=shop --Dynamo:Partitions=64 --Dynamo:Replicas=5 --Dynamo:ReadQuorum=3 --Dynamo:WriteQuorum=4",
            Describe(cluster with { Ring = ring }).Build(NoPorts));
    }

    [Fact]
    public void Command_quotes_user_input_for_the_shell() => AssertHas(
        @"'--Dynamo:Zone=it'\''s $(here)'",
        StartCommand.Of(new RingChange(RingChangeKind.Join, "node-4", "it's $(here)"), DefaultCluster())!.Text);

    private static void AssertHas(string expected, string command) => Assert.Contains(expected, command, StringComparison.Ordinal);

    private static NodeStartCommand Describe(ClusterSnapshot cluster, NodeSetupResponse? setup = null) =>
        new("node-4", cluster.Members! with { Setup = setup }, cluster.Ring!);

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
        (cluster, number) => cluster.With($"node-{number}", member => member with { Address = $"http://127.0.0.1:{5080 + number}" }));
}
