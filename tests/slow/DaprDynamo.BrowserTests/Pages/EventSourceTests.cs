using System.Collections.Concurrent;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.HostTests.Portal.Proxy;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.BrowserTests.Pages;

/// <summary>Tests that Chromium's <c>EventSource</c> keeps reconnecting to a watch after temporary failures.</summary>
[Collection(PortalFixture.Name)]
[Trait("Tier", "Release")]
public sealed class EventSourceTests(PortalFixture fixture)
{
    private const string WatchScript = """
        () => {
            window.events = [];
            const source = new EventSource('/v1');
            for (const type of ['message', 'position', 'unavailable']) {
                source.addEventListener(type, event => events.push(`${type} ${event.lastEventId}`));
            }
            source.onerror = () => source.readyState === EventSource.CLOSED && events.push('closed');
        }
        """;

    [Fact]
    public async Task EventSource_resumes_from_its_last_event_ID_after_a_node_outage()
    {
        Needs.Chromium();
        var lastIds = new ConcurrentQueue<string>();
        await using var node = await ScriptedNode.StartAsync(async context =>
        {
            lastIds.Enqueue(context.Request.Headers[KeyApi.LastEventIdHeader].ToString());
            if (lastIds.Count == 2)
            {
                // Respond as a reverse proxy does when the node behind it is down.
                context.Response.StatusCode = 502;
                return;
            }

            await ScriptedNode.WritePositionAsync(context, $"p{lastIds.Count}");
        });
        await using var portal = await TestPortal.StartAsync([$"--Portal:Nodes:0={node.Address}"]);

        Assert.Equal(["position p1", "unavailable p1", "position p3"], await ReadEventsAsync(portal.Address, 3));
        Assert.Equal(["", "p1", "p1"], lastIds.Take(3));
    }

    [Fact]
    public async Task EventSource_keeps_reconnecting_to_a_node_that_rejects_it()
    {
        Needs.Chromium();
        await using var node = await TestNode.StartAsync();
        node.Host.Lifetime.StopApplication();

        Assert.Equal(["unavailable ", "unavailable "], await ReadEventsAsync(node.Address, 2));
    }

    private async Task<IEnumerable<string>> ReadEventsAsync(Uri address, int count)
    {
        await using var tab = await fixture.Browser.OpenAsync(address);
        await tab.Page.GotoAsync("/healthz/live");
        await tab.Page.EvaluateAsync(WatchScript);
        string[] events = [];
        await Poll.UntilAsync(
            async () =>
            {
                events = await tab.Page.EvaluateAsync<string[]>("events");
                return events.Length >= count || events.Contains("closed");
            },
            () => string.Join(", ", events));
        return events.Take(count);
    }
}
