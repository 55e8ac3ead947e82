using DaprDynamo.TestKit.InProcess;
using DaprDynamo.Tool.Clients;
using DaprDynamo.Tool.Output;
using Xunit;

namespace DaprDynamo.HostTests.Tool;

/// <summary>The tool's membership commands, against a cluster that the tool did not start.</summary>
public sealed class MemberCommandTests
{
    [Fact]
    public async Task Members_join_leave_and_are_removed_through_the_admin_API()
    {
        await using var cluster = await TestCluster.StartAsync(
            3, new Dictionary<string, string?> { ["Dynamo:HeartbeatTimeoutMs"] = "1000" });
        using var tool = new ToolRun((ClusterConnectionSettings.AddressVariable, cluster[1].Address.ToString()));
        await ShouldListMembersAsync(tool, "node-1", "node-2", "node-3");
        Assert.Contains("node-2", (await tool.RunAsync("members")).ShouldSucceed().Output, StringComparison.Ordinal);

        // 'join' only waits here. The test starts the node, as an operator would.
        var joined = tool.RunAsync("join", "node-4", "--json");
        await cluster.AddAsync(4);
        Assert.Equal(
            "node-4", (await joined.WithTimeoutAsync(() => cluster.Output(20))).ShouldSucceed().Json.GetProperty("node").GetString());

        (await tool.RunAsync("join", "Node_9")).ShouldEndWith(ExitCodes.BadArguments);
        (await tool.RunAsync("leave", "node-9")).ShouldEndWith(ExitCodes.NotFound);
        (await tool.RunAsync("leave", "node-4")).ShouldSucceed();
        await cluster.StopAsync("node-4");
        await ShouldListMembersAsync(tool, "node-1", "node-2", "node-3");

        (await tool.RunAsync("remove", "node-3")).ShouldEndWith(ExitCodes.BadArguments);
        await cluster.StopAsync("node-3");
        ToolResult? removed = null;
        await Poll.UntilAsync(
            async () => (removed = await tool.RunAsync("remove", "node-3", "--yes")).ExitCode == ExitCodes.Success, () => $"{removed}");
        await ShouldListMembersAsync(tool, "node-1", "node-2");

        (await tool.RunAsync("rebalance", "--json")).ShouldSucceed();
    }

    [Fact]
    public async Task Leave_that_waits_is_shown_by_every_member_until_it_is_cancelled()
    {
        await using var cluster = await TestCluster.StartAsync(3);
        await cluster.StopAsync("node-3");
        using var tool = new ToolRun((ClusterConnectionSettings.AddressVariable, cluster[1].Address.ToString()));
        ToolResult? members = null;

        using var accepted = await cluster[2].Http.PostAsync(new Uri("/admin/leave", UriKind.Relative), null);

        await Poll.UntilAsync(async () => await IsShownAsync(), () => $"{accepted.StatusCode} {members}");
        Assert.Contains("daprdynamo leave node-2 --cancel", members!.Messages, StringComparison.Ordinal);
        Assert.True((await tool.RunAsync("members", "--json")).Json[1].GetProperty("waitsToLeave").GetBoolean());
        (await tool.RunAsync("leave", "node-2", "--cancel")).ShouldSucceed();
        await Poll.UntilAsync(async () => !await IsShownAsync(), () => $"{members}");

        async Task<bool> IsShownAsync()
        {
            members = await tool.RunAsync("members");
            return members.Output.Contains("waiting to leave", StringComparison.OrdinalIgnoreCase);
        }
    }

    private static async Task ShouldListMembersAsync(ToolRun tool, params string[] nodes) =>
        Assert.Equal(nodes, (await tool.RunAsync("members", "--json"))
            .ShouldSucceed().Json.EnumerateArray().Select(member => member.GetProperty("node").GetString()));
}
