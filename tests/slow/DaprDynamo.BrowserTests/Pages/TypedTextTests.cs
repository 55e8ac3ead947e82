using System.Collections.Concurrent;
using System.Text.Json;
using DaprDynamo.TestKit.Processes;
using Microsoft.Playwright;
using Xunit;
using static Microsoft.Playwright.Assertions;

namespace DaprDynamo.BrowserTests.Pages;

/// <summary>Tests that typed text is neither lost on a broken connection nor corrupted by the browser's undo command.</summary>
[Collection(PortalFixture.Name)]
[Trait("Tier", "Release")]
public sealed class TypedTextTests(PortalFixture portal)
{
    private readonly string _key = $"typed-{Guid.NewGuid():N}";

    [Fact]
    public async Task Text_typed_while_the_connection_is_broken_is_saved_after_reconnecting()
    {
        Needs.Chromium();
        await using var tab = await portal.Browser.OpenAsync(portal.Portal.Address);
        var connections = new ConcurrentQueue<IWebSocketRoute>();
        await tab.Page.RouteWebSocketAsync("**/_blazor*", route =>
        {
            route.ConnectToServer();
            connections.Enqueue(route);
        });
        await tab.GoToAsync("/keys");
        await tab.Button("New key").ClickAsync();
        await tab.Field("Key").FillAsync(_key[..^4]);
        await Expect(tab.Button("Create")).ToBeEnabledAsync();

        var broken = Assert.Single(connections);
        broken.OnMessage(_ => { });
        await tab.Field("Key").FillAsync(_key);
        await tab.Field("Value (JSON)").FillAsync("[7]");
        await tab.Field("Value (JSON)").BlurAsync();
        await broken.CloseAsync(new() { Code = 3001, Reason = "The network failed." });
        await Poll.UntilAsync(() => connections.Count > 1, () => "The page does not reconnect.");
        await Expect(tab.Page.Locator("#components-reconnect-modal")).ToContainClassAsync("components-reconnect-hide");
        await tab.Button("Create").ClickAsync();

        await tab.ExpectUrlAsync($@"/keys\?key={_key}");
        var read = await portal.Cluster.Http.GetFromJsonAsync<JsonElement>(new Uri(portal.Cluster.Nodes[0].Address, $"/v1/{_key}"));
        Assert.Equal("[[7]]", read.GetProperty("value").GetRawText());
    }

    [Fact]
    public async Task Undo_after_the_Format_button_leaves_the_formatted_JSON_unchanged()
    {
        Needs.Chromium();
        await portal.CreateAsync(_key, 5);
        await using var tab = await portal.Browser.OpenAsync(portal.Portal.Address);
        await tab.GoToAsync($"/keys?key={_key}");
        await tab.Button("Edit").ClickAsync();
        var editor = tab.Field("Value (JSON)");
        await editor.PressAsync("ControlOrMeta+a");
        await editor.PressSequentiallyAsync("[1]");
        await tab.Button("Format").ClickAsync();
        const string formatted = "[\n  1\n]";
        await Expect(editor).ToHaveValueAsync(formatted);

        await editor.PressAsync("ControlOrMeta+z");

        Assert.Equal(formatted, await editor.InputValueAsync());
        tab.AssertNoErrors();
    }
}
