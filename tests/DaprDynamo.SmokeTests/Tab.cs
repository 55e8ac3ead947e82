using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Text.RegularExpressions;
using Microsoft.Playwright;
using Xunit;

namespace DaprDynamo.SmokeTests;

/// <summary>A browser tab that records console errors and warnings, script exceptions and failed requests.</summary>
public sealed class Tab : IAsyncDisposable
{
    // Blazor logs this harmless error when an element is re-rendered while one of its events is in flight. Ignoring it hides no real
    // failure: an exception in a handler closes the circuit and is logged with a different message.
    private const string StaleEventError = "There was an exception invoking 'DispatchEventAsync'";

    private readonly bool _ownsContext;
    private readonly ConcurrentQueue<string> _errors = [];

    /// <param name="page">The Playwright page.</param>
    /// <param name="ownsContext">Whether the tab owns its browser context, and closes it when disposed.</param>
    internal Tab(IPage page, bool ownsContext)
    {
        Page = page;
        _ownsContext = ownsContext;
        page.Console += (_, message) =>
        {
            if (message.Type is "error" or "warning" && !message.Text.Contains(StaleEventError, StringComparison.Ordinal))
            {
                _errors.Enqueue($"{message.Type}: {message.Text}");
            }
        };
        page.PageError += (_, error) => _errors.Enqueue(error);
        page.RequestFailed += (_, request) =>
        {
            // The browser aborts in-flight requests when it leaves a page. That is not an error.
            if (request.Failure is not ("net::ERR_ABORTED" or null))
            {
                _errors.Enqueue($"{request.Url}: {request.Failure}");
            }
        };
    }

    public IPage Page { get; }

    /// <summary>Locates the button with exactly this name.</summary>
    public ILocator Button(string name) => Page.GetByRole(AriaRole.Button, new() { Name = name, Exact = true });

    /// <summary>Locates the input with exactly this label.</summary>
    public ILocator Field(string label) => Page.GetByLabel(label, new() { Exact = true });

    /// <summary>Opens a portal page in another tab of the same browser context, which shares this tab's cookies and cache.</summary>
    public async Task<Tab> OpenNewTabAsync(string path)
    {
        var tab = new Tab(await Page.Context.NewPageAsync(), ownsContext: false);
        await tab.GoToAsync(path);
        return tab;
    }

    /// <summary>Navigates to a portal page and waits until its Blazor circuit is connected.</summary>
    public async Task GoToAsync(string path)
    {
        var response = await Page.GotoAsync(path);
        Assert.True(response!.Ok, $"{path} returned {response.Status}.");
        await Page.Locator("main[data-live=true]").WaitForAsync();
    }

    /// <summary>Waits until the path and query of the tab's URL match a regular expression.</summary>
    /// <remarks>
    /// Playwright's <c>WaitForURLAsync</c> checks the URL once and then subscribes to navigations, so it can miss an in-page
    /// navigation that happens between the two steps.
    /// </remarks>
    public Task ExpectUrlAsync([StringSyntax(StringSyntaxAttribute.Regex)] string pathAndQuery) =>
        Assertions.Expect(Page).ToHaveURLAsync(new Regex($"^http://[^/]+{pathAndQuery}$"));

    /// <summary>
    /// Clicks an element with a single event, because a mouse click is lost if a render moves or replaces the element between press and
    /// release.
    /// </summary>
    public static async Task ClickAsync(ILocator target)
    {
        // The trial checks that a user could click the element.
        await target.ClickAsync(new() { Trial = true });
        await target.DispatchEventAsync("click");
    }

    /// <summary>Clicks an element as <see cref="ClickAsync"/> does, and waits until the URL matches a regular expression.</summary>
    public async Task ClickToUrlAsync(ILocator target, [StringSyntax(StringSyntaxAttribute.Regex)] string pathAndQuery)
    {
        await ClickAsync(target);
        await ExpectUrlAsync(pathAndQuery);
    }

    /// <summary>Fails if the tab has recorded a console error or warning, a script exception or a failed request.</summary>
    public void AssertNoErrors() => Assert.True(_errors.IsEmpty, string.Join('\n', _errors));

    /// <inheritdoc/>
    public async ValueTask DisposeAsync() => await (_ownsContext ? Page.Context.CloseAsync() : Page.CloseAsync());
}
