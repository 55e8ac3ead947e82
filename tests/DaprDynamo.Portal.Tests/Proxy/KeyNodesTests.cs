using System.Security.Cryptography;
using DaprDynamo.Client;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Core.Ring;
using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Proxy;
using DaprDynamo.TestKit.Snapshots;
using Xunit;

namespace DaprDynamo.Portal.Tests.Proxy;

public sealed class KeyNodesTests
{
    private const int Partitions = 4;

    private static readonly Key Cart = Key.FromText("cart");

    [Fact]
    public void Proxy_tries_the_replicas_of_the_key_before_other_nodes() =>
        Assert.Equal(["n4", "n2", "n3", "n1", "n5"], Order(Snapshot(["n4", "n2", "n3"]), Cart));

    [Fact]
    public void Proxy_tries_an_unreachable_member_last() =>
        Assert.Equal(["n2", "n3", "n1", "n5", "n4"], Order(WithFeedState(Snapshot(["n4", "n2", "n3"]), "n4", FeedState.Lost), Cart));

    [Fact]
    public void Proxy_tries_live_members_before_a_member_that_it_is_still_connecting_to() =>
        Assert.Equal(["n4", "n2", "n1", "n5", "n3"], Order(WithFeedState(Snapshot(["n4", "n2", "n3"]), "n3", FeedState.Connecting), Cart));

    [Fact]
    public void Proxy_tries_a_member_last_whose_statistics_are_overdue()
    {
        var cluster = Snapshot(["n4", "n2", "n3"]);

        cluster = cluster with { Nodes = cluster.Nodes.SetItem("n4", cluster.Nodes["n4"] with { IsStale = true }) };

        Assert.Equal(["n2", "n3", "n1", "n5", "n4"], Order(cluster, Cart));
    }

    [Fact]
    public void Proxy_avoids_a_member_that_has_failed_or_is_busy_until_its_next_report()
    {
        var live = new LiveCluster();
        live.Update(_ => Snapshot(["n4", "n2", "n3"]));
        var nodes = new KeyNodes(live);
        var failed = live.Current.Nodes["n4"].Address;

        nodes.OnFailure(failed);
        nodes.OnResponse(live.Current.Nodes["n2"].Address, retryAfter: TimeSpan.FromSeconds(1));
        Assert.Equal(["n3", "n1", "n5", "n2", "n4"], nodes.InPreferenceOrder(live.Current, Cart, []).Select(node => node.Name));

        live.UpdateNode(failed, node => node with { Stats = TestStats.Of(uptimeSeconds: 1) });
        Assert.Equal(["n4", "n3", "n1", "n5", "n2"], nodes.InPreferenceOrder(live.Current, Cart, []).Select(node => node.Name));
    }

    [Fact]
    public void Proxy_considers_all_nodes_for_a_request_without_a_key() =>
        Assert.Equal(["n1", "n2", "n3", "n4", "n5"], Order(Snapshot(["n4", "n2", "n3"]), key: null));

    [Fact]
    public void Configured_nodes_are_used_until_the_ring_is_known() =>
        Assert.Equal(
            ["http://10.0.0.1:5081/"],
            new KeyNodes(new())
                .InPreferenceOrder(ClusterSnapshot.Empty, Cart, [new NodeAddress("node-1", new Uri("http://10.0.0.1:5081"))])
                .Select(node => node.Uri.ToString()));

    private static IEnumerable<string> Order(ClusterSnapshot cluster, Key? key) =>
        new KeyNodes(new()).InPreferenceOrder(cluster, key, []).Select(node => node.Name);

    private static ClusterSnapshot Snapshot(string[] replicas)
    {
        // With four partitions, the top two bits of the key's hash select the partition.
        var partition = MD5.HashData("cart"u8)[0] >> 6;
        var cluster = ClusterSnapshot.Empty with
        {
            Ring = new RingResponse
            {
                ClusterName = "test",
                Partitions = Partitions,
                Replicas = 3,
                ReadQuorum = 2,
                WriteQuorum = 2,
                Digest = "",
                Epoch = 1,
                IsChanging = false,
                Members = [],
                PreferenceLists = [.. Enumerable.Range(0, Partitions).Select(number => number == partition ? replicas : ["n1"])],
                Balance = new(1, 1),
            },
        };
        return Enumerable.Range(1, 5).Aggregate(cluster, (known, number) => WithFeedState(known, $"n{number}", FeedState.Live));
    }

    private static ClusterSnapshot WithFeedState(ClusterSnapshot cluster, string nodeId, FeedState feed) => cluster with
    {
        Nodes = cluster.Nodes.SetItem(
            nodeId, new NodeSnapshot(new NodeAddress(nodeId, new Uri($"http://{nodeId}")), feed, DateTimeOffset.UnixEpoch)),
    };
}
