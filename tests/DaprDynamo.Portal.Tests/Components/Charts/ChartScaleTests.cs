using DaprDynamo.Portal.Components.Charts;
using Xunit;

namespace DaprDynamo.Portal.Tests.Components.Charts;

public sealed class ChartScaleTests
{
    [Theory]
    [InlineData(0, new[] { 0.0, 1 })]
    [InlineData(1, new[] { 0, 0.5, 1 })]
    [InlineData(4, new[] { 0.0, 1, 2, 3, 4 })]
    [InlineData(37, new[] { 0.0, 10, 20, 30, 40 })]
    [InlineData(0.03, new[] { 0, 0.01, 0.02, 0.03 })]
    [InlineData(8100, new[] { 0.0, 5000, 10000 })]
    public void Axis_ticks_are_round_numbers(double largest, double[] ticks) =>
        Assert.Equal(ticks, ChartScale.FromZero(largest).Ticks.Select(tick => Math.Round(tick, 6)));

    [Fact]
    public void Count_axis_has_integer_ticks() => Assert.Equal([0, 1, 2], ChartScale.FromZero(2, minStep: 1).Ticks);

    [Fact]
    public void Byte_axis_has_a_power_of_two_step() =>
        Assert.Equal([0, 65536, 131072, 196608, 262144], ChartScale.FromZero(200_000, isBinary: true).Ticks);

    [Fact]
    public void Axis_without_rounding_ends_at_the_largest_value()
    {
        var scale = ChartScale.FromZeroToExactMax(6.3, 5);
        Assert.Equal([0, 2, 4, 6], scale.Ticks);
        Assert.Equal(1, scale.PositionOf(6.3));
        Assert.Equal(1, scale.PositionOf(double.MaxValue));
    }

    [Fact]
    public void Logarithmic_axis_spaces_powers_of_ten_evenly()
    {
        var scale = ChartScale.Logarithmic(0.3, 40);
        Assert.Equal([0.1, 1, 10, 100], scale.Ticks);
        Assert.Equal([0, 0.333, 0.667, 1], scale.Ticks.Select(tick => Math.Round(scale.PositionOf(tick), 3)));
        Assert.Equal(0, scale.PositionOf(0));
        Assert.Equal([1, 10], ChartScale.Logarithmic(1, 1).Ticks);
    }

    [Fact]
    public void Line_has_gaps_for_missing_values()
    {
        var scale = ChartScale.FromZero(4);
        Assert.Equal("M0 1000L250 500M750 0L1000 0", new ChartLine("a", [0, 2, null, 4, 4]).ToSvgLinePath(scale));
        Assert.Equal("M499 0L500 0", new ChartLine("a", [null, 4, null]).ToSvgLinePath(scale));
        Assert.Equal("", new ChartLine("a", []).ToSvgLinePath(scale));
    }

    [Theory]
    [InlineData(ChartUnit.Milliseconds, 0.456, "0.46 ms")]
    [InlineData(ChartUnit.Milliseconds, 1234.0, "1,234 ms")]
    [InlineData(ChartUnit.Milliseconds, 12345.0, "12.3 s")]
    [InlineData(ChartUnit.Bytes, 0.0, "0 B")]
    [InlineData(ChartUnit.Bytes, 1536.0, "1.5 KiB")]
    [InlineData(ChartUnit.PerSecond, 12.34, "12.3/s")]
    [InlineData(ChartUnit.Count, 1234567.0, "1,234.6 k")]
    [InlineData(ChartUnit.Count, null, "–")]
    public void Values_are_rounded_and_formatted_with_their_unit(ChartUnit unit, double? value, string text) =>
        Assert.Equal(text, unit.Format(value));
}
