using System.Text.Json;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Node.Configuration;
using DaprDynamo.Node.Hosting;
using DaprDynamo.Node.Telemetry;
using DaprDynamo.Storage;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.Tool.Clients;
using DaprDynamo.Tool.Output;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Xunit;

namespace DaprDynamo.HostTests.Tool;

/// <summary>Membership changes that would fill the stores or lose writes, on four nodes with small stores.</summary>
[Trait("Tier", "CI")]
public sealed class RiskyChangeTests : IAsyncLifetime
{
    private const long StoreSizeBytes = 4 * 1024 * 1024;

    private TestCluster _cluster = null!;

    public async ValueTask InitializeAsync() => _cluster = await TestCluster.StartAsync(
        4,
        new Dictionary<string, string?> { ["Dynamo:Partitions"] = "16", ["Dynamo:DownAfterSeconds"] = "1", ["Dynamo:Zone"] = "a" },
        services => services.AddSingleton<RecordStoreFactory, SmallStores>());

    public async ValueTask DisposeAsync() => await _cluster.DisposeAsync();

    [Fact]
    public async Task Leave_that_will_not_fit_needs_force_and_can_then_be_cancelled()
    {
        await FillAsync("leave=node-4");

        Assert.Contains("MiB", (await RunAsync("leave", "node-4")).ShouldEndWith(ExitCodes.Failed).Messages, StringComparison.Ordinal);
        (await RunAsync("leave", "node-4", "--cancel")).ShouldEndWith(ExitCodes.Failed);
        var unconfirmed = (await RunAsync("remove", "node-4")).ShouldEndWith(ExitCodes.BadArguments);
        Assert.Contains("MiB", unconfirmed.Messages, StringComparison.Ordinal);

        var forced = RunAsync("leave", "node-4", "--force");
        await WaitForMembersAsync(members => members[3].State == MemberState.Leaving);
        (await RunAsync("leave", "node-4", "--cancel")).ShouldSucceed();

        (await forced).ShouldEndWith(ExitCodes.Failed);
        await _cluster.WaitForStableRingAsync();
    }

