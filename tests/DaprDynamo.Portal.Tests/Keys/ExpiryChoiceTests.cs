using DaprDynamo.Portal.Keys;
using Xunit;

namespace DaprDynamo.Portal.Tests.Keys;

public sealed class ExpiryChoiceTests
{
    [Theory]
    [InlineData("90", 90)]
    [InlineData(" 15 min ", 900)]
    [InlineData("2h", 7200)]
    [InlineData("3650 days", 315_360_000)]
    [InlineData("3651 d", null)]
    [InlineData("0", null)]
    [InlineData("-1", null)]
    [InlineData("1.5 h", null)]
    [InlineData("5 ms", null)]
    [InlineData("99999999999", null)]
    [InlineData("", null)]
    public void Time_to_live_is_a_whole_number_with_an_optional_unit(string text, int? seconds)
    {
        var choice = new ExpiryChoice(ExpiryMode.After, text);
        Assert.Equal((seconds, seconds is null), ((int?)choice.Ttl?.TotalSeconds, choice.Error is not null));
    }
}
