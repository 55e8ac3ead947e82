using DaprDynamo.Portal.Components.Pages.Traces;
using DaprDynamo.TestKit.Traces;
using Xunit;

namespace DaprDynamo.Portal.Tests.Components.Pages.Traces;

public sealed class PlotRangeTests
{
    private static readonly DateTimeOffset Now = TestRequests.Start;
    private static readonly TimeSpan Day = TimeSpan.FromDays(1);

    [Fact]
    public void Plot_covers_15_minutes_without_a_filter_and_a_day_with_one()
    {
        Assert.Equal(Now.AddMinutes(-15), PlotRange.FilterFor(new(), Day, Now).From);
        Assert.Equal(Now - Day, PlotRange.FilterFor(new() { FailuresOnly = true }, Day, Now).From);
    }

    [Fact]
    public void Closed_range_gets_a_margin_on_both_sides()
    {
        var plot = PlotRange.FilterFor(new() { From = Now.AddHours(-10), To = Now.AddHours(-8) }, Day, Now);

        Assert.Equal((Now.AddHours(-11), Now.AddHours(-7)), (plot.From, plot.To));
    }

    [Fact]
    public void Bounds_at_the_limits_of_the_calendar_do_not_overflow()
    {
        DateTimeOffset[] limits = [DateTimeOffset.MinValue, DateTimeOffset.MaxValue];

        Assert.All(
            limits.SelectMany(from => limits.Select(to => new TraceFilter { From = from, To = to })),
            filter => Assert.True(PlotRange.FilterFor(filter, Day, Now).From < Now));
    }
}
