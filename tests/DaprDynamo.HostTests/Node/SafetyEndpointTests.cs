using System.Net;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.TestKit.InProcess;
using Xunit;

namespace DaprDynamo.HostTests.Node;

/// <summary>Tests the parts of the admin API from which the portal derives whether the data is safe.</summary>
public sealed class SafetyEndpointTests : IAsyncLifetime
{
    private TestCluster _cluster = null!;

    public async ValueTask InitializeAsync() => _cluster = await TestCluster.StartAsync(1);

    public async ValueTask DisposeAsync() => await _cluster.DisposeAsync();

    [Fact]
    public async Task Stop_only_check_has_the_same_stop_verdict_and_no_verdict_on_the_disk()
    {
        var full = (await _cluster.Http.GetFromJsonAsync<OkToStopResponse>(UriOf("/admin/ok-to-stop")))!;
        var cheap = (await _cluster.Http.GetFromJsonAsync<OkToStopResponse>(UriOf("/admin/ok-to-stop?check=stop")))!;
        Assert.Equivalent(full.Stop, cheap.Stop, strict: true);
        Assert.Equal((SafetyVerdict.Unsafe, SafetyVerdict.Unknown), (cheap.Stop.Verdict, cheap.LoseDisk.Verdict));

        using var invalid = await _cluster.Http.GetAsync(UriOf("/admin/ok-to-stop?check=disk"));
        Assert.Equal(HttpStatusCode.BadRequest, invalid.StatusCode);
    }

    [Fact]
    public async Task Statistics_of_a_healthy_node_report_no_obstacle_to_conditional_writes()
    {
        var status = (await _cluster.Http.GetFromJsonAsync<StatsResponse>(UriOf("/admin/stats")))!.ConditionalWrites!;
        Assert.True(status.IsClusterTimeKnown);
        Assert.Empty(status.IncompletePartitions);
    }

    private Uri UriOf(string pathAndQuery) => new(_cluster.Nodes["node-1"].Address, pathAndQuery);
}
