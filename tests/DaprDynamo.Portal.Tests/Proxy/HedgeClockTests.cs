using DaprDynamo.Portal.Proxy;
using Xunit;

namespace DaprDynamo.Portal.Tests.Proxy;

public class HedgeClockTests
{
    [Fact]
    public void Test_kit_stops_the_clock_by_which_the_portal_hedges() =>
        Assert.Equal(FailoverHandler.ClockKey, LongTimeouts.PortalHedgeClockKey);
}
