using System.Net;
using System.Text.RegularExpressions;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Core.Membership;
using DaprDynamo.HostTests.ServiceDefaults;
using DaprDynamo.Node.Telemetry;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.Tool.Clients;
using DaprDynamo.Tool.Output;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace DaprDynamo.HostTests.Tool;

/// <summary>Finds problems with <c>status</c>, and mends them as it advises.</summary>
[Collection(WholeProcessCollection.Name)]
public sealed partial class StatusCommandTests
{
    [Fact]
    [Trait("Tier", "Release")]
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
        await Task.WhenAll(Enumerable.Range(1, 3).Select(number => WaitUntilMetricIsOneAsync(cluster, number, "dynamo_members_suspect")));
        Assert.Contains("'daprdynamo remove node-4'", (await tool.RunAsync("status")).Output, StringComparison.Ordinal);
        var table = "";
        await Poll.UntilAsync(
            async () =>
            {
                table = (await tool.RunAsync("members")).ShouldSucceed().Output;
                return table.Count(character => character == '%') == 3;
            },
            () => $"Only the three nodes that respond must show how full their disks are. {table}");
        Assert.DoesNotContain(UpgradeState.PreviousRelease, table, StringComparison.Ordinal);
        (await tool.RunAsync("remove", "node-4", "--yes")).ShouldSucceed();
        await tool.WaitUntilHealthyAsync();

        await cluster.RestartAsync("node-4");
        await WaitUntilMetricIsOneAsync(cluster, 1, "dynamo_members_returned");
        await tool.WaitForProblemAsync("removed-member-running");

        await cluster.StopAsync("node-4");
        await tool.WaitUntilHealthyAsync();
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Old_backup_is_mended_by_a_backup_through_another_node()
    {
        await using var cluster = await TestCluster.StartAsync(3);
        using var tool = ToolFor(cluster[1]);
        await cluster[2].Host.Services.GetRequiredService<LastBackup>().RecordAsync(DateTimeOffset.UtcNow.AddDays(-30), 0);

        var problem = await tool.WaitForProblemAsync("backup-old");
        Assert.Contains("30 days", problem.GetProperty("detail").GetString(), StringComparison.Ordinal);
        (await tool.RunAsync("backup", tool.Folder)).ShouldSucceed();

        await tool.WaitUntilHealthyAsync();
        foreach (var node in cluster.Nodes.Values)
        {
            await Poll.UntilAsync(
                async () => await node.Http.GetFromJsonAsync<StatsResponse>("/admin/stats") is { LastBackupAt: not null } stats
                    && stats.Problems!.All(own => own.Kind != ClusterProblemKinds.BackupOld),
                () => $"{node.Address} does not know of the new backup.");
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Tier", "CI")]
    public async Task One_reachable_address_is_enough_for_the_verdict(bool advertisesAppIds)
    {
        await using var cluster = await TestCluster.StartAsync(3, new Dictionary<string, string?> { ["Dynamo:ApiToken"] = new('a', 32) });
        await using var forward = await ForwardAsync(cluster[1], member => advertisesAppIds
            ? $"http://{member.NodeId}/"
            : $"http://127.0.0.1:{LoopbackPorts.FindFreeRange(1)}/");
        using var tool = new ToolRun((ClusterConnectionSettings.AddressVariable, forward.Urls.Single()));
        await tool.WaitUntilHealthyAsync();

        for (var request = 0; request < 5; request++)
        {
            using var rejected = await cluster.Http.GetAsync(new Uri(cluster[3].Address, "/v1/key"));
            Assert.Equal(HttpStatusCode.Unauthorized, rejected.StatusCode);
        }

        Assert.Equal("""["node-3"]""", (await tool.WaitForProblemAsync("requests-rejected")).GetProperty("nodeIds").GetRawText());
        await cluster.StopAsync("node-2");
        Assert.Equal("""["node-2"]""", (await tool.WaitForProblemAsync("member-down")).GetProperty("nodeIds").GetRawText());
    }

    [Fact]
    public async Task Nodes_add_up_their_failed_and_rejected_requests()
    {
        await using var cluster = await TestCluster.StartAsync(3, new Dictionary<string, string?> { ["Dynamo:ApiToken"] = new('a', 32) });
        using var tool = ToolFor(cluster[1]);

        foreach (var node in cluster.Nodes.Values.Concat(cluster.Nodes.Values))
        {
            using var rejected = await cluster.Http.GetAsync(new Uri(node.Address, "/v1/key"));
            node.Host.Services.GetRequiredService<RequestStatistics>().Add(RequestSeries.Of("list", 503), TimeSpan.Zero);
        }

        await tool.WaitForProblemAsync("requests-rejected");
        Assert.Equal("Warning", (await tool.WaitForProblemAsync("requests-failing")).GetProperty("severity").GetString());
        Assert.Contains("requests-failing", (await tool.RunAsync("status")).Output, StringComparison.Ordinal);
    }

    [Fact]
    public void Every_command_in_a_remedy_is_one_that_the_tool_accepts()
    {
        string[] projects = ["DaprDynamo.Node", "DaprDynamo.HttpApi"];
        var commands = projects.SelectMany(project => Directory.GetFiles(Path.Combine(Programs.RepositoryRoot, "src", project, "Health")))
            .SelectMany(file => CommandOfStep().Matches(File.ReadAllText(file))).Select(match => match.Groups[1].Value).ToList();

        Assert.Contains("backup FILE", commands);
        Assert.All(commands, command => Assert.Empty(ToolRun.CreateCommandTree().Parse(command).Errors));
    }

    private static ToolRun ToolFor(TestNode node) => new((ClusterConnectionSettings.AddressVariable, node.Address.ToString()));

    /// <summary>Serves a node's admin API as a port forward would, behind which the members' own addresses are useless.</summary>
    private static Task<WebApplication> ForwardAsync(TestNode node, Func<MemberResponse, string> addressOf) =>
        AdvertisedAddressTests.ServeAsync(async request =>
        {
            if (request.Path != "/admin/members")
            {
                return Results.Text(await node.Http.GetStringAsync(new Uri(request.Path, UriKind.Relative)), "application/json");
            }

            var members = (await node.Http.GetFromJsonAsync<MembersResponse>("/admin/members"))!;
            return Results.Json(members with { Members = [.. members.Members.Select(one => one with { Address = addressOf(one) })] });
        });

    private static Task WaitUntilMetricIsOneAsync(TestCluster cluster, int number, string name) => Poll.UntilAsync(
        async () => PrometheusText.Parse(await cluster[number].Http.GetStringAsync(new Uri("/metrics", UriKind.Relative)))
            .Any(sample => sample.Name == name && sample.Labels.ContainsValue($"node-{number}") && $"{sample.Value}" == "1"),
        () => $"{name} is not 1. {cluster[number].Output(20)}");

    [GeneratedRegex("""\bRun\(\$?".*?", \$?"([^"]+)"\)""", RegexOptions.Singleline)]
    private static partial Regex CommandOfStep();
}
