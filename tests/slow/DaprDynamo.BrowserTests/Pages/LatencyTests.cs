using System.Text.Json;
using System.Text.RegularExpressions;
using DaprDynamo.SmokeTests;
using DaprDynamo.TestKit.Processes;
using Microsoft.Playwright;
using Xunit;
using static Microsoft.Playwright.Assertions;

namespace DaprDynamo.BrowserTests.Pages;

/// <summary>
/// Tests typing into every input over a slow network, where the server's response to a keystroke arrives after later keystrokes.
/// </summary>
[Collection(PortalFixture.Name)]
[Trait("Tier", "Release")]
public sealed class LatencyTests(PortalFixture portal) : IAsyncDisposable
{
    private const int RoundTripMs = 500;

    /// <summary>
    /// A pause that is longer than every input's debounce delay but shorter than a round trip. Each keystroke is therefore sent to the
    /// server, and the next one is typed before the server's echo arrives.
    /// </summary>
    private const int SlowKeystrokeMs = 320;

    private const int FastKeystrokeMs = 30;

    private readonly string _key = $"slow-{Guid.NewGuid():N}";
    private SlowLink? _link;
    private Tab? _tab;

    [Fact]
    public async Task Button_pressed_right_after_loading_gets_the_focus_back_from_its_dialog()
    {
        var tab = await OpenAsync("/keys");
        await tab.Button("New key").PressAsync("Enter");
        await Expect(tab.Field("Key")).ToBeFocusedAsync();

        await tab.Page.Keyboard.PressAsync("Escape");

        await Expect(tab.Button("New key")).ToBeFocusedAsync();
    }

    [Fact]
    public async Task Value_editor_keeps_text_and_caret_and_saves_what_was_typed()
    {
        Needs.Chromium();
        await portal.CreateAsync(_key, 0);
        var tab = await OpenAsync($"/keys?key={_key}");
        await tab.Button("Edit").ClickAsync();
        var editor = tab.Field("Value (JSON)");
        await editor.FillAsync("""{"name":"","id":}""");
        await Expect(tab.Page.GetByText("Invalid JSON")).ToBeVisibleAsync();

        await editor.EvaluateAsync("field => field.setSelectionRange(16, 16)");
        await TypeAsync(editor, "1234", "5678901234567890");
        await editor.EvaluateAsync("field => field.setSelectionRange(9, 9)");
        await TypeAsync(editor, "Ada", " Lovelace");
        const string typed = """{"name":"Ada Lovelace","id":12345678901234567890}""";
        await Expect(editor).ToHaveValueAsync(typed);

        await tab.Button("Format").ClickAsync();
        await Expect(editor).ToHaveValueAsync("{\n  \"name\": \"Ada Lovelace\",\n  \"id\": 12345678901234567890\n}");
        await tab.Button("Review and save").ClickAsync();
        await tab.Button("Save").ClickAsync();
        await Expect(tab.Page.GetByText("Saved", new() { Exact = true })).ToBeVisibleAsync();
        Assert.Equal(typed, await ReadAsync(_key));
        tab.AssertNoErrors();
    }

    [Fact]
    public async Task Format_button_does_not_overwrite_text_typed_right_after_the_click()
    {
        Needs.Chromium();
        await portal.CreateAsync(_key, 0);
        var tab = await OpenAsync($"/keys?key={_key}");
        await tab.Button("Edit").ClickAsync();
        var editor = tab.Field("Value (JSON)");
        await editor.FillAsync("[1]");

        // Click and type in one script, so that the text is certain to change before the server responds to the click.
        await tab.Button("Format").EvaluateAsync("""
            button => {
                const field = document.querySelector('.editor textarea');
                field.blur();
                button.click();
                field.value = '[1,22]';
                field.dispatchEvent(new Event('input', { bubbles: true }));
            }
            """);

        await Expect(tab.Page.GetByText("Valid JSON, 6 ")).ToBeVisibleAsync();
        await Expect(editor).ToHaveValueAsync("[1,22]");
        tab.AssertNoErrors();
    }

