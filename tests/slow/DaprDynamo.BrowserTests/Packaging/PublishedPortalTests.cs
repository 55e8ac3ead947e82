using System.Text.RegularExpressions;
using DaprDynamo.BrowserTests.Pages;
using DaprDynamo.SmokeTests;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.BrowserTests.Packaging;

/// <summary>
/// Tests the portal as published from a clean copy of the sources. Unlike the other packaging tests, this one runs in every CI build, so it
/// saves time by reusing the shared nodes and browser.
/// </summary>
[Collection(PortalFixture.Name)]
[Trait("Tier", "Release")]
public sealed partial class PublishedPortalTests(PortalFixture fixture)
{
    private const int MaxFirstLoadSizeBytes = 450_000;

    [Fact]
    public async Task Published_portal_works_in_a_browser_and_does_not_start_without_its_assets()
    {
        Needs.Chromium();
        using var folder = new TempFolder();
        string program;
        using (var tree = new CleanTree())
        {
            program = await tree.PublishAsync("DaprDynamo.Portal", folder);
        }

        var url = Artifact.FreeUrl();
        string[] arguments = ["--urls", url, $"--Portal:Nodes:0={fixture.Cluster.Nodes[0].Address.GetLeftPart(UriPartial.Authority)}"];
        await using (var portal = ChildProcess.StartProgram("portal", program, arguments, folder.Path, LongTimeouts.Variables))
        {
            await Artifact.WaitUntilReadyAsync(portal, url);
            await Artifact.AssertPortalWorksAsync(fixture.Browser, url);
            Assert.InRange(await FirstLoadSizeBytesAsync(new Uri(url)), 100_000, MaxFirstLoadSizeBytes);
        }

        Directory.Delete(Path.Combine(Path.GetDirectoryName(program)!, "wwwroot", "_framework"), recursive: true);
        await using var incomplete = ChildProcess.StartProgram("incomplete portal", program, arguments, folder.Path);
        Assert.Equal(1, await incomplete.WaitForExitAsync());
        Assert.StartsWith(
            "The portal cannot start without its scripts and style sheets: its wwwroot folder is missing _framework/",
            incomplete.Output.ToString(),
            StringComparison.Ordinal);
    }

    /// <summary>The compressed size of the first page, the files that it references, and the fonts of its style sheets.</summary>
    private static async Task<long> FirstLoadSizeBytesAsync(Uri page)
    {
        using var http = new HttpClient();
        var html = await http.GetStringAsync(page);
        var paths = AssetReference().Matches(html).Select(match => match.Groups["path"].Value).Append("fonts/jetbrains-mono.woff2");
        http.DefaultRequestHeaders.AcceptEncoding.ParseAdd("br, gzip");
        long size = html.Length;
        foreach (var path in paths.Distinct())
        {
            size += (await http.GetByteArrayAsync(new Uri(page, path))).Length;
        }

        return size;
    }

    [GeneratedRegex("(?:src|href)=\"(?<path>[^\"]+\\.(?:css|js|svg|woff2))\"")]
    private static partial Regex AssetReference();
}
