using DaprDynamo.Portal.Components.Charts;
using DaprDynamo.Portal.Components.Shared;
using Xunit;

namespace DaprDynamo.Portal.Tests.Components.Charts;

public sealed class TimeAxisTests
{
    private static readonly DateTimeOffset Start = new(2026, 1, 2, 3, 1, 30, TimeSpan.Zero);

    [Fact]
    public void Axis_shows_clock_times_at_round_minutes()
    {
        var ticks = new TimeAxis(Start, TimeSpan.FromSeconds(5), 121).Ticks(BrowserZone.Utc);
        Assert.Equal(["03:02", "03:04", "03:06", "03:08", "03:10"], ticks.Select(tick => tick.Text));
        Assert.Equal(0.05, ticks[0].Position, 3);
    }

    [Fact]
    public void Axis_with_a_single_time_bucket_has_no_labels() =>
        Assert.Empty(new TimeAxis(Start, TimeSpan.FromSeconds(5), 1).Ticks(BrowserZone.Utc));

    [Fact]
    public void Ticks_are_at_round_times_of_the_browser_zone()
    {
        var india = BrowserZone.Of([new(0, 330)]);
        var axis = new TimeAxis(Start, TimeSpan.FromMinutes(1), 181);
        Assert.Equal(["09:00", "10:00", "11:00"], axis.Ticks(india).Select(tick => tick.Text));
        Assert.Equal("08:31:30", axis.Format(Start, india));
    }

    [Fact]
    public void Axis_across_a_daylight_saving_change_shows_the_repeated_hour_twice()
    {
        var change = new DateTimeOffset(2026, 10, 25, 1, 0, 0, TimeSpan.Zero);
        var berlin = BrowserZone.Of([new(0, 120), new(change.ToUnixTimeMilliseconds(), 60)]);
        var axis = new TimeAxis(change.AddHours(-2), TimeSpan.FromMinutes(1), 241);
        Assert.Equal([(0, "01:00"), (0.25, "02:00"), (0.5, "02:00"), (0.75, "03:00"), (1, "04:00")], axis.Ticks(berlin));
        Assert.Equal("02:30:00 UTC+02:00", axis.Format(change.AddMinutes(-30), berlin));
        Assert.Equal("02:30:00 UTC+01:00", axis.Format(change.AddMinutes(30), berlin));
    }

    [Fact]
    public void CSV_has_a_row_for_each_time_bucket_and_empty_cells_for_gaps() =>
        Assert.Equal(
            "time,get,put\r\n2026-01-02T03:00:00Z,1.5,\r\n2026-01-02T03:00:05Z,0,4\r\n",
            ChartCsv.Format(
                new TimeAxis(new(2026, 1, 2, 3, 0, 0, TimeSpan.Zero), TimeSpan.FromSeconds(5), 2),
                [new("get", [1.5, 0]), new("put", [null, 4])]));
}
