using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Text.RegularExpressions;
using Microsoft.Playwright;
using Xunit;

namespace DaprDynamo.Portal.Tests.Browser;

/// <summary>A tab of the browser that takes note of everything that goes wrong in it.</summary>
public sealed class Tab : IAsyncDisposable
{
    // What Blazor says of an event that was on its way while its element was rendered anew, and the page goes on. A handler that throws ends
    // the page's connection, and is told in other words.
    private const string EventOfAnEarlierRender = "There was an exception invoking 'DispatchEventAsync'";

    private const int ClickTimeoutMs = 5000;

    private readonly bool _isOnItsOwn;
    private readonly ConcurrentQueue<string> _errors = [];

    /// <param name="page">The page.</param>
    /// <param name="isOnItsOwn">Whether nothing else belongs to what the browser remembers for it.</param>
    internal Tab(IPage page, bool isOnItsOwn)
    {
        (Page, _isOnItsOwn) = (page, isOnItsOwn);
        page.Console += (_, message) =>
        {
            if (message.Type is "error" or "warning" && !message.Text.Contains(EventOfAnEarlierRender, StringComparison.Ordinal))
            {
                _errors.Enqueue($"{message.Type}: {message.Text}");
            }
        };
        page.PageError += (_, error) => _errors.Enqueue(error);
        page.RequestFailed += (_, request) =>
        {
            // What is under way when a page is left is given up, as it should be.
            if (request.Failure is not ("net::ERR_ABORTED" or null))
            {
                _errors.Enqueue($"{request.Url}: {request.Failure}");
            }
        };
    }

    /// <summary>The page in it.</summary>
    public IPage Page { get; }

    /// <summary>The button with exactly this name.</summary>
    public ILocator Button(string name) => Page.GetByRole(AriaRole.Button, new() { Name = name, Exact = true });

    /// <summary>The input with exactly this label.</summary>
    public ILocator Field(string label) => Page.GetByLabel(label, new() { Exact = true });

    /// <summary>Opens one more tab of the same user: what the browser has loaded for this one it need not load again.</summary>
    public async Task<Tab> OpenBesideAsync(string path)
    {
        var tab = new Tab(await Page.Context.NewPageAsync(), isOnItsOwn: false);
        await tab.GoToAsync(path);
        return tab;
    }

    /// <summary>Opens a page of the portal and waits until it is connected.</summary>
    public async Task GoToAsync(string path)
    {
        var answer = await Page.GotoAsync(path);
        Assert.True(answer!.Ok, $"{path} answered {answer.Status}.");
        await Page.Locator("main[data-live=true]").WaitForAsync();
    }

    /// <summary>Waits until the tab shows another address, given as a pattern of its path and query.</summary>
    /// <remarks>
    /// Not by <c>WaitForURLAsync</c>: that looks once and listens then, and what moves within the page between the two it
    /// waits for in vain.
    /// </remarks>
    public Task ArrivesAtAsync([StringSyntax(StringSyntaxAttribute.Regex)] string pathAndQuery, float? timeoutMs = null) =>
        Assertions.Expect(Page).ToHaveURLAsync(new Regex($"^http://[^/]+{pathAndQuery}$"), new() { Timeout = timeoutMs });

    /// <summary>Clicks until the tab shows another address: a click on an element that is rendered anew at that moment is lost.</summary>
    public Task ClickToAsync(ILocator target, [StringSyntax(StringSyntaxAttribute.Regex)] string pathAndQuery) => Poll.UntilAsync(
        async () =>
        {
            await target.ClickAsync();
            try
            {
                await ArrivesAtAsync(pathAndQuery, ClickTimeoutMs);
                return true;
            }
            catch (PlaywrightException)
            {
                return false;
            }
        },
        () => Page.Url);

    /// <summary>Fails when the browser complained of anything.</summary>
    public void AssertNoErrors() => Assert.True(_errors.IsEmpty, string.Join('\n', _errors));

    /// <inheritdoc/>
    public async ValueTask DisposeAsync() => await (_isOnItsOwn ? Page.Context.CloseAsync() : Page.CloseAsync());
}
