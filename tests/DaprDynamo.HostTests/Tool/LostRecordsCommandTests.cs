using System.Net;
using System.Text.Json.Nodes;
using DaprDynamo.Node.Configuration;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.Tool.Clients;
using DaprDynamo.Tool.Output;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace DaprDynamo.HostTests.Tool;

/// <summary>Follows a lost record through the listing, the metrics, the admin API and the command <c>lost-records</c>.</summary>
[Collection(WholeProcessCollection.Name)]
public sealed class LostRecordsCommandTests
{
    [Fact]
    public async Task Lost_record_is_reported_across_restarts_until_it_is_acknowledged()
    {
        await using var cluster = await TestCluster.StartAsync(1, new Dictionary<string, string?> { ["Dynamo:Storage"] = "Sqlite" });
        using var tool = new ToolRun((ClusterConnectionSettings.AddressVariable, cluster[1].Address.ToString()));
        (await tool.RunAsync("put", "orders/7", "precious", "--text")).ShouldSucceed();
        var path = Path.Combine(cluster[1].Host.Services.GetRequiredService<NodeOptions>().DataDirectory, "store.db");
        await cluster.StopAsync("node-1");
        var bytes = await File.ReadAllBytesAsync(path);
        bytes[bytes.AsSpan().IndexOf("precious"u8)] ^= 1;
        await File.WriteAllBytesAsync(path, bytes);
        var node = await cluster.RestartAsync("node-1");
        await Poll.UntilAsync(() => node.Output(100).Contains("orders%2F7", StringComparison.Ordinal), () => node.Output(20));

        await cluster.StopAsync("node-1");
        node = await cluster.RestartAsync("node-1");
        await node.WaitUntilReadyAsync();

        Assert.Equal(1, await ReadCoverageAsync(node));
        var metrics = await node.Http.GetStringAsync(new Uri("/metrics", UriKind.Relative));
        Assert.Matches(@"(?m)^dynamo_records_lost_unacknowledged(\{.*\})? 1\b", metrics);
        var remedy = (await tool.WaitForProblemAsync("records-lost")).GetProperty("remedy").GetString();
        Assert.Contains("'daprdynamo lost-records --acknowledge'", remedy, StringComparison.Ordinal);
        Assert.Matches(@"(?m)^dynamo_problem_severity\{.*kind=""records-lost"".*\} 3\b", metrics);
        var shown = (await tool.RunAsync("lost-records", "--json")).ShouldSucceed().Json;
        Assert.Equal("orders/7", shown[0].GetProperty("keys")[0].GetString());
        (await tool.RunAsync("lost-records", "--acknowledge")).ShouldEndWith(ExitCodes.BadArguments);
        (await tool.RunAsync("lost-records", "node-9")).ShouldEndWith(ExitCodes.NotFound);
        Assert.Equal(HttpStatusCode.BadRequest, await AcknowledgeAsync(node, ""));
        Assert.Equal(HttpStatusCode.Conflict, await AcknowledgeAsync(node, "?total=0"));
        Assert.Equal(1, await ReadCoverageAsync(node));

        (await tool.RunAsync("lost-records", "--acknowledge", "--yes")).ShouldSucceed();

        Assert.Equal(0, await ReadCoverageAsync(node));
        Assert.DoesNotContain("records-lost", (await tool.RunAsync("status", "--json")).Output, StringComparison.Ordinal);
    }

    private static async Task<long?> ReadCoverageAsync(TestNode node) =>
        (long?)(await node.Http.GetFromJsonAsync<JsonNode>("/v1?values=true&allReplicas=true"))!["coverage"]!["lostRecords"];

    private static async Task<HttpStatusCode> AcknowledgeAsync(TestNode node, string query)
    {
        using var response = await node.Http.PostAsync(new Uri($"/admin/lost-records/acknowledge{query}", UriKind.Relative), null);
        return response.StatusCode;
    }
}
