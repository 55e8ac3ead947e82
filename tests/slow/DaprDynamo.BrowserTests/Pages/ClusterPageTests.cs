using DaprDynamo.Contracts.Admin;
using DaprDynamo.SmokeTests;
using DaprDynamo.TestKit.Processes;
using Microsoft.Playwright;
using Xunit;

namespace DaprDynamo.BrowserTests.Pages;

/// <summary>
/// Tests the cluster page while nodes join, leave and crash. Each test starts its own cluster, so that the shared one is not disturbed.
/// </summary>
[Collection(PortalFixture.Name)]
public sealed class ClusterPageTests(PortalFixture shared)
{
    private const string ToolPrefix = "daprdynamo ";

    [Fact]
    public async Task Node_leave_and_join_started_on_the_page_run_to_completion()
    {
        Needs.Chromium();
        using var folder = new TempFolder();
        var port = LoopbackPorts.FindFreeRange(8);
        await using var cluster = LocalClusterProcess.Start(folder, "--nodes", "3", "--ephemeral", "--port", $"{port}");
        await cluster.WaitUntilClusterReadyAsync();
        await using var tab = await shared.Browser.OpenAsync(new Uri($"http://127.0.0.1:{port}"));

        await tab.GoToAsync("/cluster");
        await tab.Page.Locator("tr.node", new() { HasText = "node-3" }).ClickAsync();
        await tab.ExpectUrlAsync("/cluster/node-3");
        await tab.Page.GetByRole(AriaRole.Link, new() { Name = "Leave the cluster" }).ClickAsync();
        await Assertions.Expect(tab.Page.GetByText("Every key will have 2 replicas instead of the configured 3.")).ToBeVisibleAsync();
        await tab.Page.GetByRole(AriaRole.Button, new() { Name = "Decommission node-3" }).ClickAsync();
        await Assertions.Expect(tab.Page.GetByText("Done: node-3 has left.")).ToBeVisibleAsync();
        await Assertions.Expect(HealthChip(tab)).ToContainTextAsync("Degraded");

        // Reload the join form until it suggests the name node-3 again, which happens only after the departed node's data has been deleted.
        await Poll.ForValueAsync(
            async () =>
            {
                await tab.GoToAsync("/cluster?change=join");
                return await tab.Page.GetByLabel("Name").InputValueAsync();
            },
            name => name == "node-3",
            "The next node is not node-3.");
        await tab.Page.GetByLabel("Zone", new() { Exact = true }).FillAsync("b");
        await tab.Page.GetByRole(AriaRole.Button, new() { Name = "Preview" }).ClickAsync();
        await tab.Page.GetByRole(AriaRole.Button, new() { Name = "Start node-3" }).ClickAsync();
        await AssertNotHealthyWhileJoiningAsync(tab, new Uri($"http://127.0.0.1:{port + 1}/admin/members"), "node-3");
        await Assertions.Expect(tab.Page.GetByText("Done: node-3 has joined the cluster.")).ToBeVisibleAsync();
        await Assertions.Expect(HealthChip(tab)).ToContainTextAsync("Healthy");

        await tab.Page.GetByRole(AriaRole.Tab, new() { Name = "Audit log" }).ClickAsync();
        await Assertions.Expect(tab.Page.GetByRole(AriaRole.Row, new() { Name = "add node-3 in zone b" })).ToContainTextAsync("done after");
        await Assertions.Expect(tab.Page.GetByRole(AriaRole.Row, new() { Name = "decommission node-3" }))
            .ToContainTextAsync("127.0.0.1");
        var file = await tab.Page.RunAndWaitForDownloadAsync(
            () => tab.Page.GetByRole(AriaRole.Link, new() { Name = "Download as CSV" }).ClickAsync());
        Assert.Contains(
            "\"decommission node-3\",\"done\"", await File.ReadAllTextAsync(await file.PathAsync()), StringComparison.Ordinal);
        tab.AssertNoErrors();
    }

