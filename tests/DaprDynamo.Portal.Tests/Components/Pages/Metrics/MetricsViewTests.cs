using System.Collections.Immutable;
using Bunit;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.Portal.Components.Pages.Events;
using DaprDynamo.Portal.Components.Pages.Metrics;
using DaprDynamo.Portal.Components.Shared;
using DaprDynamo.Portal.Live;
using Xunit;

namespace DaprDynamo.Portal.Tests.Components.Pages.Metrics;

public sealed class MetricsViewTests : PortalTestContext
{
    private static readonly DateTimeOffset Start = new(2026, 1, 2, 3, 0, 0, TimeSpan.Zero);
    private static readonly MetricsQuery Everything = new(new(MetricsSpan.QuarterHour));
    private static readonly ImmutableSortedDictionary<int, long> NoErrors = OperationCounters.None.ErrorsByStatus;

    [Fact]
    public void Operation_that_the_portal_does_not_know_gets_a_line_and_a_filter()
    {
        var window = WindowOf([Served("node-1", "get", 5), Served("node-2", "transaction", 10), Served("node-3", "list", 0)]);
        var view = ViewOf(window);
        Assert.Equal([("get", 1), ("transaction", (double?)2)], view.Charts.Requests.Select(line => (line.Name, line.Last)));

        var filtered = ViewOf(window, Everything with { Operation = "transaction" });
        Assert.Equal(["get", "transaction"], filtered.Operations);
        Assert.Equal(10, filtered.Counters.Requests);
        Assert.Equal(view.Charts.Requests[1].Style, Assert.Single(filtered.Charts.Requests).Style);
    }

