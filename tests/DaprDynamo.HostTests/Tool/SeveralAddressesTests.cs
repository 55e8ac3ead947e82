using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.Tool.Clients;
using DaprDynamo.Tool.Output;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Xunit;

namespace DaprDynamo.HostTests.Tool;

/// <summary>Runs commands with a list of addresses, of which some lead to a dead node, a frozen one or another cluster.</summary>
public sealed class SeveralAddressesTests : IDisposable
{
    private static readonly Dictionary<string, string?> Tokens =
        new() { ["Dynamo:ApiToken"] = new('a', 32), ["Dynamo:ClusterToken"] = new('c', 32) };

    private readonly ToolRun _tool = new();

    private static string DeadAddress => $"http://127.0.0.1:{LoopbackPorts.FindFreeRange(1)}";

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Commands_work_with_saved_tokens_while_the_first_saved_node_is_dead()
    {
        await using var cluster = await TestCluster.StartAsync(3, new Dictionary<string, string?> { ["Dynamo:ApiToken"] = new('a', 32) });
        await SaveAsync(string.Join(',', cluster.Nodes.Values.Select(node => node.Address)));
        (await _tool.RunAsync("put", "cart", "7")).ShouldSucceed();
        var dead = cluster[1].Address.Authority;

        // Until heartbeats have told every node that the others are ready, one stopped node looks like the loss of two copies.
        await _tool.WaitUntilHealthyAsync();

        await cluster.StopAsync("node-1");

        var backup = (await _tool.RunAsync("backup", _tool.Folder, "--keep", "14", "--allow-degraded", "--json")).ShouldSucceed();
        Assert.Equal(1, backup.Json.GetProperty("keys").GetInt32());
        Assert.Contains(dead, backup.Messages, StringComparison.Ordinal);
        Assert.Equal("""["node-1"]""", (await _tool.WaitForProblemAsync("member-down")).GetProperty("nodeIds").GetRawText());
        var status = (await _tool.RunAsync("status", "--json")).ShouldEndWith(ExitCodes.Unhealthy);
        Assert.Equal("Degraded", status.Json.GetProperty("health").GetString());
        (await _tool.RunAsync("ok-to-stop", "node-3")).ShouldEndWith(ExitCodes.Unsafe);
        (await _tool.RunAsync("remove", "node-1", "--yes", "--force")).ShouldSucceed();
    }

    [Theory]
    [InlineData("put cart 7")]
    [InlineData("rebalance")]
    [Trait("Tier", "CI")]
    public async Task Frozen_node_gets_no_command(string command)
    {
        await using var node = await TestNode.StartAsync(Tokens);

        // The kernel completes connections to a frozen process, which then reads nothing.
        using var frozen = new TcpListener(IPAddress.Loopback, port: 0);
        frozen.Start();
        await SaveAsync($"{frozen.LocalEndpoint}, {node.Address}");

        (await _tool.RunAsync(command.Split(' '))).ShouldSucceed();
    }