    [Fact]
    public async Task Key_dialogs_use_the_complete_typed_text_on_a_slow_network()
    {
        var tab = await OpenAsync($"/keys?prefix={_key}");
        await tab.Button("New key").ClickAsync();
        // Start typing in the second field immediately. The first field's delayed autofocus must not steal the keystrokes.
        await tab.Field("Value (JSON)").FillAsync("");
        await tab.Page.Keyboard.TypeAsync("1234", new() { Delay = SlowKeystrokeMs });
        await AppendAsync(tab.Field("Key"), "-new", "-key");
        await tab.Button("Create").ClickAsync();
        await tab.Button("Rename").ClickAsync();
        Assert.Equal("1234", await ReadAsync($"{_key}-new-key"));

        await Expect(tab.Field("New key")).ToBeFocusedAsync();
        await AppendAsync(tab.Field("New key"), "-re", "named");
        await tab.Page.GetByRole(AriaRole.Dialog).GetByRole(AriaRole.Button, new() { Name = "Rename" }).ClickAsync();
        await tab.ExpectUrlAsync(@"/keys\?.*-renamed");
        Assert.Equal("1234", await ReadAsync($"{_key}-new-key-renamed"));

        await tab.Button("Delete by prefix").ClickAsync();
        await AppendAsync(tab.Field("Key prefix"), "-new", "-key");
        await TypeAsync(tab.Field($"Type {_key}-new-key to confirm"), _key[..4], $"{_key[4..]}-new-key");
        await tab.Button("Delete 1 key").ClickAsync();
        await Expect(tab.Page.GetByText("1 of 1 deleted")).ToBeVisibleAsync();
        tab.AssertNoErrors();
    }

    [Theory]
    [InlineData("/keys", "Find keys", "a b.c", "search=a%20b.c123")]
    [InlineData("/traces", "Key contains", "a b.c", "key=a%20b.c123")]
    [InlineData("/traces", "Min. ms", "0.050", "minMs=0.050123")]
    [InlineData("/cluster?tab=audit", "Filter", " a b.", "q=%20a%20b.123")]
    public async Task Filter_field_loses_no_keystroke_on_a_slow_network_and_can_be_cleared(
        string page, string label, string text, string query)
    {
        var tab = await OpenAsync(page);
        var field = tab.Field(label);

        await TypeAsync(field, text, "123");

        await tab.ExpectUrlAsync($".*{Regex.Escape(query)}");
        await Expect(field).ToHaveValueAsync($"{text}123");
        await field.Locator("..").GetByLabel("Clear").ClickAsync();
        await tab.ExpectUrlAsync(Regex.Escape(page));
        await Expect(field).ToHaveValueAsync("");
        tab.AssertNoErrors();
    }

    [Fact]
    public async Task Search_text_is_kept_when_a_filter_is_clicked_and_cleared_by_Show_all_keys()
    {
        var tab = await OpenAsync("/keys");

        await tab.Field("Find keys").FillAsync(_key);
        await tab.Button("Conflicts").ClickAsync();

        await tab.ExpectUrlAsync($@"/keys\?search={_key}&conflicts=1");
        await tab.Button("Show all keys").ClickAsync();
        await Expect(tab.Field("Find keys")).ToHaveValueAsync("");
        tab.AssertNoErrors();
    }

    [Theory]
    [InlineData("/keys", "Find keys")]
    [InlineData("/traces", "Key contains")]
    [InlineData("/cluster?tab=audit", "Filter")]
    public async Task Link_clicked_right_after_typing_a_filter_is_followed(string page, string label)
    {
        var tab = await OpenAsync(page);

        await tab.Field(label).FillAsync("ab");
        await tab.Page.Locator("nav a[href=events]:visible").ClickAsync();

        // Wait for the heading of the Events page before checking the URL. The server handles the typed filter text before the click, so
        // any URL change that the filter wrongly causes has happened by then.
        await Expect(tab.Page.Locator("h1")).ToHaveTextAsync("Events");
        await tab.ExpectUrlAsync("/events");
        tab.AssertNoErrors();
    }