    [Fact]
    public async Task Recovery_that_will_not_fit_warns_before_it_asks()
    {
        await FillAsync("remove=node-4");
        await Task.WhenAll(_cluster.StopAsync("node-3"), _cluster.StopAsync("node-4"));
        await WaitForMembersAsync(members => members.Count(member => member.Health == MemberHealth.Suspect) == 2);
        await Poll.ForValueAsync(async () => await ReadPlanAsync("remove=node-3"), plan => plan.SpaceWarning is not null, "It fits.");

        var unconfirmed = (await RunAsync("recover")).ShouldEndWith(ExitCodes.BadArguments);

        Assert.Contains("MiB", unconfirmed.Messages, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Rebalance_that_will_not_fit_needs_force()
    {
        // A node that is alone in its zone must store every key.
        await _cluster.StopAsync("node-4");
        var moved = await _cluster.RestartAsync("node-4", settings: new Dictionary<string, string?> { ["Dynamo:Zone"] = "b" });
        await moved.WaitUntilReadyAsync();
        await WaitForMembersAsync(members => members[3] is { ConfiguredZone: "b", IsReady: true });
        await FillAsync("rebalance=true");

        Assert.Contains("MiB", (await RunAsync("rebalance")).ShouldEndWith(ExitCodes.Failed).Messages, StringComparison.Ordinal);

        await PostUntilAcceptedAsync("/admin/rebalance?force=true");
    }

    [Fact]
    public async Task Both_removals_of_two_dead_nodes_state_the_partitions_at_risk()
    {
        var ring = await _cluster[1].Http.GetFromJsonAsync<RingResponse>("/admin/ring");
        var shared = ring!.PreferenceLists.Count(owners => owners.Contains("node-3") && owners.Contains("node-4"));
        await Task.WhenAll(_cluster.StopAsync("node-3"), _cluster.StopAsync("node-4"));
        await WaitForMembersAsync(members => members.Count(member => member.Health == MemberHealth.Suspect) == 2);

        Assert.Equal(shared, (await ReadPlanAsync("remove=node-3")).PartitionsAtRisk);
        Assert.All(
            [await RunAsync("recover"), await RunAsync("remove", "node-3")],
            unconfirmed => Assert.Contains($" {shared} of 16 partitions", unconfirmed.Messages, StringComparison.Ordinal));
        Assert.Equal(shared, (await PostUntilAcceptedAsync("/admin/members/node-3/remove")).PartitionsAtRisk);
        await WaitForMembersAsync(members => members[2].State == MemberState.Left);

        ToolResult second = null!;
        await Poll.ForValueAsync(
            async () => second = await RunAsync("remove", "node-4", "--yes", "--json"),
            result => result.ExitCode == ExitCodes.Success,
            "The second removal is rejected.");
        var atRisk = second.Json.GetProperty("partitionsAtRisk").GetInt32();
        Assert.InRange(atRisk, shared, 16);
        Assert.Contains($" {atRisk} of 16 partitions", second.Messages, StringComparison.Ordinal);
    }

    /// <summary>Writes more data than one store holds, and waits until every node knows that a change will not fit.</summary>
    private async Task FillAsync(string change)
    {
        Assert.Null((await ReadPlanAsync(change)).SpaceWarning);
        var value = new string('v', (int)(StoreSizeBytes / 100));
        for (var number = 0; number < 105; number++)
        {
            using var created = await _cluster[1].Http.PostAsJsonAsync($"/v1/key-{number}", new { value });
            created.EnsureSuccessStatusCode();
        }

        await Task.WhenAll(_cluster.Nodes.Values.Select(node => node.Host.Services.GetRequiredService<StoreMetrics>().SampleAsync()));
        foreach (var number in Enumerable.Range(1, _cluster.Nodes.Count))
        {
            await Poll.ForValueAsync(async () => await ReadPlanAsync(change, number), plan => plan.SpaceWarning is not null, "It fits.");
        }
    }

    private async Task<PlanResponse> ReadPlanAsync(string change, int number = 1) =>
        (await _cluster[number].Http.GetFromJsonAsync<PlanResponse>($"/admin/plan?{change}"))!;

    private async Task WaitForMembersAsync(Func<IReadOnlyList<MemberResponse>, bool> condition) => await Poll.ForValueAsync(
        async () => (await _cluster[1].Http.GetFromJsonAsync<MembersResponse>("/admin/members"))!.Members, condition, "Other members.");

    private async Task<ChangeResponse> PostUntilAcceptedAsync(string path)
    {
        var body = "";
        await Poll.UntilAsync(
            async () =>
            {
                using var response = await _cluster[1].Http.PostAsync(path, content: null);
                body = await response.Content.ReadAsStringAsync();
                return response.IsSuccessStatusCode;
            },
            () => body);
        return JsonSerializer.Deserialize<ChangeResponse>(body, JsonSerializerOptions.Web)!;
    }

    private async Task<ToolResult> RunAsync(params string[] arguments)
    {
        using var tool = new ToolRun((ClusterConnectionSettings.AddressVariable, _cluster[1].Address.ToString()));
        return await tool.RunAsync(arguments).WithTimeoutAsync(() => _cluster.Output(20));
    }

    private sealed class SmallStores(
        NodeOptions options, ClusterSettings settings, MemoryPlan memory, TimeProvider time, ILogger<SqliteRecordStore> logger)
        : RecordStoreFactory(options, settings, memory, time, logger)
    {
        private readonly ClusterSettings _settings = settings;

        internal override Task<IRecordStore> OpenAsync(CancellationToken cancellationToken) =>
            Task.FromResult<IRecordStore>(new MemoryRecordStore(_settings.Space, maxSizeBytes: StoreSizeBytes));
    }
}
