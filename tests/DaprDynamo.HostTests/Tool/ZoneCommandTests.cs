using DaprDynamo.Contracts.Admin;
using DaprDynamo.HostTests.ServiceDefaults;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.Tool.Clients;
using Xunit;

namespace DaprDynamo.HostTests.Tool;

/// <summary>Follows the manual's procedure for zones, and checks what the operator sees at each step.</summary>
[Trait("Tier", "CI")]
public sealed class ZoneCommandTests
{
    [Fact]
    public async Task Rebalance_applies_the_zones_once_every_member_has_one()
    {
        await using var cluster = await TestCluster.StartAsync(
            3, new Dictionary<string, string?> { ["Dynamo:Storage"] = "Sqlite", ["Dynamo:Partitions"] = "32" });
        using var tool = new ToolRun((ClusterConnectionSettings.AddressVariable, cluster[3].Address.ToString()));

        var joined = await cluster.JoinAsync(4, InZone("zone-a"));
        Assert.Contains("not in effect on node-4", (await tool.RunAsync("rebalance")).ShouldSucceed().Messages, StringComparison.Ordinal);
        Assert.Equal(("default", "zone-a"), (await MembersAsync(joined)).Members.Select(ZonesOf).Last());
        await Poll.UntilAsync(
            () => joined.Output(200).Contains("Dynamo:Zone is zone-a", StringComparison.Ordinal), () => joined.Output(30));

        foreach (var (nodeId, zone) in ((string, string)[])[("node-1", "zone-a"), ("node-2", "zone-b"), ("node-3", "zone-c")])
        {
            await cluster.StopAsync(nodeId);
            await (await cluster.RestartAsync(nodeId, settings: InZone(zone))).WaitUntilReadyAsync();
        }

        await cluster.WaitForStableRingAsync();
        await Poll.UntilAsync(async () => (await MembersAsync(joined)).Members.All(IsUp), () => joined.Output(30));
        var before = (await MembersAsync(joined)).Zones!;
        Assert.Equal([true, false, false], before.Zones.Select(zone => zone.PartitionsAtRisk > 0));
        var metrics = PrometheusText.Parse(await joined.Http.GetStringAsync("/metrics"));
        Assert.Contains(metrics, sample => sample.Name == "dynamo_partitions_at_risk" && sample.Labels["dynamo_zone"] == "zone-a"
            && $"{sample.Value}" == $"{before.Zones[0].PartitionsAtRisk}");
        var listed = (await tool.RunAsync("members")).ShouldSucceed();
        Assert.Contains(before.Summary, listed.Output, StringComparison.Ordinal);
        Assert.Contains(before.Warning!, listed.Messages, StringComparison.Ordinal);
        var plan = (await joined.Http.GetFromJsonAsync<PlanResponse>("/admin/plan?rebalance=true"))!;
        Assert.Equal((4, true), (plan.ZoneChanges, plan.ZonesAfter!.SurvivesZoneLoss));
        Assert.StartsWith("Without zone-a,", plan.ZonesAfter.Warning, StringComparison.Ordinal);
        var remedy = (await tool.WaitForProblemAsync("zone-loss-not-survived")).GetProperty("remedy").GetString();
        Assert.Contains("'daprdynamo rebalance'", remedy, StringComparison.Ordinal);

        (await tool.RunAsync("rebalance")).ShouldSucceed();

        await tool.WaitUntilHealthyAsync();
        var members = (await tool.RunAsync("members", "--json")).ShouldSucceed().Json.EnumerateArray().ToList();
        Assert.Equal(["zone-a", "zone-b", "zone-c", "zone-a"], members.Select(member => member.GetProperty("zone").GetString()));
        Assert.True(members[0].GetProperty("survivesZoneLoss").GetBoolean());
        Assert.Equal(plan.DigestAfter, (await cluster[3].Http.GetFromJsonAsync<RingResponse>("/admin/ring"))!.Digest);

        await cluster.StopAsync("node-2");
        await Poll.UntilAsync(async () => !(await MembersAsync(joined)).Members.All(IsUp), () => joined.Output(30));
        var degraded = (await MembersAsync(joined)).Zones!;
        Assert.False(degraded.SurvivesZoneLoss);
        Assert.Contains("node-2", degraded.Summary, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Rebalance_says_why_a_member_has_no_zone_in_the_ring()
    {
        await using var cluster = await TestCluster.StartAsync(1, InZone("a"));
        var joined = await cluster.JoinAsync(2, InZone("default"));
        using var tool = new ToolRun((ClusterConnectionSettings.AddressVariable, joined.Address.ToString()));

        var messages = (await tool.RunAsync("rebalance")).ShouldSucceed().Messages;

        Assert.Contains("Set Dynamo:Zone on node-2", messages, StringComparison.Ordinal);
        Assert.Equal("default", (await MembersAsync(joined)).Members[1].Zone);
    }

    private static Dictionary<string, string?> InZone(string zone) => new() { ["Dynamo:Zone"] = zone };

    private static bool IsUp(MemberResponse member) => member.Health == MemberHealth.Up;

    private static (string, string?) ZonesOf(MemberResponse member) => (member.Zone, member.ConfiguredZone);

    private static async Task<MembersResponse> MembersAsync(TestNode node) =>
        (await node.Http.GetFromJsonAsync<MembersResponse>("/admin/members"))!;
}