    [Fact]
    public void Error_table_has_exact_totals_by_source_and_status()
    {
        var view = ViewOf(WindowOf(
            [Failed("node-1", 504, 139), Failed(NodeStep.PortalId, 503, 123_456), Served("node-2", "get", 5)],
            [Failed("node-1", 429, 7), Failed("node-2", status: null, 2)]));
        var table = Render<ErrorPanel>(parameters => parameters.Add(it => it.View, view));
        Assert.Equal(["429", "503", "504", "5xx"], table.FindAll("thead b").Select(status => status.TextContent));
        Assert.Equal(
            ["node-1 7 0 139 0 146", "node-2 0 0 0 2 2", "Portal 0 123,456 0 0 123,456", "All 7 123,456 139 2 123,604"],
            table.FindAll("tbody tr").Select(row => string.Join(' ', row.Children.Select(cell => cell.TextContent.Trim()))));
        Assert.Equal(
            "traces?source=node-1&failures=1&counted=all&from=2026-01-02T02%3A59%3A26Z&to=2026-01-02T03%3A00%3A10Z",
            table.Find("td a").GetAttribute("href"));
        Assert.Equal("429 (Too many requests)", view.Charts.ErrorsByStatus[0].Name);
        Assert.Equal(123_604, view.Charts.ErrorsByStatus.SelectMany(line => line.Values).Sum());
        Assert.Equal(123_604, view.Charts.ErrorsBySource.SelectMany(line => line.Values).Sum());

        Assert.StartsWith("429", table.Find(".legend li").TextContent.Trim(), StringComparison.Ordinal);
        table.Click(".mud-toggle-item", index: 1);
        Assert.StartsWith("node-1", table.Find(".legend li").TextContent.Trim(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(null, true)]
    [InlineData("batch", true)]
    [InlineData("get", false)]
    public void Failures_inside_batches_are_hidden_by_the_filter_of_another_operation(string? operation, bool isShown)
    {
        var batches = Served("node-1", "batch", 1);
        batches = batches with { Counters = batches.Counters with { BatchOperations = 5, FailedBatchOperations = 2 } };
        var view = ViewOf(WindowOf([batches, Served("node-2", "get", 5)]), Everything with { Operation = operation });
        var table = Render<ErrorPanel>(parameters => parameters.Add(it => it.View, view));
        Assert.Equal(isShown, table.Markup.Contains("2 operations failed inside batches", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(2, "02%3A59%3A57")]
    [InlineData(5000, "02%3A59%3A52")]
    public void Link_to_traces_includes_requests_that_started_before_they_were_counted(double durationMs, string expectedFrom)
    {
        var view = ViewOf(WindowOf([StepOf("node-1", "get", new(1, 1, LatencyDistribution.Of([(durationMs, 1)])))]));
        Assert.Contains($"from=2026-01-02T{expectedFrom}Z", view.ErrorTracesHref, StringComparison.Ordinal);
    }

    [Fact]
    public void Average_rate_is_unchanged_when_one_node_takes_over_from_another()
    {
        var portal = Served(NodeStep.PortalId, "get", 0);
        var view = ViewOf(WindowOf([Served("node-1", "get", 500), portal], [Served("node-2", "get", 500), portal]));
        var tiles = Render<MetricsTiles>(parameters => parameters.Add(it => it.View, view));
        Assert.Equal("100/s on average", tiles.Find("dd small").TextContent);
    }

    [Fact]
    public void Step_in_which_only_the_portal_counted_has_no_key_copies_and_not_zero()
    {
        var view = ViewOf(WindowOf([Served("node-1", "get", 5)], [Failed(NodeStep.PortalId, 503, 1)]));
        Assert.Equal([10, null], view.Charts.KeyCopies[0].Values);
    }

    [Fact]
    public void Last_seconds_of_a_killed_node_are_marked_unknown_in_the_browser_zone()
    {
        var steps = WindowOf([Served("node-1", "get", 5)], [], []).Steps;
        var view = ViewOf(new(steps, []) { UnknownIntervals = [new("node-1", Start.AddSeconds(4), Start.AddSeconds(9))] });
        var tiles = Render<MetricsTiles>(
            parameters => parameters.AddCascadingValue(BrowserZone.Of([new(0, 330)])).Add(it => it.View, view));
        Assert.Contains(
            "The counts of node-1 are unknown from 08:30:04 to 08:30:09",
            tiles.Find(".unknown-counts").TextContent,
            StringComparison.Ordinal);
        Assert.Equal([(0, 1)], view.Annotations.FindIncompleteSteps(view.Times));
    }

    [Fact]
    public void Totals_say_that_they_omit_the_time_in_which_the_portal_was_down()
    {
        NodeStep[] busy = [Served("node-1", "get", 5)];
        NodeStep[] onlyPortal = [Served(NodeStep.PortalId, "get", 0)];
        Assert.False(ViewOf(WindowOf([], busy, onlyPortal, busy)).HasPortalDowntime);

        var tiles = Render<MetricsTiles>(parameters => parameters.Add(it => it.View, ViewOf(WindowOf(busy, [], busy))));
        Assert.Contains("portal was not running", tiles.Find(".downtime").TextContent, StringComparison.Ordinal);
    }

    [Fact]
    public void Outage_that_all_peers_report_is_marked_once_at_each_end()
    {
        TelemetryEvent[] reports =
        [
            new HealthEvent("node-3", true) { At = Start },
            new HealthEvent("node-3", true) { At = Start.AddSeconds(1) },
            new HintsEvent("node-3", 5) { At = Start.AddSeconds(2) },
            new HealthEvent("node-3", false) { At = Start.AddSeconds(3) },
            new HealthEvent("node-3", false) { At = Start.AddSeconds(4) },
            new MemberEvent("node-4", MemberState.Left, ChangePhase.None, false) { At = Start.AddSeconds(5) },
        ];
        var events = reports.Select((report, index) => new ClusterEvent(index, "node-1", report));
        Assert.Equal(
            [(0, Tone.Bad), (3, Tone.Good), (5, Tone.Good)],
            MetricsAnnotations.Of(EventTimeline.Of([.. events], []), [], Start).Markers
                .Select(marker => ((marker.At - Start).Seconds, marker.Tone)).Order());
    }

    private static MetricsView ViewOf(ActivityWindow window, MetricsQuery? query = null) =>
        new(query ?? Everything, window, [], Start.AddSeconds(5 * window.Steps.Count));

    private static ActivityWindow WindowOf(params NodeStep[][] steps) =>
        new([.. steps.Select((nodes, index) => new ActivityStep(Start.AddSeconds(5 * index), nodes))], []);

    private static NodeStep Served(string nodeId, string operation, long count) =>
        StepOf(nodeId, operation, new(count, 0, LatencyDistribution.Empty));

    /// <summary>Builds a step in which all requests got an error. A null status stands for a node whose release reports none.</summary>
    private static NodeStep Failed(string nodeId, int? status, long count) => StepOf(
        nodeId,
        "get",
        new(count, status < 500 ? 0 : count, LatencyDistribution.Empty)
        {
            Rejected = status < 500 ? count : 0,
            ErrorsByStatus = status is { } known ? NoErrors.Add(known, count) : NoErrors,
        });

    private static NodeStep StepOf(string nodeId, string operation, OperationCounters counters) =>
        new(nodeId, 5, new() { Operations = ActivityCounters.None.Operations.Add(operation, counters) }, new(0, 10, 0, 0, 0));
}