    [Fact]
    public async Task Overview_inputs_lose_no_keystroke()
    {
        var tab = await OpenAsync("/");
        var locator = tab.Page.GetByRole(AriaRole.Textbox, new() { Name = "Locate a key" });
        await TypeAsync(locator, "ab\ncd\nef", "gh\n");
        await tab.ExpectUrlAsync(@"/\?key=abcdefgh");
        await Expect(locator).ToHaveValueAsync("abcdefgh");

        var slider = tab.Field("Past time to show");
        var last = 0;
        for (var press = 0; press < 8; press++)
        {
            await slider.PressAsync("ArrowLeft", new() { Delay = SlowKeystrokeMs / 2 });
            var position = await slider.EvaluateAsync<int>("field => field.valueAsNumber");
            Assert.True(position < last, $"The slider went from {last} to {position}.");
            last = position;
        }

        await Expect(tab.Button("Back to now")).ToBeVisibleAsync();
        await tab.Page.Keyboard.PressAsync("Control+k");
        var search = tab.Field("Go to a page, node, partition, trace or key");
        await TypeAsync(search, "node", "-2");
        await Expect(search).ToHaveValueAsync("node-2");
        await search.PressAsync("Enter");
        await tab.ExpectUrlAsync("/cluster/node-2");
        tab.AssertNoErrors();
    }

    [Fact]
    public async Task Editing_both_time_range_fields_before_the_server_responds_keeps_both_edits()
    {
        var tab = await OpenAsync("/charts?from=2020-01-10T10:00:00Z&to=2020-01-20T10:00:00Z");

        await tab.Field("From").FillAsync("2020-02-05T12:00:30");
        await tab.Field("To").FillAsync("2020-03-05T12:00:30");

        await tab.ExpectUrlAsync(@"/charts\?from=2020-02-.*&to=2020-03-.*");
        await Expect(tab.Field("From")).ToHaveValueAsync("2020-02-05T12:00:30");
        await Expect(tab.Field("To")).ToHaveValueAsync("2020-03-05T12:00:30");
        tab.AssertNoErrors();
    }

    [Fact]
    public async Task Ring_change_forms_use_the_complete_typed_text_on_a_slow_network()
    {
        var tab = await OpenAsync("/cluster?change=join");
        await AppendAsync(tab.Field("Name"), "-ab", "cd");
        await TypeAsync(tab.Field("Zone"), "rack", "-12\n");
        await tab.ExpectUrlAsync(@"/cluster\?change=join&node=node-4-abcd&zone=rack-12");

        await tab.GoToAsync("/cluster?change=remove&node=node-3");
        await TypeAsync(tab.Field("Type node-3 to confirm"), "node", "-3");
        await Expect(tab.Button("Remove node-3")).ToBeEnabledAsync();
        await Expect(tab.Field("Type node-3 to confirm")).ToHaveValueAsync("node-3");
        tab.AssertNoErrors();
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var resource in new IAsyncDisposable?[] { _tab, _link }.OfType<IAsyncDisposable>())
        {
            await resource.DisposeAsync();
        }
    }

    private static async Task TypeAsync(ILocator field, string slowText, string fastText)
    {
        await field.PressSequentiallyAsync(slowText, new() { Delay = SlowKeystrokeMs });
        await field.PressSequentiallyAsync(fastText, new() { Delay = FastKeystrokeMs });
    }

    private static async Task AppendAsync(ILocator field, string slowText, string fastText)
    {
        await field.PressAsync("End");
        await TypeAsync(field, slowText, fastText);
    }

    private async Task<Tab> OpenAsync(string path)
    {
        Needs.Chromium();
        _link = new SlowLink(portal.Portal.Address, RoundTripMs);
        _tab = await portal.Browser.OpenAsync(_link.Address);
        await _tab.GoToAsync(path);
        return _tab;
    }

    private async Task<string> ReadAsync(string key)
    {
        var read = await portal.Cluster.Http.GetFromJsonAsync<JsonElement>(new Uri(portal.Cluster.Nodes[0].Address, $"/v1/{key}?quorum=3"));
        return Assert.Single(read.GetProperty("value").EnumerateArray()).GetRawText();
    }
}
