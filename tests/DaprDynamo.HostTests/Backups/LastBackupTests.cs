using System.Net;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.HostTests.Tool;
using DaprDynamo.Node.Telemetry;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.Tool.Clients;
using DaprDynamo.Tool.Output;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace DaprDynamo.HostTests.Backups;

/// <summary>Follows the time of a backup from the tool to a node's statistics and metrics.</summary>
[Collection(WholeProcessCollection.Name)]
public sealed class LastBackupTests
{
    [Fact]
    public async Task Only_a_stored_backup_of_all_keys_is_recorded_and_survives_a_restart()
    {
        await using var cluster = await TestCluster.StartAsync(1, new Dictionary<string, string?> { ["Dynamo:Storage"] = "Sqlite" });
        using var tool = new ToolRun((ClusterConnectionSettings.AddressVariable, cluster[1].Address.ToString()));
        (await tool.RunAsync("backup", tool.Folder, "--prefix", "orders/")).ShouldSucceed();
        (await tool.RunAsync("backup", "-")).ShouldSucceed();
        using var invalid = await cluster[1].Http.PostAsync(new Uri("/backups?ageSeconds=-1", UriKind.Relative), null);
        var foreign = await new BackupReporter(cluster.Http, [cluster[1].Address], null).ReportAsync("other", default, default);
        Assert.Equal((HttpStatusCode.BadRequest, "The server responded with 421."), (invalid.StatusCode, foreign));
        Assert.Null(await ReadTimeAsync(cluster[1]));

        var before = DateTimeOffset.UtcNow;
        (await tool.RunAsync("backup", Path.Combine(tool.Folder, "a.backup"))).ShouldSucceed();
        var ofFile = await ReadTimeAsync(cluster[1]);
        (await tool.RunAsync("backup", tool.Folder)).ShouldSucceed();
        var ofFolder = await ReadTimeAsync(cluster[1]);
        await cluster.StopAsync("node-1");
        var node = await cluster.RestartAsync("node-1");
        await node.Host.Services.GetRequiredService<StoreMetrics>().SampleAsync();

        Assert.InRange(ofFile!.Value, before.AddSeconds(-1), DateTimeOffset.UtcNow);
        Assert.NotEqual(ofFile, ofFolder);
        Assert.Equal(ofFolder, await ReadTimeAsync(node));
        var metrics = await node.Http.GetStringAsync(new Uri("/metrics", UriKind.Relative));
        Assert.Matches($@"(?m)^dynamo_backup_last_complete_seconds(\{{.*\}})? {ofFolder!.Value.ToUnixTimeSeconds()}\b", metrics);
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(1, true)]
    [InlineData(90, false)]
    public async Task Backup_of_two_hours_ago_is_old_only_if_its_follower_is_an_hour_late(int intervalMinutes, bool isOld)
    {
        await using var cluster = await TestCluster.StartAsync(1);
        await using var clients = await ClusterClients.ConnectAsync(
            new([cluster[1].Address], ApiToken: null, ClusterToken: null), ClusterApi.Admin, timeoutMs: null, default);
        var members = await clients.Admin.ReadMembersAsync(clients.Node);
        var reporter = clients.Backups with { Interval = TimeSpan.FromMinutes(intervalMinutes) };

        Assert.Null(await reporter.ReportAsync(members.Formation!, TimeSpan.FromHours(2), default));

        var report = await cluster[1].Http.GetFromJsonAsync<ProblemsResponse>("/admin/problems");
        Assert.Equal(isOld, report!.ByNode["node-1"].Any(problem => problem.Kind == ClusterProblemKinds.BackupOld));
    }

