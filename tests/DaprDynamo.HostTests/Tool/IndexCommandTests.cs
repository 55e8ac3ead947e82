using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.Tool.Clients;
using DaprDynamo.Tool.Output;
using Xunit;

namespace DaprDynamo.HostTests.Tool;

/// <summary>Follows an index from the commands <c>index add</c> and <c>index remove</c> to the responses of lists.</summary>
[Collection(WholeProcessCollection.Name)]
public sealed class IndexCommandTests
{
    [Fact]
    [Trait("Tier", "CI")]
    public async Task Index_serves_lists_and_counts_across_a_restart_until_it_is_removed()
    {
        await using var cluster = await TestCluster.StartAsync(1, new Dictionary<string, string?> { ["Dynamo:Storage"] = "Sqlite" });
        using var tool = new ToolRun((ClusterConnectionSettings.AddressVariable, cluster[1].Address.ToString()));
        (await tool.RunAsync("put", "devices/1", """{"site":"berlin"}""")).ShouldSucceed();
        (await tool.RunAsync("put", "devices/2", """{"site":"bonn"}""")).ShouldSucceed();
        await AssertListAsync(cluster[1], isIndexed: false);

        (await tool.RunAsync("index", "add", "devices/", "@['site']")).ShouldSucceed();
        await Poll.UntilAsync(
            async () => (await tool.RunAsync("index", "list")).Output.Contains("ready", StringComparison.Ordinal),
            () => "The index is not built.");
        await cluster.StopAsync("node-1");
        var node = await cluster.RestartAsync("node-1");
        await node.WaitUntilReadyAsync();

        await AssertListAsync(node, isIndexed: true);
        Assert.Equal("@.site", (await tool.RunAsync("index", "list", "--json")).Json[0].GetProperty("path").GetString());
        (await tool.RunAsync("index", "add", "devices/", "@.site")).ShouldSucceed();
        (await tool.RunAsync("index", "add", "devices/", "site")).ShouldEndWith(ExitCodes.BadArguments);
        Assert.NotEqual(ExitCodes.Success, (await tool.RunAsync("index", "remove", "devices", "@.site")).ExitCode);

        (await tool.RunAsync("index", "remove", "devices/", "@.site")).ShouldSucceed();
        await Poll.UntilAsync(async () => (await ListAsync(node, "")).Indexed == false, () => "The index is still in use.");
        Assert.Equal(0, (await tool.RunAsync("index", "list", "--json")).Json.GetArrayLength());
    }

    private static async Task AssertListAsync(TestNode node, bool isIndexed)
    {
        var (page, count) = (await ListAsync(node, ""), await ListAsync(node, "&count=true"));
        Assert.Equal(("devices/1", isIndexed, "@.site"), (Assert.Single(page.Keys), page.Indexed, page.IndexablePath));
        Assert.Equal((1, isIndexed, "@.site"), (count.Count, count.Indexed, count.IndexablePath));
    }

    private static async Task<KeyNamePageResponse> ListAsync(TestNode node, string options) =>
        (await node.Http.GetFromJsonAsync<KeyNamePageResponse>(
            $"/v1?prefix=devices/&filter={Uri.EscapeDataString("@.site == 'berlin'")}{options}"))!;
}
