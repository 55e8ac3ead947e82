using Bunit;
using DaprDynamo.Portal.Components.Charts;
using DaprDynamo.Portal.Components.Shared;
using Xunit;

namespace DaprDynamo.Portal.Tests.Components.Charts;

public sealed class LineChartTests : PortalTestContext
{
    private static readonly DateTimeOffset Start = new(2026, 1, 2, 3, 0, 0, TimeSpan.Zero);

    [Fact]
    public void Chart_has_a_description_and_distinct_markers()
    {
        var chart = RenderChart([new("get", [1, 2]), new("put", [null, 4])]);
        Assert.Equal("get 2/s, put 4/s. Maximum: 4/s.", chart.Find("[role=slider]").GetAttribute("aria-valuetext"));
        Assert.Equal(2, chart.FindAll(".legend .line-mark path:last-child").Select(mark => mark.GetAttribute("d")).Distinct().Count());
        Assert.Equal(["1/s|2/s", "–|4/s"], chart.FindAll("[data-values]").Select(values => values.GetAttribute("data-values")));
    }

    [Fact]
    public void Chart_can_be_shown_as_a_table()
    {
        var chart = RenderChart([new("get", [1, 2]), new("put", [null, 4])]);
        chart.Click("button[title='Show as table']");
        Assert.Equal(["2/s", "4/s", "1/s", "–"], chart.FindAll("td.numeric").Select(cell => cell.TextContent));
        Assert.Empty(chart.FindAll(".plot"));
    }

    [Fact]
    public void Chart_can_be_downloaded_as_CSV()
    {
        RenderChart([new("get", [1, 2])]).Click("button[title='Download as CSV']");
        var saved = Assert.Single(JSInterop.Invocations["daprDynamo.save"]);
        Assert.Equal("requests.csv", saved.Arguments[0]);
        Assert.StartsWith("time,get\r\n", (string)saved.Arguments[1]!, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(null)]
    [InlineData(0.0)]
    public void Empty_chart_is_collapsed_to_a_message(double? value)
    {
        var chart = RenderChart([new("get", [value, value])]);
        Assert.Equal("No data in this time range", chart.Find(".nothing").TextContent);
        Assert.Empty(chart.FindAll("path.line"));
    }

    [Fact]
    public void Chart_outside_a_group_is_an_image_and_takes_no_focus()
    {
        var chart = Render<LineChart>(parameters => parameters
            .Add(it => it.Title, "CPU").Add(it => it.Unit, ChartUnit.Percent).Add(it => it.Lines, [new("used", [1, 2])])
            .Add(it => it.Times, TimesFrom(Start)));
        Assert.Equal("CPU: used 2 %. Maximum: 2 %.", chart.Find(".plot[role=img]:not([tabindex])").GetAttribute("aria-label"));
    }

    [Fact]
    public void Close_markers_share_one_flag_with_the_worst_severity_and_a_bounded_text()
    {
        var markers = Enumerable.Range(0, 10).Select(index => new ChartMarker(Start, index == 9 ? Tone.Bad : Tone.Good, "Event."));
        var chart = RenderChart([new("get", [1, 2])], new([.. markers, new(Start.AddDays(-1), Tone.Bad, "Too early.")], []));
        Assert.Equal("Bad", Assert.Single(chart.FindAll(".marker")).GetAttribute("data-tone"));
        Assert.Equal(
            [.. Enumerable.Repeat("03:00:00 Event.", 6), "And 4 more. The Events page lists all events."],
            chart.FindAll(".marker-text p").Select(line => line.TextContent));
    }

    [Fact]
    public void Thousands_of_markers_are_drawn_as_at_most_eleven_flags()
    {
        var markers = Enumerable.Range(0, 5000).Select(second => new ChartMarker(Start.AddSeconds(second), Tone.Bad, "Event."));
        var clusters = new ChartAnnotations([.. markers], []).ClusterMarkers(new(Start, TimeSpan.FromSeconds(50), 100));
        Assert.InRange(clusters.Count, 10, 11);
        Assert.Equal(5000, clusters.Sum(cluster => cluster.Markers.Count));
    }

    [Fact]
    public void Every_step_that_overlaps_a_gap_is_incomplete()
    {
        (int From, int To)[] seconds = [(-100, 1), (11, 12), (14, 20), (46, 900), (-20, -10)];
        var gaps = seconds.Select(gap => new ChartGap(Start.AddSeconds(gap.From), Start.AddSeconds(gap.To)));
        var annotations = new ChartAnnotations([], [.. gaps]);
        Assert.Equal([(0, 0), (2, 3), (9, 9)], annotations.FindIncompleteSteps(new(Start, TimeSpan.FromSeconds(5), 10)));
    }

    private static TimeAxis TimesFrom(DateTimeOffset start) => new(start, TimeSpan.FromSeconds(5), 2);

    private IRenderedComponent<LineChart> RenderChart(ChartLine[] lines, ChartAnnotations? annotations = null) =>
        Render<LineChart>(parameters => parameters
            .AddCascadingValue(annotations ?? ChartAnnotations.None)
            .Add(it => it.Title, "Requests")
            .Add(it => it.Unit, ChartUnit.PerSecond)
            .Add(it => it.Lines, lines)
            .Add(it => it.Times, TimesFrom(Start)));
}