    [Fact]
    public async Task Cluster_expects_a_follower_until_it_is_told_to_forget_it()
    {
        await using var cluster = await TestCluster.StartAsync(1);
        using var tool = new ToolRun((ClusterConnectionSettings.AddressVariable, cluster[1].Address.ToString()));
        var lastBackup = cluster[1].Host.Services.GetRequiredService<LastBackup>();
        await lastBackup.RecordAsync(DateTimeOffset.UtcNow.AddHours(-2), intervalSeconds: 60);

        (await tool.RunAsync("backup", tool.Folder)).ShouldSucceed();
        var afterNightlyBackup = lastBackup.Interval;
        Assert.Equal(TimeSpan.FromMinutes(1), afterNightlyBackup);

        var intoPipe = await tool.RunAsync("backup", "-", "--forget-follower");
        var afterPipe = lastBackup.Interval;
        Assert.Equal((ExitCodes.Failed, TimeSpan.FromMinutes(1)), (intoPipe.ExitCode, afterPipe));

        (await tool.RunAsync("backup", tool.Folder, "--forget-follower")).ShouldSucceed();
        Assert.Null(lastBackup.Interval);
    }

    [Theory]
    [InlineData("x")]
    [InlineData("1.5")]
    [InlineData("99999999999")]
    [InlineData("-1")]
    public async Task Report_with_an_invalid_interval_is_rejected_by_name(string interval)
    {
        await using var cluster = await TestCluster.StartAsync(1);

        var url = new Uri($"/backups?ageSeconds=1&intervalSeconds={interval}", UriKind.Relative);
        using var response = await cluster[1].Http.PostAsync(url, null);

        Assert.Equal(HttpStatusCode.BadRequest, response.StatusCode);
        Assert.Contains("intervalSeconds", await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        Assert.Null(await ReadTimeAsync(cluster[1]));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Report_goes_to_the_next_address_if_a_node_is_gone()
    {
        await using var cluster = await TestCluster.StartAsync(2);
        var reporter = new BackupReporter(cluster.Http, [cluster[1].Address, cluster[2].Address], null);
        await using var clients = await ClusterClients.ConnectAsync(
            new([cluster[2].Address], ApiToken: null, ClusterToken: null), ClusterApi.Admin, timeoutMs: null, default);
        var members = await clients.Admin.ReadMembersAsync(clients.Node);
        await cluster.StopAsync("node-1");

        Assert.Null(await reporter.ReportAsync(members.Formation!, default, default));
        Assert.NotNull(await ReadTimeAsync(cluster[2]));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Latest_report_replaces_a_time_from_a_wrong_clock_and_is_stored_by_all_nodes()
    {
        await using var cluster = await TestCluster.StartAsync(2, new Dictionary<string, string?> { ["Dynamo:Storage"] = "Sqlite" });
        var now = DateTimeOffset.FromUnixTimeSeconds(DateTimeOffset.UtcNow.ToUnixTimeSeconds());
        await ReportAsync(cluster[1], now.AddYears(1), readAt: cluster[2]);
        await ReportAsync(cluster[2], now, readAt: cluster[1]);

        await cluster[1].Host.Services.GetRequiredService<StoreMetrics>().SampleAsync();
        await cluster.StopAsync("node-2");
        await cluster.StopAsync("node-1");
        var alone = await cluster.RestartAsync("node-1");
        await alone.Host.Services.GetRequiredService<StoreMetrics>().SampleAsync();

        Assert.Equal(now, await ReadTimeAsync(alone));
        Assert.Equal(TimeSpan.FromMinutes(1), alone.Host.Services.GetRequiredService<LastBackup>().Interval);

        static async Task ReportAsync(TestNode node, DateTimeOffset startedAt, TestNode readAt)
        {
            await node.Host.Services.GetRequiredService<LastBackup>().RecordAsync(startedAt, intervalSeconds: 60);
            await Poll.UntilAsync(async () => await ReadTimeAsync(readAt) == startedAt, () => $"The peer has not adopted {startedAt}.");
        }
    }

    private static async Task<DateTimeOffset?> ReadTimeAsync(TestNode node) =>
        (await node.Http.GetFromJsonAsync<StatsResponse>("/admin/stats"))!.LastBackupAt;
}