    [Fact]
    [Trait("Tier", "Release")]
    public async Task Dead_node_can_restart_or_be_replaced_with_the_displayed_command()
    {
        Needs.Unix("it pastes a command into sh");
        Needs.Chromium();
        await using var cluster = await NodeCluster.StartAsync(new NodeClusterOptions { MoreArguments = ["--Dynamo:DownAfterSeconds=2"] });
        await using var portal = await PortalProcess.StartAsync(cluster.Http, cluster.Nodes);
        await using var tab = await shared.Browser.OpenAsync(portal.Address);
        await tab.GoToAsync("/cluster");
        await Assertions.Expect(HealthChip(tab)).ToContainTextAsync("Healthy");
        var row = tab.Page.Locator("tr.node", new() { HasText = "node-3" });

        await cluster.Node("node-3").KillAsync();
        await Assertions.Expect(row).ToContainTextAsync("not responding");
        await Assertions.Expect(HealthChip(tab)).Not.ToContainTextAsync("Healthy");
        foreach (var key in Enumerable.Range(1, 5))
        {
            using var written = await cluster.Http.PostAsJsonAsync(
                new Uri(cluster.Nodes[0].Address, $"/v1/hinted/{key}"), new { value = key });
            written.EnsureSuccessStatusCode();
        }

        await cluster.Node("node-3").RestartAsync();
        await Assertions.Expect(HealthChip(tab)).ToContainTextAsync("Healthy");
        await Assertions.Expect(row).ToContainTextAsync("0 / 0");

        await cluster.Node("node-3").KillAsync();
        await Assertions.Expect(row).ToContainTextAsync("not responding");
        await tab.GoToAsync("/cluster?change=replace&node=node-3");
        await tab.Page.GetByRole(AriaRole.Button, new() { Name = "Preview" }).ClickAsync();
        var confirm = tab.Page.GetByRole(AriaRole.Button, new() { Name = "Show the command" });
        await Assertions.Expect(confirm).ToBeDisabledAsync();
        await tab.Page.GetByLabel("Type node-3 to confirm").FillAsync("node-3");
        await confirm.ClickAsync();
        var command = await tab.Page.GetByLabel("Command", new() { Exact = true }).TextContentAsync();
        Assert.StartsWith(ToolPrefix, command, StringComparison.Ordinal);

        // Run the displayed command unchanged, except that the already built assembly replaces the installed tool.
        var tool = Path.Combine(AppContext.BaseDirectory, "DaprDynamo.LocalCluster.dll");
        var built = $"exec dotnet '{tool}' {command![ToolPrefix.Length..]}";
        using var folder = new TempFolder();
        await using var pasted = ChildProcess.StartProgram("pasted command", "/bin/sh", ["-c", built], folder.Path);
        await tab.Page.ReloadAsync();
        var url = command.Split(' ').SkipWhile(argument => argument != "--urls").ElementAt(1);
        await Artifact.WaitUntilReadyAsync(pasted, url);
        await Assertions.Expect(tab.Page.GetByText("Done: node-4 has replaced node-3.")).ToBeVisibleAsync();
        await Assertions.Expect(HealthChip(tab)).ToContainTextAsync("Healthy");
    }

    private static ILocator HealthChip(Tab tab) => tab.Page.Locator(".health-chip");

    /// <summary>
    /// Waits until a node has joined, and fails if the page shows "Healthy" before then. The page is read before the member state, so a
    /// node that is still joining was also joining when the page was read.
    /// </summary>
    private static async Task AssertNotHealthyWhileJoiningAsync(Tab tab, Uri members, string nodeId)
    {
        using var http = new HttpClient();
        await Poll.ForValueAsync(
            async () =>
            {
                var health = await HealthChip(tab).TextContentAsync();
                var joiner = (await http.GetFromJsonAsync<MembersResponse>(members))!.Members.Single(member => member.NodeId == nodeId);
                Assert.False(
                    joiner.State is MemberState.New or MemberState.Pending && health!.Contains("Healthy", StringComparison.Ordinal),
                    $"{health} while {nodeId} is {joiner.State}.");
                return joiner.State;
            },
            state => state == MemberState.Ready,
            $"{nodeId} does not join.");
    }
}
