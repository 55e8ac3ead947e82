using System.Text;
using System.Text.Json;
using DaprDynamo.SmokeTests;
using DaprDynamo.TestKit.Processes;
using Microsoft.Playwright;
using Xunit;

namespace DaprDynamo.BrowserTests.Pages;

/// <summary>End-to-end tests of creating, editing, merging and deleting keys on the keys page.</summary>
[Collection(PortalFixture.Name)]
public sealed class KeysPageTests(PortalFixture portal)
{
    private const int PhoneWidth = 390;
    private const int PhoneHeight = 844;

    [Fact]
    [Trait("Tier", "Release")]
    public async Task Deleted_key_with_siblings_can_be_restored_and_then_merged()
    {
        Needs.Chromium();
        var key = $"cart-{Guid.NewGuid():N}";
        await portal.CreateSiblingsAsync(key);
        await portal.CreateAsync($"{key}-calm", 1);

        await using var tab = await portal.OpenAsync($"/keys?conflicts=1&prefix={key}");
        await Assertions.Expect(Rows(tab)).ToHaveCountAsync(1);
        await Rows(tab).ClickAsync();
        var items = tab.Page.GetByRole(AriaRole.Group, new() { Name = "items" });
        await Assertions.Expect(items).ToBeVisibleAsync();
        await tab.Button("Delete").ClickAsync();
        await tab.Page.GetByRole(AriaRole.Dialog).GetByRole(AriaRole.Button, new() { Name = "Delete" }).ClickAsync();
        await Assertions.Expect(tab.Page.GetByText("This key has no value")).ToBeVisibleAsync();
        await tab.Button("Restore").ClickAsync();
        await items.GetByText("""["milk","eggs"]""", new() { Exact = true }).ClickAsync();
        await tab.Button("Save result").ClickAsync();
        await Assertions.Expect(tab.Page.GetByText("Saved", new() { Exact = true })).ToBeVisibleAsync();

        foreach (var node in portal.Cluster.Nodes)
        {
            // Check each replica's local record. Poll, because the last replica may receive the write after the quorum has responded.
            await Poll.UntilAsync(
                async () =>
                {
                    var address = new Uri(node.Address, $"/admin/replica?key={key}");
                    var replica = await portal.Cluster.Http.GetFromJsonAsync<JsonElement>(address);
                    var hasRecord = replica.TryGetProperty("record", out var record) && record.ValueKind != JsonValueKind.Null;
                    return !hasRecord || record.GetProperty("values").GetRawText() == """[{"items":["milk","eggs"]}]""";
                },
                () => $"{node.Address} does not have the merged value.");
        }

        // The merged key is no longer a conflict, so the conflict filter hides it.
        await Assertions.Expect(tab.Page.GetByText("No keys have conflicts")).ToBeVisibleAsync();
        tab.AssertNoErrors();
    }

    [Fact]
    [Trait("Tier", "Release")]
    public async Task Editor_refuses_a_paste_that_would_break_the_connection()
    {
        Needs.Chromium();
        var key = $"paste-{Guid.NewGuid():N}";
        await portal.CreateAsync(key, 1);
        await using var tab = await portal.OpenAsync($"/keys?key={key}");
        await tab.Button("Edit").ClickAsync();
        await Editor(tab).FocusAsync();

        await tab.Page.Keyboard.InsertTextAsync(new string('7', 6_000_000));

        Assert.Contains("4 MB", await Editor(tab).EvaluateAsync<string>("field => field.validationMessage"), StringComparison.Ordinal);
        await Assertions.Expect(Editor(tab)).ToHaveValueAsync("1");
        await Editor(tab).FillAsync("2");
        await ReviewAndSaveAsync(tab);
        await Assertions.Expect(Value(tab)).ToContainTextAsync("2");
        tab.AssertNoErrors();
    }

