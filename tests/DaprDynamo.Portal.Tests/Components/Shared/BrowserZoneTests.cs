using System.Globalization;
using DaprDynamo.Portal.Components.Shared;
using Xunit;

namespace DaprDynamo.Portal.Tests.Components.Shared;

public sealed class BrowserZoneTests
{
    private static readonly BrowserZone Berlin = BrowserZone.Of(
    [
        new(0, 60),
        new(Parse("2026-03-29T01:00:00Z").ToUnixTimeMilliseconds(), 120),
        new(Parse("2026-10-25T01:00:00Z").ToUnixTimeMilliseconds(), 60),
    ]);

    [Theory]
    [InlineData(0, "UTC")]
    [InlineData(-210, "UTC-03:30")]
    public void Zone_is_named_by_its_offset(int offsetMinutes, string name) =>
        Assert.Equal(name, BrowserZone.Of([new(0, offsetMinutes)]).NameAt(DateTimeOffset.UtcNow));

    [Theory]
    [InlineData("2026-03-29T00:59:59Z", "01:59:59")]
    [InlineData("2026-03-29T01:00:00Z", "03:00:00")]
    [InlineData("1960-01-01T00:00:00Z", "01:00:00")]
    [InlineData("9999-12-31T23:59:59Z", "23:59:59")]
    public void Time_is_formatted_with_the_offset_that_applied_at_that_time(string at, string expected) =>
        Assert.Equal(expected, Berlin.Format(Parse(at)));

    [Theory]
    [InlineData("2026-07-01T12:00:00", "2026-07-01T10:00:00Z")]
    [InlineData("2026-10-25T02:30:00", "2026-10-25T00:30:00Z")]
    [InlineData("2026-03-29T02:30:00", null)]
    public void Entered_time_maps_to_its_first_occurrence_or_to_null_if_skipped(string local, string? expected) =>
        Assert.Equal(expected is null ? null : Parse(expected), Berlin.FromLocal(DateTime.Parse(local, CultureInfo.InvariantCulture)));

    [Fact]
    public void Invalid_report_from_the_browser_falls_back_to_UTC()
    {
        Assert.Same(BrowserZone.Utc, BrowserZone.Of(null));
        Assert.Same(BrowserZone.Utc, BrowserZone.Of([]));
        Assert.Same(BrowserZone.Utc, BrowserZone.Of([null]));
        Assert.Same(BrowserZone.Utc, BrowserZone.Of([new(0, 9999)]));
    }

    private static DateTimeOffset Parse(string at) => DateTimeOffset.Parse(at, CultureInfo.InvariantCulture);
}