    [Fact]
    public async Task Backup_does_not_read_through_a_node_that_is_cut_off_from_the_majority()
    {
        await using var node = await TestNode.StartAsync();
        await node.WaitUntilReadyAsync();
        var nodes = await node.Http.GetStringAsync("/nodes");
        var paths = new ConcurrentQueue<string>();
        await using var cutOff = await AdvertisedAddressTests.ServeAsync(request =>
        {
            paths.Enqueue(request.Path.Value!);
            return Task.FromResult(request.Path == "/nodes" ? Results.Text(nodes, "application/json") : Results.StatusCode(503));
        });
        await SaveAsync($"{cutOff.Urls.Single()},{node.Address}");

        (await _tool.RunAsync("backup", _tool.Folder)).ShouldSucceed();

        Assert.Equal(["/nodes", "/healthz/ready"], paths);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Node_outside_any_cluster_is_passed_over_and_alone_gives_no_verdict()
    {
        await using var member = await TestNode.StartAsync();
        await using var empty = TestNode.Build(
            new Dictionary<string, string?> { ["Dynamo:NodeId"] = "node-2", ["Dynamo:Seeds:0"] = $"node-1={DeadAddress}" });
        await empty.StartAsync();

        var alone = await _tool.RunAsync("status", "--json", "--address", $"{empty.Address}");
        var both = await _tool.RunAsync("members", "--json", "--address", $"{empty.Address},{member.Address}");

        Assert.Equal("Unreachable", alone.ShouldEndWith(ExitCodes.Unavailable).Json.GetProperty("health").GetString());
        Assert.DoesNotContain("Outage", alone.Output, StringComparison.Ordinal);
        Assert.Equal(1, both.ShouldSucceed().Json.GetArrayLength());
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Status_reports_no_outage_if_only_its_own_addresses_are_dead(int count)
    {
        var addresses = Enumerable.Range(0, count).Select(_ => DeadAddress).ToList();

        var result = await _tool.RunAsync("status", "--json", "--address", string.Join(',', addresses));

        result.ShouldEndWith(ExitCodes.Unavailable);
        var problem = Assert.Single(result.Json.GetProperty("problems").EnumerateArray());
        Assert.Equal("Unreachable", result.Json.GetProperty("health").GetString());
        Assert.Equal(("unreachable", "Warning"), (problem.GetProperty("kind").GetString(), problem.GetProperty("severity").GetString()));
        Assert.All(addresses, address => Assert.Contains(address, problem.GetProperty("detail").GetString(), StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("put cart 7", false)]
    [InlineData("put cart 7", true)]
    [InlineData("status", false)]
    [InlineData("rebalance", true)]
    [Trait("Tier", "CI")]
    public async Task Addresses_of_different_clusters_are_an_error(string command, bool otherRejectsTheToken)
    {
        await using var own = await TestNode.StartAsync();
        await using var other = await TestNode.StartAsync(otherRejectsTheToken ? Tokens : null);

        var result = await _tool.RunAsync([.. command.Split(' '), "--address", $"{own.Address},{DeadAddress},{other.Address}"]);

        AssertClustersDiffer(result, own.Address, other.Address);
        (await _tool.RunAsync("get", "cart", "--address", $"{own.Address}")).ShouldEndWith(ExitCodes.NotFound);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Portal_counts_as_an_address_of_its_cluster()
    {
        await using var own = await TestNode.StartAsync();
        await using var other = await TestNode.StartAsync();
        await using var portal = await TestPortal.StartAsync([$"--Portal:Nodes:0={own.Address}"]);
        await portal.WaitUntilReadyAsync();

        (await _tool.RunAsync("put", "cart", "7", "--address", $"{DeadAddress},{portal.Address}")).ShouldSucceed();
        (await _tool.RunAsync("members", "--address", $"{portal.Address},{own.Address}")).ShouldSucceed();
        var mixed = await _tool.RunAsync("get", "cart", "--address", $"{portal.Address},{other.Address}");

        AssertClustersDiffer(mixed, portal.Address, other.Address);
    }

    [Theory]
    [InlineData("rebalance")]
    [InlineData("leave node-2")]
    [InlineData("remove node-3 --yes")]
    [InlineData("put cart 7 --clock seen")]
    public async Task Change_with_a_lost_response_is_sent_to_no_other_node(string command)
    {
        var changes = new ConcurrentQueue<string>();
        await using var first = await ServeDyingMemberAsync("node-1", changes);
        await using var second = await ServeDyingMemberAsync("node-2", changes);

        var result = await _tool.RunAsync([.. command.Split(' '), "--address", $"{first.Urls.Single()},{second.Urls.Single()}"]);

        result.ShouldEndWith(ExitCodes.OutcomeUnknown);
        Assert.Equal([command == "leave node-2" ? "node-2" : "node-1"], changes);
    }

    [Fact]
    public async Task Stop_check_does_not_choose_among_several_nodes()
    {
        await using var node = await TestNode.StartAsync();
        _tool.Environment[ClusterConnectionSettings.AddressVariable] = $"{DeadAddress},{node.Address}";

        var result = await _tool.RunAsync("ok-to-stop");

        Assert.Contains("Specify the node", result.ShouldEndWith(ExitCodes.BadArguments).Messages, StringComparison.Ordinal);
    }

    public void Dispose() => _tool.Dispose();

    private static void AssertClustersDiffer(ToolResult result, params Uri[] addresses)
    {
        Assert.Contains("different clusters", result.ShouldEndWith(ExitCodes.BadArguments).Messages, StringComparison.Ordinal);
        Assert.All(addresses, address => Assert.Contains(address.Authority, result.Messages, StringComparison.Ordinal));
    }

    /// <summary>Serves a member that advertises only its app ID, and that dies after it has received a change.</summary>
    private static Task<WebApplication> ServeDyingMemberAsync(string nodeId, ConcurrentQueue<string> changes) =>
        AdvertisedAddressTests.ServeAsync(request =>
        {
            if (!HttpMethods.IsGet(request.Method))
            {
                changes.Enqueue(nodeId);
                request.HttpContext.Abort();
            }

            var members = Enumerable.Range(1, 3).Select(number => $"node-{number}")
                .Select(id => AdvertisedAddressTests.Member(id, $"http://{id}/") with { IsSelf = id == nodeId });
            return Task.FromResult(AdvertisedAddressTests.RingOrMembers(request, AdvertisedAddressTests.MembersOf([.. members])));
        });

    private async Task SaveAsync(string addresses)
    {
        (await _tool.RunAsync("config", "set", "address", addresses)).ShouldSucceed();
        (await _tool.RunAsync("config", "set", "api-token", Tokens["Dynamo:ApiToken"]!)).ShouldSucceed();
        (await _tool.RunAsync("config", "set", "cluster-token", Tokens["Dynamo:ClusterToken"]!)).ShouldSucceed();
    }
}
