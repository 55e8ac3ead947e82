using DaprDynamo.TestKit.Processes;
using Microsoft.Playwright;

namespace DaprDynamo.SmokeTests;

/// <summary>A headless instance of the system's Chromium, started when the first test opens a tab.</summary>
public sealed class BrowserFixture : IAsyncDisposable
{
    /// <summary>
    /// A host name that this browser resolves to loopback. Unlike <c>localhost</c>, it is not a secure context on plain HTTP.
    /// </summary>
    public const string HostName = "portal.test";

    // The sandbox is off because CI runs as root. Background services and proxies are off so that all traffic stays on loopback.
    private static readonly string[] Arguments =
    [
        "--no-sandbox",
        "--disable-gpu",
        "--disable-quic",
        "--no-first-run",
        "--disable-background-networking",
        "--disable-component-update",
        "--disable-sync",
        "--disable-dev-shm-usage", "--no-proxy-server", $"--host-resolver-rules=MAP {HostName} 127.0.0.1",
    ];

    private IPlaywright? _playwright;
    private IBrowser? _browser;

    /// <summary>Opens a tab in a new browser context, which shares no cookies, storage or cache with other tabs.</summary>
    /// <param name="address">The base URL for relative navigation.</param>
    /// <param name="scheme">The emulated color scheme of the operating system.</param>
    /// <param name="width">The viewport width in pixels.</param>
    /// <param name="height">The viewport height in pixels.</param>
    /// <param name="bypassCsp">Whether to bypass the portal's content security policy, so that a test can inject scripts.</param>
    public async Task<Tab> OpenAsync(
        Uri address, ColorScheme scheme = ColorScheme.Light, int width = 1440, int height = 900, bool bypassCsp = false)
    {
        Needs.Chromium();
        _playwright ??= await Playwright.CreateAsync();
        _browser ??= await _playwright.Chromium.LaunchAsync(
            new BrowserTypeLaunchOptions { ExecutablePath = Programs.Chromium, Args = Arguments });
        var context = await _browser.NewContextAsync(new BrowserNewContextOptions
        {
            BaseURL = address.ToString(),
            ColorScheme = scheme,
            ViewportSize = new ViewportSize { Width = width, Height = height },
            ReducedMotion = ReducedMotion.Reduce,
            BypassCSP = bypassCsp,
        });
        var timeoutMs = (float)TestTimeout.Max.TotalMilliseconds;
        context.SetDefaultTimeout(timeoutMs);
        Assertions.SetDefaultExpectTimeout(timeoutMs);
        return new Tab(await context.NewPageAsync(), ownsContext: true);
    }

    public async ValueTask DisposeAsync()
    {
        if (_browser is not null)
        {
            await _browser.DisposeAsync();
        }

        _playwright?.Dispose();
    }
}
