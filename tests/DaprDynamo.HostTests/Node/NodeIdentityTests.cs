using DaprDynamo.Contracts.Admin;
using DaprDynamo.Node;
using DaprDynamo.Node.Hosting;
using DaprDynamo.ServiceDefaults.Startup;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.HostTests.Node;

/// <summary>Tests which address a node advertises, and how it recognizes its own seed entry and data folder.</summary>
public class NodeIdentityTests
{
    [Fact]
    public async Task Node_on_a_free_port_advertises_the_actual_port()
    {
        await using var node = await TestNode.StartAsync();

        var members = await node.Http.GetFromJsonAsync<MembersResponse>("/admin/members");

        Assert.Equal(node.Address, new Uri(Assert.Single(members!.Members).Address));
    }

    [Fact]
    public async Task Node_recognizes_itself_as_its_only_seed()
    {
        var port = LoopbackPorts.FindFreeRange(1);
        await using var node = await TestNode.StartAsync(new Dictionary<string, string?>
        {
            ["urls"] = $"http://localhost:{port}",
            ["Dynamo:Seeds:0"] = $"http://127.0.0.1:{port}",
            ["Dynamo:CreateCluster"] = "IfNoneFound",
        });

        MembersResponse? members = null;
        await Poll.UntilAsync(
            async () =>
            {
                members = await node.Http.GetFromJsonAsync<MembersResponse>("/admin/members");
                return members is { Trouble: null, Formation: not null };
            },
            () => $"{members?.Trouble}");
    }

    [Fact]
    public void Node_on_a_wildcard_address_advertises_the_interface_that_reaches_a_seed() =>
        Assert.Equal(
            new Uri("http://127.0.0.1:5081"),
            AdvertisedAddressResolver.ResolveWildcard(
                ["http://255.255.255.255:1", "node-2=http://127.0.0.1:1"], new Uri("http://localhost:5081")));

    [Fact]
    public async Task Data_folder_of_another_node_is_rejected()
    {
        using var folder = new TempFolder();
        Dictionary<string, string?> settings = new()
        {
            ["urls"] = "http://127.0.0.1:0",
            ["Dynamo:DataDirectory"] = folder.Path,
            ["Dynamo:NodeId"] = "node-1",
        };
        await using (var first = NodeHost.Build([], settings))
        {
            await first.StartAsync();
            await first.StopAsync();
        }

        var error = new StringWriter();
        var exitCode = await HostRunner.RunAsync(
            () => NodeHost.Build([], new Dictionary<string, string?>(settings) { ["Dynamo:NodeId"] = "node-9" }),
            NodeStartupFailure.Recognize, error);

        Assert.Equal(StartupFailure.ExitCodeFailed, exitCode);
        Assert.Contains(
            "belongs to node-1, but this node's ID is node-9",
            Assert.Single(error.ToString().TrimEnd().Split('\n')), StringComparison.Ordinal);
    }
}
