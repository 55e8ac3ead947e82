using DaprDynamo.TestKit.InProcess;
using DaprDynamo.Tool.Clients;
using DaprDynamo.Tool.Output;
using Xunit;

namespace DaprDynamo.HostTests.Tool;

/// <summary>The command <c>ok-to-stop</c>, against nodes in this process.</summary>
public sealed class OkToStopCommandTests
{
    [Fact]
    [Trait("Tier", "CI")]
    public async Task Ok_to_stop_command_reports_safety_in_its_exit_code_and_can_wait_until_safe()
    {
        await using var cluster = await TestCluster.StartAsync(3, new Dictionary<string, string?> { ["Dynamo:Storage"] = "Sqlite" });
        using var tool = new ToolRun((ClusterConnectionSettings.AddressVariable, cluster[1].Address.ToString()));
        var safe = await tool.RunAsync("ok-to-stop", "node-2", "--disk", "--wait").WithTimeoutAsync(() => cluster.Output(20));
        Assert.Equal("Stop node-2: safe\nErase the disk of node-2: safe\n", safe.ShouldSucceed().Output.ReplaceLineEndings("\n"));

        await cluster.StopAsync("node-3");
        var notSafe = (await tool.RunAsync("ok-to-stop", "--json")).ShouldEndWith(ExitCodes.Unsafe).Json;
        Assert.Equal("node-1", notSafe.GetProperty("nodeId").GetString());
        Assert.Equal("Unsafe", notSafe.GetProperty("loseDisk").GetProperty("verdict").GetString());
        Assert.Equal(256, notSafe.GetProperty("stop").GetProperty("partitionsAtRisk").GetArrayLength());
        var timedOut = (await tool.RunAsync("ok-to-stop", "--wait", "--timeout", "1")).ShouldEndWith(ExitCodes.Unsafe);
        Assert.Contains("node-3 is not responding.", timedOut.Output, StringComparison.Ordinal);
        (await tool.RunAsync("ok-to-stop", "node-3")).ShouldEndWith(ExitCodes.Unavailable);

        var waiting = tool.RunAsync("ok-to-stop", "node-3", "--wait");
        await cluster.RestartAsync("node-3");
        (await waiting.WithTimeoutAsync(() => cluster.Output(20))).ShouldSucceed();
    }

    [Fact]
    public async Task Single_node_is_never_safe_to_stop_and_invalid_arguments_are_rejected()
    {
        await using var node = await TestNode.StartAsync();
        using var tool = new ToolRun((ClusterConnectionSettings.AddressVariable, node.Address.ToString()));

        var only = (await tool.RunAsync("ok-to-stop", "--disk", "--wait").WithTimeoutAsync(() => node.Output(20)))
            .ShouldEndWith(ExitCodes.Unsafe);

        Assert.Contains("node-1 stores the only copy", only.Output, StringComparison.Ordinal);
        (await tool.RunAsync("ok-to-stop", "node-9")).ShouldEndWith(ExitCodes.NotFound);
        (await tool.RunAsync("ok-to-stop", "--timeout", "5")).ShouldEndWith(ExitCodes.BadArguments);
    }
}
