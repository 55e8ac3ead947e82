using System.Text;
using DaprDynamo.SmokeTests;
using Microsoft.Playwright;
using Xunit;
using static Microsoft.Playwright.Assertions;

namespace DaprDynamo.BrowserTests.Pages;

/// <summary>The import and export page in a browser, against real nodes.</summary>
[Collection(PortalFixture.Name)]
public sealed class TransferPageTests(PortalFixture portal)
{
    [Fact]
    public async Task File_is_previewed_imported_and_downloaded_again()
    {
        var prefix = $"{Guid.NewGuid():N}/";
        await using var tab = await portal.OpenAsync($"/keys?prefix={prefix}");
        await tab.ClickToUrlAsync(tab.Page.GetByRole(AriaRole.Link, new() { Name = "Import and export" }), "/keys/import-export.*");
        var content = Encoding.Latin1.GetBytes("Customers\r\nid;name\r\n007;Zoë\r\n8;=1+1\r\n8;Bob\r\n");
        var file = new FilePayload { Name = "people.csv", MimeType = "text/csv", Buffer = content };

        await ChooseAsync(tab, file);
        await tab.Button("Western European").ClickAsync();
        await tab.Button("id").ClickAsync();
        await Expect(tab.Field("Key field")).ToHaveValueAsync("id");
        await tab.Field("Prefix to add").FillAsync(prefix);
        await Expect(tab.Page.GetByRole(AriaRole.Table)).ToContainTextAsync($"{prefix}007");
        await Expect(tab.Field("Problems")).ToHaveTextAsync($"Line 5: The key '{prefix}8' is also on line 4.");
        await Expect(tab.Button("Import 2 keys")).ToBeDisabledAsync();
        await tab.Field("Skip 1 invalid record").CheckAsync();
        await tab.Button("Import 2 keys").ClickAsync();
        await Expect(tab.Page.GetByText("2 keys written, 1 skipped as invalid.")).ToBeVisibleAsync();

        await Expect(tab.Page.GetByRole(AriaRole.Radio, new() { Name = "Spreadsheet" })).ToBeCheckedAsync();
        await tab.Field("Columns to export").FillAsync("name");
        var download = await tab.Page.RunAndWaitForDownloadAsync(() => tab.Button("Download").ClickAsync());
        Assert.Equal($"'key,name\r\n'{prefix}007,Zoë\r\n'{prefix}8,'=1+1\r\n", await File.ReadAllTextAsync(await download.PathAsync()));
        await Expect(tab.Page.GetByText("Sent 2 keys.")).ToBeVisibleAsync();
        await AccessibilityTests.AssertAccessibleAsync(tab);

        // A member of an imported value finds its key, and the export then has only that key.
        await tab.GoToAsync($"/keys?prefix={prefix}&key={prefix}007");
        await tab.Page.GetByText("\"Zoë\"").ClickAsync();
        await tab.Button("Find keys with this value").ClickAsync();
        await Expect(tab.Field("Filter by value")).ToHaveValueAsync("@.name == \"Zoë\"");
        await Expect(tab.Page.GetByText("1 found in total")).ToBeVisibleAsync();
        await Expect(tab.Button("Add an index")).ToBeVisibleAsync();
        await tab.Button("Export matches").ClickAsync();
        await tab.Field("Columns to export").FillAsync("name");
        download = await tab.Page.RunAndWaitForDownloadAsync(() => tab.Button("Download").ClickAsync());
        Assert.Equal($"'key,name\r\n'{prefix}007,Zoë\r\n", await File.ReadAllTextAsync(await download.PathAsync()));
        tab.AssertNoErrors();
    }

    [Fact]
    [Trait("Tier", "Release")]
    public async Task Each_file_starts_without_the_options_of_the_previous_one()
    {
        await using var tab = await portal.OpenAsync("/keys/import-export");
        var preview = tab.Page.GetByRole(AriaRole.Table);
        await ChooseCsvAsync(tab, "key,name,age\n1,Ann,37");
        await tab.Page.GetByText("Column types and other options").ClickAsync();
        await tab.Field("Columns to import").FillAsync("name");
        await Expect(preview).ToContainTextAsync("""{"name":"Ann"}""");

        await ChooseCsvAsync(tab, "key,name,city\n2,Bob,Rome");

        await Expect(preview).ToContainTextAsync("Rome");
        await Expect(tab.Field("Columns to import")).ToHaveValueAsync("");
    }

    [Fact]
    [Trait("Tier", "Release")]
    public async Task Result_of_a_dry_run_is_removed_when_the_user_chooses_to_replace_keys()
    {
        var key = $"{Guid.NewGuid():N}";
        await portal.CreateAsync(key, 1);
        await using var tab = await portal.OpenAsync("/keys/import-export");
        await ChooseCsvAsync(tab, $"key,value\n{key},new");
        await tab.Button("Dry run").ClickAsync();
        var prediction = tab.Page.GetByText("0 keys would be written, 1 left unchanged");
        await Expect(prediction).ToBeVisibleAsync();

        await tab.Page.GetByLabel("Replace existing keys").CheckAsync();

        await Expect(prediction).ToBeHiddenAsync();
    }

    private static Task ChooseCsvAsync(Tab tab, string text) =>
        ChooseAsync(tab, new FilePayload { Name = "table.csv", MimeType = "text/csv", Buffer = Encoding.UTF8.GetBytes(text) });

    /// <summary>Blazor attaches its listener one round trip after it has rendered the input, and misses a file chosen earlier.</summary>
    private static async Task ChooseAsync(Tab tab, FilePayload file)
    {
        await tab.Page.WaitForFunctionAsync("() => document.querySelector('input[type=file]')?._blazorInputFileNextFileId >= 0");
        await tab.Field("File to import").SetInputFilesAsync(file);
    }
}
