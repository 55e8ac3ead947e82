using DaprDynamo.TestKit.Processes;
using Microsoft.Playwright;
using Xunit;

namespace DaprDynamo.Portal.Tests.Browser;

/// <summary>The system's Chromium, without a window. Started when the first test asks for it.</summary>
public sealed class BrowserFixture : IAsyncLifetime
{
    /// <summary>A name that this browser resolves to loopback. Unlike <c>localhost</c>, it is not a secure context on plain HTTP.</summary>
    public const string HostName = "portal.test";

    // It runs as root in CI, talks to this machine only, and starts no services of its own.
    private static readonly string[] Arguments =
    [
        "--no-sandbox", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking", "--disable-component-update", "--disable-sync",
        "--disable-dev-shm-usage", "--no-proxy-server", $"--host-resolver-rules=MAP {HostName} 127.0.0.1",
    ];

    private IPlaywright? _playwright;
    private IBrowser? _browser;

    public Task InitializeAsync() => Task.CompletedTask;

    /// <summary>Opens a tab of its own, with nothing remembered of others.</summary>
    /// <param name="address">The portal.</param>
    /// <param name="scheme">What the system prefers.</param>
    /// <param name="width">The window's width.</param>
    /// <param name="height">The window's height.</param>
    /// <param name="letsScriptsIn">Whether a test may add scripts, which the portal's policy for them forbids.</param>
    public async Task<Tab> OpenAsync(Uri address, ColorScheme scheme = ColorScheme.Light, int width = 1440, int height = 900, bool letsScriptsIn = false)
    {
        Needs.Chromium();
        _playwright ??= await Playwright.CreateAsync();
        _browser ??= await _playwright.Chromium.LaunchAsync(new BrowserTypeLaunchOptions { ExecutablePath = Programs.Chromium, Args = Arguments });
        var context = await _browser.NewContextAsync(new BrowserNewContextOptions
        {
            BaseURL = address.ToString(),
            ColorScheme = scheme,
            ViewportSize = new ViewportSize { Width = width, Height = height },
            ReducedMotion = ReducedMotion.Reduce,
            BypassCSP = letsScriptsIn,
        });
        context.SetDefaultTimeout(Patience.NowMs);
        Assertions.SetDefaultExpectTimeout(Patience.NowMs);
        return new Tab(await context.NewPageAsync(), isOnItsOwn: true);
    }

    public async Task DisposeAsync()
    {
        if (_browser is not null)
        {
            await _browser.DisposeAsync();
        }

        _playwright?.Dispose();
    }
}
