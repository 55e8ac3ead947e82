using DaprDynamo.SmokeTests;
using DaprDynamo.TestKit.Documentation;
using DaprDynamo.TestKit.Processes;

namespace DaprDynamo.BrowserTests.Pages;

/// <summary>A real nginx on a free loopback port, configured with the blocks of <c>src/docs/portal.md</c>.</summary>
internal sealed class Nginx(NginxProcess process) : IAsyncDisposable
{
    private static readonly string[] Blocks =
        [.. MarkdownPage.At("src/docs/portal.md").Blocks.Where(block => block.Language == "nginx").Select(block => block.Code)];

    /// <summary>The nginx configuration that the documentation gives for a single portal.</summary>
    internal static string OnePortal => Blocks[0];

    /// <summary>
    /// The documented nginx configuration for two portals: the single-portal configuration with its <c>upstream</c> block replaced by the
    /// one that lists both.
    /// </summary>
    internal static string TwoPortals => Blocks[1] + Blocks[0][(Blocks[0].IndexOf('}', StringComparison.Ordinal) + 1)..];

    /// <summary>
    /// The proxy's URL. It uses plain HTTP and a host name, because browsers send no <c>Sec-Fetch-Site</c> header to such URLs.
    /// </summary>
    internal Uri Address => new($"http://{BrowserFixture.HostName}:{process.Port}");

    internal static Task<Nginx> StartAsync(string configuration, params PortalProcess[] portals) =>
        StartAsync(configuration, [.. portals.Select(portal => portal.Address)]);

    internal static async Task<Nginx> StartAsync(string configuration, params Uri[] portals) =>
        new(await NginxProcess.StartAsync(port => configuration
            .Replace("listen 8080", $"listen 127.0.0.1:{port}", StringComparison.Ordinal)
            .Replace("127.0.0.1:5080", portals[0].Authority, StringComparison.Ordinal)
            .Replace("127.0.0.1:5090", portals[^1].Authority, StringComparison.Ordinal)));

    public ValueTask DisposeAsync() => process.DisposeAsync();
}