    [Fact]
    public async Task Key_can_be_created_edited_deleted_and_restored()
    {
        await using var tab = await portal.OpenAsync("/keys");
        var key = $"made/ü {Guid.NewGuid():N}";
        await tab.Button("New key").ClickAsync();
        await tab.Page.GetByLabel("Key", new() { Exact = true }).FillAsync(key);
        await tab.Page.GetByLabel("Value (JSON)").FillAsync("{ \"a\": 1 }");
        await tab.Button("Create").ClickAsync();
        await Assertions.Expect(Value(tab)).ToContainTextAsync("\"a\": 1");
        await Assertions.Expect(tab.Page).ToHaveTitleAsync($"{key} · Keys · DaprDynamo");

        await tab.Button("Edit").ClickAsync();
        await Editor(tab).FillAsync("{ \"a\": }");
        await Assertions.Expect(tab.Page.GetByText("Invalid JSON at line 1, column 8: expected a value.")).ToBeVisibleAsync();
        await Editor(tab).FillAsync("[2]");
        await tab.Page.Keyboard.PressAsync("Control+s");
        await Assertions.Expect(tab.Page.GetByRole(AriaRole.Region, new() { Name = "Your changes" })).ToContainTextAsync("2");
        await tab.Page.Keyboard.PressAsync("Control+s");
        await Assertions.Expect(Value(tab)).ToContainTextAsync("2");

        await tab.Button("Delete").ClickAsync();
        var dialog = tab.Page.GetByRole(AriaRole.Dialog);
        await Assertions.Expect(dialog).ToContainTextAsync(key);
        await dialog.GetByRole(AriaRole.Button, new() { Name = "Delete" }).ClickAsync();
        await Assertions.Expect(tab.Page.GetByText("This key has no value")).ToBeVisibleAsync();
        await tab.Button("Restore").ClickAsync();
        await Assertions.Expect(Value(tab)).ToContainTextAsync("2");
        Assert.Equal("[[2]]", (await ReadAsync(Uri.EscapeDataString(key))).GetProperty("value").GetRawText());
        tab.AssertNoErrors();
    }

    [Fact]
    [Trait("Tier", "Release")]
    public async Task Unsaved_edit_survives_navigation_and_reload_and_warns_of_newer_writes()
    {
        var key = $"edited-{Guid.NewGuid():N}";
        await using var tab = await portal.OpenAsync("/keys");
        await portal.CreateAsync(key, new { by = "me" });
        await tab.GoToAsync($"/keys?key={key}");
        await tab.Button("Edit").ClickAsync();
        await Editor(tab).FillAsync("{ \"by\": \"mine\" }");

        await tab.Page.GetByRole(AriaRole.Navigation).GetByText("Traces").First.ClickAsync();
        await tab.Button("Keep editing").ClickAsync();
        await Assertions.Expect(Editor(tab)).ToHaveValueAsync("{ \"by\": \"mine\" }");

        // Accept the browser's "leave this page?" dialog, so that the page can be reloaded below, as it is after a portal restart. The
        // unsaved edit must then be restored from session storage.
        tab.Page.Dialog += (page, leave) => _ = leave.AcceptAsync();
        await Poll.UntilAsync(
            async () => await tab.Page.EvaluateAsync<bool>("key => sessionStorage.getItem(`daprdynamo-draft:${key}`) !== null", key),
            () => "The draft is not in session storage.");
        await tab.GoToAsync($"/keys?key={key}");
        await Assertions.Expect(Editor(tab)).ToHaveValueAsync("{ \"by\": \"mine\" }");

        using var written = await portal.Cluster.Http.PutAsJsonAsync(
            AddressOf(key), new { value = new { by = "them" }, clock = (await ReadAsync(key)).GetProperty("clock").GetString() });
        written.EnsureSuccessStatusCode();
        await Assertions.Expect(tab.Page.GetByRole(AriaRole.Alert).Filter(new() { HasText = "wrote a newer value" })).ToBeVisibleAsync();
        await tab.Button("Keep my changes").ClickAsync();
        await tab.Button("Review and save").ClickAsync();
        await Assertions.Expect(tab.Page.GetByRole(AriaRole.Region, new() { Name = "Your changes" })).ToContainTextAsync("them");
        await tab.Button("Save").ClickAsync();
        await Assertions.Expect(Value(tab)).ToContainTextAsync("mine");
        Assert.Equal("""[{"by":"mine"}]""", (await ReadAsync(key)).GetProperty("value").GetRawText());
        tab.AssertNoErrors();
    }

    [Fact]
    [Trait("Tier", "Release")]
    public async Task Unsaved_edit_and_filter_survive_a_portal_restart()
    {
        Needs.Chromium();
        var key = $"kept-{Guid.NewGuid():N}";
        await portal.CreateAsync(key, 1);
        await using var tab = await portal.OpenAsync($"/keys?search=kept&key={key}");
        await tab.Button("Edit").ClickAsync();
        await Editor(tab).FillAsync("[\"not saved\"]");
        await Poll.UntilAsync(
            async () => await tab.Page.EvaluateAsync<bool>("() => sessionStorage.length > 0"),
            () => "The draft is not in session storage.");

        await portal.Portal.RestartAsync(portal.Cluster.Http);

        await Assertions.Expect(tab.Page.Locator("main[data-live=true]")).ToBeVisibleAsync();
        await Assertions.Expect(Editor(tab)).ToHaveValueAsync("[\"not saved\"]");
        await tab.ExpectUrlAsync($@"/keys\?search=kept&key={key}");
    }

