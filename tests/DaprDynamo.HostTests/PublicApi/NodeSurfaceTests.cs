using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Xunit;

namespace DaprDynamo.HostTests.PublicApi;

/// <summary>Tests a node's health and admin endpoints, and checks that requests are routed according to the ring.</summary>
[Collection(NodeApiCollection.Name)]
public sealed class NodeSurfaceTests(NodeApi target, ITestOutputHelper output) : ApiContract(target, output)
{
    private const int Replicas = 3;
    private const int Partitions = 256;

    private string[] Ids => [.. target.Nodes.Keys];

    [Fact]
    public async Task Stats_include_hint_anti_entropy_repair_and_tombstone_counters()
    {
        var stats = (await Api.SendAsync(HttpMethod.Get, "/admin/stats")).ShouldBeJson(200).Json;

        Assert.Empty(stats.GetProperty("hints").GetProperty("pending").EnumerateObject());
        Assert.True(stats.GetProperty("hints").GetProperty("maxInFlight").GetInt32() > 0);
        Assert.All(
            ["read", "handoff", "exchange"],
            cause => Assert.True(stats.GetProperty("replication").GetProperty("repairs").GetProperty(cause).GetInt64() >= 0));
        Assert.All(
            ["exchanges", "partitionsCompared", "partitionsDifferent"],
            name => Assert.True(stats.GetProperty("antiEntropy").GetProperty(name).GetInt64() >= 0));
        Assert.All(
            ["grace", "memberAway", "replicaDiffers", "hintPending", "memberBusy", "inFlight"],
            reason => Assert.True(stats.GetProperty("tombstones").GetProperty("waiting").GetProperty(reason).GetInt32() >= 0));
    }

    [Fact]
    public async Task Admin_replica_endpoint_returns_the_nodes_local_copy_of_a_key()
    {
        var key = "kept/" + Guid.NewGuid().ToString("n");
        (await Api.PostAsync(key, "[1,2]", "?quorum=3")).ShouldBeJson(201);

        var replicas = 0;
        foreach (var api in EveryNode())
        {
            var replica = (await api.SendAsync(HttpMethod.Get, $"/admin/replica?key={Uri.EscapeDataString(key)}")).ShouldBeJson(200).Json;
            if (replica.GetProperty("isReplica").GetBoolean())
            {
                replicas++;
                Assert.Equal("[1,2]", replica.GetProperty("record").GetProperty("values")[0].GetRawText());
            }
        }

        Assert.Equal(Replicas, replicas);
        (await Api.SendAsync(HttpMethod.Get, "/admin/replica")).ShouldBeProblem(400);
    }

    [Theory]
    [InlineData("/healthz/live")]
    [InlineData("/healthz/ready")]
    public async Task Node_reports_that_it_is_healthy(string path) => (await Api.SendAsync(HttpMethod.Get, path)).ShouldBe(200);

    [Fact]
    public async Task Every_node_knows_all_members()
    {
        foreach (var api in EveryNode())
        {
            var response = (await api.SendAsync(HttpMethod.Get, "/admin/members")).ShouldBe(200);
            Assert.All(Ids, id => Assert.Contains($"\"{id}\"", response.Body, StringComparison.Ordinal));
        }
    }

    [Fact]
    public async Task Every_node_returns_stats()
    {
        foreach (var api in EveryNode())
        {
            (await api.SendAsync(HttpMethod.Get, "/admin/stats")).ShouldBeJson(200);
        }
    }

    [Fact]
    public async Task Every_partition_has_N_replicas_on_which_all_nodes_agree()
    {
        var rings = new List<string[][]>();
        foreach (var api in EveryNode())
        {
            var response = (await api.SendAsync(HttpMethod.Get, "/admin/ring")).ShouldBeJson(200);
            rings.Add(Lists(response.Json.GetProperty("preferenceLists")));
        }

        Assert.Equal(Partitions, rings[0].Length);
        Assert.All(rings[0], list => Assert.Equal(Replicas, list.Take(Replicas).Distinct().Count()));
        Assert.All(rings[0], list => Assert.All(list, id => Assert.Contains(id, Ids)));
        Assert.All(rings, ring => Assert.Equal(rings[0], ring));
    }

    [Theory]
    [InlineData("plain")]
    [InlineData("a/b c")]
    [InlineData("日本語")]
    public async Task Ring_returns_the_primaries_of_a_key(string key)
    {
        var response = (await Api.SendAsync(HttpMethod.Get, $"/admin/ring?key={Uri.EscapeDataString(key)}")).ShouldBeJson(200);

        // With 256 partitions the partition is the first byte of the MD5 of the key.
        var partition = MD5.HashData(Encoding.UTF8.GetBytes(key))[0];
        var primaries = response.Json.GetProperty("key").GetProperty("primaries").EnumerateArray().Select(id => id.GetString());
        Assert.Equal(Lists(response.Json.GetProperty("preferenceLists"))[partition].Take(Replicas), primaries);
    }

    [Fact]
    public async Task Write_is_always_coordinated_by_a_replica_of_the_key()
    {
        foreach (var api in EveryNode())
        {
            var key = NewKey();
            var ring = (await api.SendAsync(HttpMethod.Get, $"/admin/ring?key={key}")).ShouldBeJson(200);
            var primaries = ring.Json.GetProperty("key").GetProperty("primaries").EnumerateArray().Select(id => id.GetString()).ToList();

            var created = (await api.PostAsync(key, "1")).ShouldBeJson(201);

            Assert.Contains(created.Headers["X-Dynamo-Coordinator"], primaries);
            Assert.Contains(primaries, id => created.Headers["X-Dynamo-Replicas"].Contains(id!, StringComparison.Ordinal));
        }
    }

    [Fact]
    public async Task Acknowledged_write_is_readable_from_every_node()
    {
        foreach (var api in EveryNode())
        {
            var key = NewKey();
            (await api.PostAsync(key, "1")).ShouldBeJson(201);
            foreach (var other in EveryNode())
            {
                (await other.GetAsync(key)).ShouldHaveValues("1");
            }
        }
    }

    private static string[][] Lists(JsonElement lists) =>
        [.. lists.EnumerateArray().Select(list => list.EnumerateArray().Select(id => id.GetString()!).ToArray())];

    private IEnumerable<KeyApi> EveryNode() => target.Nodes.Values;
}
