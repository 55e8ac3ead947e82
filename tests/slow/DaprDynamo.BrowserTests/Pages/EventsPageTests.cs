using Microsoft.Playwright;
using Xunit;

namespace DaprDynamo.BrowserTests.Pages;

[Collection(PortalFixture.Name)]
public sealed class EventsPageTests(PortalFixture portal)
{
    [Fact]
    public async Task Search_filters_the_events_and_is_stored_in_the_URL()
    {
        await using var tab = await portal.OpenAsync("/events");
        await tab.Field("Search events").FillAsync("nonexistent");
        await tab.ExpectUrlAsync(@"/events\?search=nonexistent");
        await tab.ClickToUrlAsync(tab.Page.GetByRole(AriaRole.Link, new() { Name = "Show all events" }), "/events");
        await Assertions.Expect(tab.Field("Search events")).ToHaveValueAsync("");
        tab.AssertNoErrors();
    }
}