    [Fact]
    [Trait("Tier", "Release")]
    public async Task Long_and_non_Latin_keys_fit_on_a_phone_screen()
    {
        Needs.Chromium();
        var mark = Guid.NewGuid().ToString("N");
        string[] keys = [$"{mark}{new string('x', 1024 - mark.Length)}", $"{mark} 😀🎉", $"{mark} מפתח", $"\uFEFF{mark}"];
        foreach (var key in keys)
        {
            await portal.CreateAsync(Uri.EscapeDataString(key), new { key });
        }

        await using var tab = await portal.Browser.OpenAsync(portal.Portal.Address, width: PhoneWidth, height: PhoneHeight);
        await tab.GoToAsync($"/keys?search={mark}");
        await Assertions.Expect(Rows(tab)).ToHaveCountAsync(keys.Length);
        var heights = await tab.Page.EvaluateAsync<int[]>(
            "() => [...document.querySelectorAll('[data-row]')].map(row => Math.round(row.closest('tr').getBoundingClientRect().height))");
        Assert.All(heights, height => Assert.Equal(44, height));
        for (var row = 0; row < keys.Length; row++)
        {
            await Rows(tab).Nth(row).ClickAsync();
            await Assertions.Expect(tab.Page.GetByRole(AriaRole.Heading, new() { Level = 2 })).ToBeInViewportAsync();
            await Assertions.Expect(Value(tab)).ToContainTextAsync(mark);
            await tab.Page.GetByRole(AriaRole.Link, new() { Name = "Back to the list" }).ClickAsync();
            await Assertions.Expect(Rows(tab).Nth(row)).ToBeInViewportAsync();
        }

        tab.AssertNoErrors();
    }

    [Fact]
    [Trait("Tier", "Release")]
    public async Task Expiry_survives_save_rename_and_restore_and_the_list_follows_it()
    {
        var prefix = $"ttl-{Guid.NewGuid():N}";
        await using var tab = await portal.OpenAsync($"/keys?prefix={prefix}");
        await Assertions.Expect(tab.Page.GetByText("Live", new() { Exact = true })).ToBeVisibleAsync();
        await portal.CreateAsync($"{prefix}-a?ttl=3600", 1);
        var expiry = (await ReadAsync($"{prefix}-a")).GetProperty("expiresAt").GetString();
        await Assertions.Expect(Rows(tab)).ToContainTextAsync("expires");

        await Rows(tab).ClickAsync();
        await tab.Button("Edit").ClickAsync();
        await Editor(tab).FillAsync("2");
        await ReviewAndSaveAsync(tab);
        await tab.Button("Rename").ClickAsync();
        await tab.Field("New key").FillAsync($"{prefix}-b");
        await tab.Field("New key").PressAsync("Enter");
        await tab.ExpectUrlAsync(@"/keys\?.*-b");
        await Assertions.Expect(tab.Page.Locator("#key-title")).ToHaveTextAsync($"{prefix}-b");
        await tab.Button("Delete").ClickAsync();
        await tab.Page.GetByRole(AriaRole.Dialog).GetByRole(AriaRole.Button, new() { Name = "Delete" }).ClickAsync();
        await Assertions.Expect(tab.Page.GetByText("This key has no value")).ToBeVisibleAsync();
        await tab.Button("Restore").ClickAsync();
        await Assertions.Expect(Value(tab)).ToHaveTextAsync("2");
        Assert.Equal(expiry, (await ReadAsync($"{prefix}-b")).GetProperty("expiresAt").GetString());

        await tab.Button("Edit").ClickAsync();
        await tab.Field("Remove the expiry").CheckAsync();
        await ReviewAndSaveAsync(tab);
        await Assertions.Expect(Rows(tab)).ToHaveTextAsync($"{prefix}-b");
        await tab.Button("Edit").ClickAsync();
        await tab.Field("Time to live").FillAsync("1 s");
        await ReviewAndSaveAsync(tab);
        await Assertions.Expect(tab.Page.GetByText("This key has no value")).ToBeVisibleAsync();
        await Assertions.Expect(Rows(tab)).ToHaveCountAsync(0);
        tab.AssertNoErrors();
    }

    [Fact]
    [Trait("Tier", "Release")]
    public async Task Sizes_lead_to_the_largest_folder_and_its_largest_key()
    {
        Needs.Chromium();
        var app = $"app-{Guid.NewGuid():N}";
        await portal.CreateAsync(Uri.EscapeDataString($"{app}-cart||bob"), 1);
        await portal.CreateAsync(Uri.EscapeDataString($"{app}-media||img/1"), new string('x', 100 * 1024));
        await using var tab = await portal.OpenAsync($"/keys?prefix={app}");

        await tab.Button("Sizes").ClickAsync();

        await Assertions.Expect(tab.Page.Locator(".key-list tr", new() { HasText = "-media||" })).ToContainTextAsync("100 KiB");
        await tab.Page.Locator(".largest-folders a").First.ClickAsync();
        await Assertions.Expect(tab.Page.Locator("button[data-row]")).ToHaveTextAsync(["img/"]);
        await Assertions.Expect(tab.Page.Locator(".largest-keys a")).ToHaveTextAsync([$"{app}-media||img/1"]);
        await AccessibilityTests.AssertAccessibleAsync(tab);
        tab.AssertNoErrors();
    }

