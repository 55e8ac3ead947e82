using System.Text.RegularExpressions;
using DaprDynamo.Client;
using DaprDynamo.TestKit.Processes;
using Deque.AxeCore.Playwright;
using Microsoft.Playwright;
using Xunit;

namespace DaprDynamo.BrowserTests.Pages;

/// <summary>Tests a rolling restart in a local cluster of its own, so that the shared cluster is not disturbed.</summary>
[Collection(PortalFixture.Name)]
[Trait("Tier", "Release")]
public sealed class RollingRestartTests(PortalFixture shared)
{
    [Fact]
    public Task Local_cluster_restarts_every_node_across_a_page_reload() => RestartLocalClusterAsync(isInMemory: false);

    [Fact]
    public Task Local_in_memory_cluster_restarts_every_node_and_keeps_its_data() => RestartLocalClusterAsync(isInMemory: true);

    private async Task RestartLocalClusterAsync(bool isInMemory)
    {
        Needs.Chromium();
        using var folder = new TempFolder();
        var port = LoopbackPorts.FindFreeRange(4);
        string[] storage = isInMemory ? ["--ephemeral"] : ["--data", Path.Combine(folder.Path, "data")];
        await using var cluster = LocalClusterProcess.Start(folder, ["--nodes", "3", "--port", $"{port}", .. storage]);
        await cluster.WaitUntilClusterReadyAsync();
        var portal = new Uri($"http://127.0.0.1:{port}");
        using var http = new HttpClient();
        var client = new DaprDynamoClient(http, LongTimeouts.Client with { BaseAddress = portal });
        await using var tab = await shared.Browser.OpenAsync(portal, bypassCsp: true);
        await tab.GoToAsync("/cluster/actions/restart");
        await Assertions.Expect(tab.Field("node-3")).ToBeCheckedAsync();
        await client.OverwriteAsync("kept", 42);

        await tab.Button("Start rolling restart").ClickAsync();
        await Assertions.Expect(tab.Button("Cancel rolling restart")).ToBeVisibleAsync();
        await tab.Page.ReloadAsync();

        // Wait for one node at a time, so that each has its own timeout.
        foreach (var count in (string[])["[123]", "[23]", "Done: 3"])
        {
            var heading = tab.Page.GetByRole(AriaRole.Heading, new() { NameRegex = new Regex($"{count} of 3 nodes restarted") });
            await Assertions.Expect(heading).ToBeVisibleAsync();
        }

        Assert.Equal(42, (await client.GetAsync<int>("kept", ReadConsistency.Strong)).Value);
        Assert.Empty((await tab.Page.RunAxe()).Violations.Select(violation => violation.Id));
        await tab.GoToAsync("/cluster?tab=audit");
        await Assertions.Expect(tab.Page.GetByRole(AriaRole.Row, new() { Name = "rolling restart of node-1, node-2, node-3" }))
            .ToContainTextAsync("done (3 of 3 restarted)");
        tab.AssertNoErrors();
    }
}
