using System.Text.RegularExpressions;
using DaprDynamo.HostTests.ServiceDefaults;
using DaprDynamo.LocalCluster.Clients;
using DaprDynamo.LocalCluster.Output;
using DaprDynamo.Node.Telemetry;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.TestKit.Processes;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace DaprDynamo.HostTests.Tool;

/// <summary>Finds problems with <c>status</c>, and mends them as it advises.</summary>
[Collection(WholeProcessCollection.Name)]
public sealed partial class StatusCommandTests
{
    [Fact]
    public async Task Dead_member_is_reported_and_again_if_it_runs_after_its_removal()
    {
        await using var cluster = await TestCluster.StartAsync(
            4, new Dictionary<string, string?> { ["Dynamo:Storage"] = "Sqlite", ["Dynamo:Partitions"] = "16" });
        using var tool = ToolFor(cluster[1]);
        await tool.WaitUntilHealthyAsync();

        await cluster.StopAsync("node-4");
        Assert.Equal("node-4", (await tool.WaitForProblemAsync("member-down")).GetProperty("nodeIds")[0].GetString());
        var text = (await tool.RunAsync("status")).ShouldEndWith(ExitCodes.Unhealthy).Output;
        Assert.StartsWith("Degraded", text, StringComparison.Ordinal);
        (await tool.RunAsync("members")).ShouldSucceed();
        await WaitUntilMetricIsOneAsync(cluster[1], "dynamo_members_suspect");
        (await tool.RunAsync("remove", "node-4", "--yes")).ShouldSucceed();
        await tool.WaitUntilHealthyAsync();

        await cluster.RestartAsync("node-4");
        await WaitUntilMetricIsOneAsync(cluster[1], "dynamo_members_returned");
        await tool.WaitForProblemAsync("removed-member-running");

        await cluster.StopAsync("node-4");
        await tool.WaitUntilHealthyAsync();
    }

    [Fact]
    public async Task Old_backup_is_mended_by_a_backup_through_another_node()
    {
        await using var cluster = await TestCluster.StartAsync(3);
        using var tool = ToolFor(cluster[1]);
        await cluster[2].Host.Services.GetRequiredService<LastBackup>().RecordAsync(DateTimeOffset.UtcNow.AddDays(-30));

        var problem = await tool.WaitForProblemAsync("backup-old");
        Assert.Contains("30 days", problem.GetProperty("detail").GetString(), StringComparison.Ordinal);
        (await tool.RunAsync("backup", tool.Folder)).ShouldSucceed();

        await tool.WaitUntilHealthyAsync();
    }

    [Fact]
    public async Task Node_counts_its_failed_and_rejected_requests()
    {
        await using var cluster = await TestCluster.StartAsync(1, new Dictionary<string, string?> { ["Dynamo:ApiToken"] = new('a', 32) });
        using var tool = ToolFor(cluster[1]);

        for (var request = 0; request < 5; request++)
        {
            using var rejected = await cluster.Http.GetAsync(new Uri(cluster[1].Address, "/v1/key"));
            cluster[1].Host.Services.GetRequiredService<RequestStatistics>().Add(RequestSeries.Of("list", 503), TimeSpan.Zero);
        }

        await tool.WaitForProblemAsync("requests-rejected");
        await tool.WaitForProblemAsync("requests-failing");
    }

    [Fact]
    public async Task Address_without_a_node_is_unreachable()
    {
        using var tool = new ToolRun((ClusterConnectionSettings.AddressVariable, $"http://127.0.0.1:{LoopbackPorts.FindFreeRange(1)}"));

        var result = (await tool.RunAsync("status", "--json")).ShouldEndWith(ExitCodes.Unavailable);

        Assert.Equal("Unreachable", result.Json.GetProperty("health").GetString());
    }

    [Fact]
    public void Every_command_in_a_remedy_is_one_that_the_tool_accepts()
    {
        var commands = Directory.GetFiles(Path.Combine(Programs.RepositoryRoot, "src", "DaprDynamo.Node", "Health"))
            .SelectMany(file => QuotedCommand().Matches(File.ReadAllText(file))).Select(match => match.Groups[1].Value).ToList();

        Assert.NotEmpty(commands);
        Assert.All(commands, command => Assert.Empty(ToolRun.CreateCommandTree().Parse(command).Errors));
    }

    private static ToolRun ToolFor(TestNode node) => new((ClusterConnectionSettings.AddressVariable, node.Address.ToString()));

    private static Task WaitUntilMetricIsOneAsync(TestNode node, string name) => Poll.UntilAsync(
        async () => PrometheusText.Parse(await node.Http.GetStringAsync(new Uri("/metrics", UriKind.Relative)))
            .Any(sample => sample.Name == name && sample.Labels.ContainsValue("node-1") && $"{sample.Value}" == "1"),
        () => $"{name} is not 1. {node.Output(20)}");

    [GeneratedRegex("'daprdynamo ([^']+)'")]
    private static partial Regex QuotedCommand();
}