    [Fact]
    [Trait("Tier", "Release")]
    public async Task Key_is_created_and_edited_by_keyboard_and_input_is_not_discarded_silently()
    {
        var key = $"keyboard-{Guid.NewGuid():N}";
        await using var tab = await portal.OpenAsync($"/keys?search={key}");
        var keyboard = tab.Page.Keyboard;
        await tab.Button("New key").PressAsync("Enter");
        await Assertions.Expect(tab.Field("Key")).ToBeFocusedAsync();
        await keyboard.PressAsync("Escape");
        await Assertions.Expect(tab.Button("New key")).ToBeFocusedAsync();
        await keyboard.PressAsync("Enter");
        await Assertions.Expect(tab.Field("Key")).ToBeFocusedAsync();
        await keyboard.InsertTextAsync(key);

        await tab.Page.Mouse.ClickAsync(5, 300);
        await Assertions.Expect(tab.Button("Keep editing")).ToBeFocusedAsync();
        await keyboard.PressAsync("Escape");
        await Assertions.Expect(tab.Field("Key")).ToBeFocusedAsync();
        await keyboard.PressAsync("Enter");

        await tab.Button("Edit").PressAsync("Enter");
        await Assertions.Expect(Editor(tab)).ToBeFocusedAsync();
        await Editor(tab).FillAsync("\"a != b\"");
        await Assertions.Expect(Editor(tab)).ToHaveCSSAsync("font-variant-ligatures", "none");
        await keyboard.PressAsync("Control+s");
        await Assertions.Expect(tab.Page.GetByRole(AriaRole.Heading, new() { Name = "Your changes" })).ToBeFocusedAsync();
        await tab.Button("Save").PressAsync("Enter");
        await Assertions.Expect(tab.Button("Edit")).ToBeFocusedAsync();
        await Assertions.Expect(Value(tab)).ToHaveTextAsync("\"a != b\"");

        await keyboard.PressAsync("Enter");
        await Editor(tab).FillAsync("\"unsaved\"");
        tab.AssertNoErrors();
        var prompt = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        tab.Page.Dialog += (page, dialog) => _ = AcceptAsync(dialog);
        await tab.Page.ReloadAsync();
        Assert.Equal("beforeunload", await prompt.Task.WithTimeoutAsync());

        Task AcceptAsync(IDialog dialog)
        {
            prompt.TrySetResult(dialog.Type);
            return dialog.AcceptAsync();
        }
    }

    [Fact]
    [Trait("Tier", "Release")]
    public async Task Stored_markup_is_previewed_and_downloaded_as_text()
    {
        const string Markup = "<svg xmlns='http://www.w3.org/2000/svg' id='stored'><text>Hello</text></svg>";
        var name = $"logo-{Guid.NewGuid():N}";
        Needs.Chromium();
        await portal.CreateAsync($"{name}.svg", $"data:image/svg+xml;base64,{Convert.ToBase64String(Encoding.UTF8.GetBytes(Markup))}");
        await using var tab = await portal.OpenAsync($"/keys?key={name}.svg");
        await Assertions.Expect(tab.Field("Preview of the binary data")).ToHaveTextAsync(Markup);
        await Assertions.Expect(tab.Page.Locator("#stored, .binary img")).ToHaveCountAsync(0);

        var download = await tab.Page.RunAndWaitForDownloadAsync(() => tab.Button("Download").ClickAsync());

        Assert.Equal($"{name}-svg.txt", download.SuggestedFilename);
        Assert.Equal(Markup, await File.ReadAllTextAsync(await download.PathAsync()));
        tab.AssertNoErrors();
    }

    private static async Task ReviewAndSaveAsync(Tab tab)
    {
        await tab.Button("Review and save").ClickAsync();
        await tab.Button("Save").ClickAsync();
    }

    private static ILocator Rows(Tab tab) => tab.Page.Locator("a[data-row]");

    private static ILocator Value(Tab tab) => tab.Page.GetByRole(AriaRole.Region, new() { Name = "Value", Exact = true });

    private static ILocator Editor(Tab tab) => tab.Page.GetByRole(AriaRole.Textbox, new() { Name = "Value (JSON)" });

    private Uri AddressOf(string key) => new(portal.Cluster.Nodes[1].Address, $"/v1/{key}?quorum=3");

    private async Task<JsonElement> ReadAsync(string key) => await portal.Cluster.Http.GetFromJsonAsync<JsonElement>(AddressOf(key));
}
