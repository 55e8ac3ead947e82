using Bunit;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.Portal.Components.Pages.Events;
using DaprDynamo.Portal.Components.Shared;
using DaprDynamo.TestKit.Snapshots;
using MudBlazor;
using Xunit;

namespace DaprDynamo.Portal.Tests.Components.Pages.Events;

public sealed class EventsPageTests : PortalTestContext
{
    private readonly DateTimeOffset _start = DateTimeOffset.UtcNow.AddHours(-23);

    public EventsPageTests() => Render<MudPopoverProvider>();

    [Fact]
    public async Task New_events_are_held_back_while_the_user_reads_the_list()
    {
        AddMemberEvent("node-6");
        var page = Render<EventsPage>();
        page.WaitForElement(".event");
        await page.FindComponent<LiveList>().Instance.SetReadingAsync(isReading: true);
        AddMemberEvent("node-7");
        page.WaitForAssertion(() => Assert.Contains("1 new", page.Find(".count").TextContent, StringComparison.Ordinal));
        Assert.Single(page.FindAll(".event"));

        await page.ClickAsync(".count button");
        Assert.Equal(["node-7", "node-6"], page.FindAll(".event .node-name").Select(node => node.TextContent));
        Assert.Equal("cluster/node-7", page.Find(".event .node-name").GetAttribute("href"));
    }

    [Fact]
    public void URL_filter_without_matches_offers_a_link_to_all_events()
    {
        AddMemberEvent("node-6");
        NavigateTo("/events?node=node-1&severity=problem");
        var page = Render<EventsPage>();
        page.WaitForElement(".empty-state");
        Assert.Empty(page.FindAll(".event"));
        Assert.Equal("events", page.Find(".empty-state a").GetAttribute("href"));
    }

    [Theory]
    [InlineData("NODE-7", "node-7")]
    [InlineData("ready node-6", "node-6")]
    [InlineData("outages", "")]
    public void Search_lists_the_events_that_contain_all_words(string search, string expected)
    {
        AddMemberEvent("node-6");
        AddMemberEvent("node-7");
        NavigateTo($"/events?search={Uri.EscapeDataString(search)}");
        var page = Render<EventsPage>();
        page.WaitForState(() => page.FindAll(".event, .empty-state").Count > 0);
        Assert.Equal(expected, string.Join(' ', page.FindAll(".event .node-name").Select(node => node.TextContent)));
    }

    [Fact]
    public async Task Long_list_shows_older_events_on_request_in_the_browser_zone()
    {
        for (var number = 0; number < 201; number++)
        {
            AddMemberEvent($"node-{number}");
        }

        var india = BrowserZone.Of([new(0, 330)]);
        var page = Render<EventsPage>(parameters => parameters.AddCascadingValue(india));
        page.WaitForAssertion(() => Assert.Equal(200, page.FindAll(".event").Count));
        await page.ClickAsync(".older button");
        Assert.Equal(india.Format(_start, "MMM d, HH:mm:ss"), page.FindAll(".event time")[200].TextContent);
    }

    [Fact]
    public void Past_incident_leads_the_page_and_links_to_its_time()
    {
        Cluster.Update(_ => TestSnapshots.Of(3).WithDead("node-2", "node-3").WithProblems());
        Cluster.Update(_ => TestSnapshots.Of(3));
        Events.Add("node-1", new MemberEvent("node-6", MemberState.Ready, ChangePhase.None, false) { At = _start.AddDays(1) });

        var incident = Render<EventsPage>().WaitForElement(".event");

        Assert.Equal(["node-2", "node-3"], incident.QuerySelectorAll(".node-name").Select(node => node.TextContent));
        Assert.Contains("Reads and writes fail", incident.QuerySelector(".impact")!.TextContent, StringComparison.Ordinal);
        Assert.Collection(
            incident.QuerySelectorAll(".period a").Select(link => link.GetAttribute("href")),
            href => Assert.Matches(@"^traces\?from=.+&to=", href),
            href => Assert.Matches(@"^charts\?from=.+&to=", href));
    }

    private void AddMemberEvent(string nodeId) =>
        Events.Add(
            "node-1",
            new MemberEvent(nodeId, MemberState.Ready, ChangePhase.None, false)
            {
                At = _start.AddSeconds(Events.Current.Count),
            });
}
