using System.Net;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.HostTests.PublicApi;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.IntegrationTests.Cluster;

/// <summary>Tests the admin API's key listing on the shared cluster, which also holds the keys of other tests.</summary>
[Collection(FiveNodes.Name)]
[Trait("Tier", "Release")]
public sealed class KeyListTests(FiveNodes nodes, ITestOutputHelper output) : ClusterTest(nodes, output)
{
    private const string Value = """{"a":1}""";

    private readonly string _prefix = $"{Guid.NewGuid():n}/";

    [Fact]
    public async Task Every_node_lists_the_same_keys_with_one_of_five_down()
    {
        string[] users =
        [
            .. Enumerable.Range(0, 60).Select(number => $"{_prefix}user/{number:000}"),
            $"{_prefix}user",
            $"{_prefix}user/",
            $"{_prefix}user/ü",
        ];
        string[] all = [.. users, $"{_prefix}usher", $"{_prefix}zoo", $"{_prefix}a"];
        var deleted = $"{_prefix}user/deleted";
        await ForEachKeyAsync([.. all, deleted], async (key, number) => (await AnyApi(number).PostAsync(key, Value)).ShouldBeJson(201));
        (await AnyApi(0).SendAsync(HttpMethod.Delete, KeyApi.PathOf(deleted))).ShouldBeJson(200);

        await EveryNodeShouldListAsync($"{_prefix}user", users);
        await EveryNodeShouldListAsync($"{_prefix}user/", [.. users.Where(key => key != $"{_prefix}user")]);
        await EveryNodeShouldListAsync(_prefix, all);
        await EveryNodeShouldListAsync($"{_prefix}nothing", []);
        await EveryNodeShouldListAsync("", all, pageSize: 500);

        await Nodes.KillAsync(Nodes.Cluster.Nodes[4]);
        await EveryNodeShouldListAsync($"{_prefix}user", users);
    }

    [Fact]
    public async Task Admin_key_listing_returns_400_for_an_invalid_limit_or_prefix()
    {
        foreach (var query in (string[])["limit=0", "limit=501", $"prefix={new string('x', 1025)}"])
        {
            using var response = await Nodes.Cluster.Http.GetAsync(new Uri(Nodes.Running[0].Address, $"/admin/keys?{query}"));
            Assert.True(response.StatusCode == HttpStatusCode.BadRequest, $"{query}: {response.StatusCode}");
        }
    }

    private async Task EveryNodeShouldListAsync(string prefix, IEnumerable<string> keys, int pageSize = 7)
    {
        // Poll, because each partition is listed by a single replica, which may not have received the latest write yet.
        var expected = keys.Order(StringComparer.Ordinal).ToList();
        foreach (var node in Nodes.Running)
        {
            List<string> listed = [];
            await Poll.UntilAsync(
                async () =>
                {
                    listed = await ListAsync(node, prefix, pageSize);
                    return listed.SequenceEqual(expected);
                },
                () => $"{node.Id} lists {string.Join(' ', listed)}\n{Nodes.Output(20)}");
        }
    }

    /// <summary>Lists all pages through a node, and returns only the keys that this test wrote.</summary>
    private async Task<List<string>> ListAsync(NodeProcess node, string prefix, int pageSize)
    {
        var listed = new List<string>();
        var after = "";
        do
        {
            var page = await node.GetAsync<KeysResponse>(
                $"/admin/keys?prefix={Uri.EscapeDataString(prefix)}&after={Uri.EscapeDataString(after!)}&limit={pageSize}");
            Assert.Empty(page.MissingPartitions);
            Assert.InRange(page.Keys.Count, 0, pageSize);
            var own = page.Keys.Where(key => key.Key.StartsWith(_prefix, StringComparison.Ordinal)).ToList();
            Assert.All(own, key => Assert.Equal((1, (long)Value.Length), (key.Siblings, key.SizeBytes)));
            listed.AddRange(own.Select(key => key.Key));
            after = page.Next;
        }
        while (after is not null);
        return listed;
    }
}
