using DaprDynamo.Contracts.Admin;
using DaprDynamo.LocalCluster.Nodes;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.Tool.Output;
using Xunit;

namespace DaprDynamo.HostTests.LocalCluster;

public sealed class LocalZoneTests
{
    [Fact]
    public async Task Added_node_enters_its_zone_although_the_first_nodes_have_none()
    {
        await using var nodes = new LocalNodeManager(
            new() { NodeCount = 1, IsNodeCountSpecified = true, Port = LoopbackPorts.FindFreeRange(3), DataDirectory = null });
        await nodes.StartAsync(new StartProgress(TimeProvider.System), _ => { }, CancellationToken.None);
        using var http = new HttpClient { BaseAddress = new Uri(nodes.Running[0].Address), Timeout = TestTimeout.Max };
        var plan = await http.GetFromJsonAsync<PlanResponse>("/admin/plan?join=node-2&zone=b");
        Assert.Null(plan!.ZonesAfter!.Warning);

        var added = await nodes.AddAsync("b", CancellationToken.None);

        await Poll.UntilAsync(
            async () => (await nodes.ReadNodeReportsAsync(CancellationToken.None)).All(report => report.IsReady),
            () => "node-2 does not join.");
        var members = await added.ReadMembersAsync(CancellationToken.None);
        Assert.Equal([NodeDefaults.Zone, "b"], members!.Members.Select(member => member.Zone));
        Assert.Null(members.Zones!.Warning);
    }
}
