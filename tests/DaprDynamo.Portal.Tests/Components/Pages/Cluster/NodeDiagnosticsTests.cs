using System.Net;
using Bunit;
using DaprDynamo.Portal.Components.Pages.Cluster;
using DaprDynamo.Portal.Components.Pages.Cluster.Diagnostics;
using DaprDynamo.Portal.Components.Pages.Metrics;
using DaprDynamo.Portal.Components.Shared;
using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Tests.Polling;
using DaprDynamo.TestKit.Snapshots;
using Microsoft.Extensions.DependencyInjection;
using Xunit;
using static DaprDynamo.TestKit.Snapshots.TestDiagnostics;

namespace DaprDynamo.Portal.Tests.Components.Pages.Cluster;

/// <summary>Tests what the Cluster page and a node's page show of the nodes' diagnostics.</summary>
public sealed class NodeDiagnosticsTests : ClusterPageTestContext
{
    [Fact]
    public void Node_page_names_the_cause_and_a_healthy_peer_points_to_it()
    {
        Cluster.Update(_ => TestProblems.Of(Healthy(3).WithFsync("node-2", new(100, 80, 120))));

        var slow = RenderNode("node-2").Find(".diagnosis").TextContent;
        var healthy = RenderNode("node-1").Find(".diagnosis").TextContent;

        Assert.All(["An fsync takes 80 ms", "slow-disk"], text => Assert.Contains(text, slow, StringComparison.Ordinal));
        Assert.All(
            ["None found", "node-2 (Slow disk)"],
            text => Assert.Contains(text, healthy, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Node_page_shows_differing_settings_warnings_and_what_is_unknown_or_shared()
    {
        var settings = new Dictionary<string, string> { ["Dynamo:NodeId"] = "node-2", ["Dynamo:MaxHints"] = "5", ["Dynamo:New"] = "1" };
        await PollAsync(Healthy(3)
            .With("node-2", node => node with { Settings = settings, Warnings = [new(DateTimeOffset.UnixEpoch, false, "<b>Late</b>", 3)] })
            .WithProcess("node-2", process => process with { NodeCount = 5, FileDescriptors = new(null, null) }));

        var page = RenderNode("node-2");

        Assert.Equal(
            ["Dynamo:MaxHints is 5", "1000 on node-1, node-3"],
            page.FindAll("[aria-labelledby=settings-title] li p").Select(line => line.TextContent));
        Assert.All(
            ["<b>Late</b>", "3 times", "5 nodes share one process", "not reported by this operating system"],
            text => Assert.Contains(text, page.Find(".cards").TextContent, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Node_page_shows_the_loops_of_a_node_that_reports_them()
    {
        await PollAsync(Healthy(3).With(
            "node-2",
            node => node with { Loops = [new("gossip", DateTimeOffset.UnixEpoch, 0, false, false), new("scrub", null, 0, true, false)] }));

        var card = RenderNode("node-2").Find("[aria-labelledby=loops-title]").TextContent;

        Assert.All(["gossip", "scrub is stuck", "none yet"], text => Assert.Contains(text, card, StringComparison.Ordinal));
        Assert.False(RenderNode("node-1").HasComponent<NodeLoops>());
    }

    [Fact]
    public async Task Node_page_hides_warnings_and_settings_from_a_monitor()
    {
        User.MayViewKeys = false;
        var settings = new Dictionary<string, string> { ["Dynamo:Prefix"] = "confidential" };
        await PollAsync(Healthy(3).With(
            "node-2", node => node with { Settings = settings, Warnings = [new(DateTimeOffset.UnixEpoch, false, "confidential", 1)] }));

        var page = RenderNode("node-2");

        Assert.True(page.HasComponent<NodeResources>());
        Assert.DoesNotContain("confidential", page.Markup, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Cluster_page_shows_round_trips_and_sidecars()
    {
        await PollAsync(Healthy(3).WithLinks("node-1", 42, "node-2").WithLinks("node-1", null, "node-3")
            .With("node-1", node => node with { Sidecar = new("Down.") }).With("node-2", node => node with { Sidecar = new(null) }));

        var panel = Render<ClusterDiagnosticsPanel>();

        Assert.Equal(["", "42", "×", "42", "", "<1", "×", "<1", ""], panel.FindAll(".matrix tbody td").Select(cell => cell.TextContent));
        Assert.Equal(
            ["unavailable", "available", "not used"], panel.FindAll(".causes td:nth-child(3)").Select(cell => cell.TextContent.Trim()));
    }

    [Fact]
    public void Matrix_of_fifty_nodes_is_a_heat_map_with_a_list_of_the_slowest_links()
    {
        var matrix = Render<LatencyMatrix>(parameters => parameters.Add(it => it.Reports, Healthy(50).WithLinks("node-7", 130, "node-41")));

        Assert.Equal(2, matrix.FindAll(".dense td.very-slow").Count);
        Assert.Equal("node-7 to node-41: 130 ms", matrix.Find(".slowest li").TextContent);
    }

    [Fact]
    public void Node_list_shows_the_address_one_partition_count_and_times_in_the_browsers_zone()
    {
        Cluster.Update(cluster => cluster.With("node-1", node => node with { Feed = FeedState.Lost }));

        var list = Render<NodeList>(parameters => parameters.AddCascadingValue(BrowserZone.Of([new OffsetPeriod(0, 330)])));

        Assert.Equal("node-1", list.Find("[data-head=Address]").TextContent);
        Assert.Equal("16", list.Find("[data-head=Partitions] span").TextContent);
        Assert.Equal("no response since 05:30:00", list.Find(".state small").TextContent);
    }

    [Theory]
    [InlineData("rpc error: code = Unavailable desc = connection error", "Not responding (sidecar unavailable)", "unavailable")]
    [InlineData("code = Internal desc = error invoking app channel: refused", "Not responding (only its sidecar does)", "available")]
    [InlineData("rpc error: code = Internal desc = app is not in a healthy state", "Not responding (only its sidecar does)", "available")]
    [InlineData("no healthy services found with AppID 'node-1'", "Not responding (not found by Dapr)", "unknown")]
    [InlineData("rpc error: code = ResourceExhausted desc = stream too large", "Not responding", "unknown")]
    public async Task Error_from_Dapr_shows_whether_the_node_or_its_sidecar_is_down(string error, string cause, string sidecar)
    {
        var body = new { errorCode = "ERR_DIRECT_INVOKE", message = $"failed to invoke, id: node-1, err: {error}" };
        Nodes.Respond = _ => Task.FromResult(FakeNodes.Json(body, HttpStatusCode.InternalServerError));

        await Poller.PollAsync(CancellationToken.None);
        Cluster.Update(cluster => cluster.With(
            "node-1", node => node with { Feed = FeedState.Lost, Failure = Poller.Current.Reports[0].Failure }));

        var cells = Render<ClusterDiagnosticsPanel>().FindAll(".causes tbody tr:first-child td");
        Assert.Equal([cause, sidecar], cells.Take(2).Select(cell => cell.TextContent.Trim()));
    }

    [Fact]
    public async Task Unexpected_failure_of_a_poll_discards_the_previous_measurements()
    {
        await PollAsync(Healthy(3));
        Nodes.Respond = _ => throw new InvalidOperationException();

        await using var polls = await RunningPolls.StartAsync(Poller);

        var page = RenderNode("node-1");
        page.WaitForAssertion(() => Assert.False(page.HasComponent<NodeResources>()));
    }

    [Fact]
    public async Task Metrics_show_the_CPU_memory_and_free_disk_space_of_each_node()
    {
        var start = DateTimeOffset.UtcNow.AddSeconds(-30);
        Activity.Add("node-2", TestStats.Of(100), start);
        await PollAsync(Healthy(3).WithProcess("node-2", process => process with { CpuCores = new(0.5, 2) }));
        Activity.Add("node-2", TestStats.Of(105), start.AddSeconds(5));

        var charts = (await Services.GetRequiredService<MetricsViewCache>().GetAsync(new(new(MetricsSpan.FiveMinutes)))).Charts;

        Assert.Equal(
            [("node-2", 25), ("node-2", 100e6), ("node-2", (double?)90e9)],
            charts.Cpu.Concat(charts.Memory).Concat(charts.FreeDisk).Select(line => (line.Name, line.Values.Max())));
    }

    [Fact]
    public void Unreachable_node_is_not_said_to_have_had_no_requests()
    {
        Cluster.Update(cluster => cluster.With("node-1", node => node with { Feed = FeedState.Lost, Stats = TestStats.Of(100) }));

        Assert.Equal("until the node stopped responding", RenderNode("node-1").Find("#requests-title + span").TextContent);
    }

    private DiagnosticsPoller Poller => Services.GetRequiredService<DiagnosticsPoller>();

    /// <summary>Polls fake nodes that return these reports. A node without diagnostics responds with 404.</summary>
    private Task PollAsync(List<NodeReport> reports)
    {
        Nodes.Respond = request => Task.FromResult(
            reports.Single(report => report.NodeId == request.RequestUri!.Host).Diagnostics is { } node
                ? FakeNodes.Json(node)
                : new HttpResponseMessage(HttpStatusCode.NotFound));
        return Poller.PollAsync(CancellationToken.None);
    }

    private IRenderedComponent<NodePage> RenderNode(string nodeId) =>
        Render<NodePage>(parameters => parameters.Add(it => it.NodeId, nodeId));
}
