using DaprDynamo.TestKit.Processes;
using Microsoft.Playwright;
using Xunit;

namespace DaprDynamo.SmokeTests;

/// <summary>Helpers that check a running release artifact: a published program, a package or a container image.</summary>
internal static class Artifact
{
    /// <summary>
    /// The name of the xUnit collection of the tests that build artifacts. They run one at a time, because each build uses every core.
    /// </summary>
    internal const string Collection = "artifacts";

    internal static string FreeUrl() => $"http://127.0.0.1:{LoopbackPorts.FindFreeRange(1)}";

    /// <summary>Waits until the node or portal at this URL is ready, and fails if its process exits.</summary>
    internal static async Task WaitUntilReadyAsync(ChildProcess process, string url)
    {
        using var http = new HttpClient();
        await Poll.UntilAsync(
            async () =>
            {
                Assert.False(process.HasExited, $"{process.Name} exited.\n{process.Output}");
                try
                {
                    using var response = await http.GetAsync(new Uri($"{url}/healthz/ready"));
                    return response.IsSuccessStatusCode;
                }
                catch (HttpRequestException)
                {
                    return false;
                }
            },
            () => $"{process.Name} is not ready at {url}.\n{process.Output}");
    }

    /// <summary>Waits until a process has printed a text, and fails if it exits.</summary>
    internal static Task WaitForOutputAsync(ChildProcess process, string text) => Poll.UntilAsync(
        () =>
        {
            Assert.False(process.HasExited, $"{process.Name} exited.\n{process.Output}");
            return process.Output.Contains(text);
        },
        () => $"{process.Name} does not print '{text}'.\n{process.Output}");

    /// <summary>
    /// Creates a key in one browser tab, and asserts that its request trace appears in another without a failed request or a console error.
    /// </summary>
    /// <returns>The key, whose value is <c>["milk"]</c>.</returns>
    internal static async Task<string> AssertPortalWorksAsync(BrowserFixture browser, string url)
    {
        var key = $"cart-{Guid.NewGuid():N}";
        await using var traces = await browser.OpenAsync(new Uri(url));
        await traces.GoToAsync($"/traces?key={key}");
        await using var keys = await traces.OpenNewTabAsync("/keys");

        // A portal that has just started shows and hides notices above the page, which moves this button.
        await Tab.ClickAsync(keys.Button("New key"));
        await keys.Field("Key").FillAsync(key);
        await keys.Field("Value (JSON)").FillAsync("""["milk"]""");
        await keys.Button("Create").ClickAsync();

        await Assertions.Expect(keys.Page.GetByRole(AriaRole.Region, new() { Name = "Value", Exact = true })).ToContainTextAsync("milk");

        // On a busy machine, the portal hedges the write, and each request has a trace.
        await Assertions.Expect(traces.Page.Locator(".trace-row").Filter(new() { HasText = "Created" }).First).ToContainTextAsync(key);
        keys.AssertNoErrors();
        traces.AssertNoErrors();
        return key;
    }
}
