using DaprDynamo.Portal.Components.Pages.Metrics;
using Xunit;

namespace DaprDynamo.Portal.Tests.Components.Pages.Metrics;

public sealed class MetricsRangeTests
{
    private static readonly DateTimeOffset Start = new(2026, 1, 2, 3, 0, 0, TimeSpan.Zero);

    [Theory]
    [InlineData(null, null, null, MetricsSpan.QuarterHour)]
    [InlineData("5m", null, null, MetricsSpan.FiveMinutes)]
    [InlineData("1h", null, null, MetricsSpan.Hour)]
    [InlineData("nonsense", null, null, MetricsSpan.QuarterHour)]
    [InlineData(null, "2026-01-02T03:00:00Z", "2026-01-02T03:05:00Z", MetricsSpan.Custom)]
    [InlineData(null, "2026-01-02T03:05:00Z", "2026-01-02T03:00:00Z", MetricsSpan.QuarterHour)]
    public void Range_is_parsed_from_the_query_and_defaults_to_15_minutes(string? range, string? from, string? to, MetricsSpan expected) =>
        Assert.Equal(expected, MetricsRange.Of(range, from, to).Span);

    [Theory]
    [InlineData("5m", null, null)]
    [InlineData("6h", null, null)]
    [InlineData("24h", null, null)]
    [InlineData(null, "2026-01-02T03:00:00Z", "2026-01-02T03:05:00Z")]
    public void Range_survives_a_round_trip_through_the_URL(string? range, string? from, string? to)
    {
        var query = MetricsRange.Of(range, from, to).ToQuery();
        Assert.Equal((range, from, to), (query["range"], query["from"], query["to"]));
    }

    [Fact]
    public void Bounds_are_limited_to_the_time_that_the_history_keeps()
    {
        var day = TimeSpan.FromDays(1);
        Assert.Equal((Start.AddHours(-6), Start), new MetricsRange(MetricsSpan.SixHours).GetBounds(Start, day));
        var everything = new MetricsRange(MetricsSpan.Custom, DateTimeOffset.MinValue, DateTimeOffset.MaxValue);
        Assert.Equal((Start - day, Start), everything.GetBounds(Start, day));
        Assert.Equal((Start - day, Start - day), (everything with { To = Start.AddDays(-2) }).GetBounds(Start, day));
    }
}
