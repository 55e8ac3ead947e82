using System.Text.RegularExpressions;
using DaprDynamo.SmokeTests;
using DaprDynamo.TestKit.Processes;
using Microsoft.Playwright;
using Xunit;

namespace DaprDynamo.BrowserTests.Pages;

[Collection(PortalFixture.Name)]
public sealed partial class OverviewPageTests(PortalFixture portal)
{
    [Fact]
    public async Task Ring_shows_the_replicas_of_a_partition_selected_by_mouse_or_keyboard()
    {
        await using var tab = await portal.OpenAsync("/");
        var ring = tab.Page.Locator(".ring > svg");
        var readout = tab.Page.Locator(".readout");
        var box = (await ring.BoundingBoxAsync())!;
        var x = box.X + (box.Width / 2) + 40;
        var y = box.Y + (box.Height / 2) - (Math.Min(box.Width, box.Height) * 232 / 640);
        await Poll.UntilAsync(
            async () =>
            {
                // Move the mouse to the top of the ring, where the first node's arc begins. Move it twice, because the page may not yet be
                // listening for the first mouse event.
                await tab.Page.Mouse.MoveAsync(x, y);
                await tab.Page.Mouse.MoveAsync(x + 1, y);
                return await readout.GetByRole(AriaRole.Heading, new() { Name = "Partition" }).IsVisibleAsync();
            },
            () => "The partition under the pointer is not shown.");
        await Assertions.Expect(readout.GetByRole(AriaRole.Listitem).First).ToHaveTextAsync("node-1");
        await tab.Page.Mouse.ClickAsync(x, y);
        await tab.ExpectUrlAsync(@"/\?partition=\d+");

        var slider = tab.Page.GetByRole(AriaRole.Slider, new() { Name = "Partition", Exact = true });
        await slider.PressAsync("End");
        await Assertions.Expect(slider).ToHaveAttributeAsync("aria-valuetext", LastNodesPartition());
        await slider.PressAsync("ArrowRight");
        await Assertions.Expect(slider).ToHaveAttributeAsync("aria-valuetext", FirstNodesPartition());
        await slider.PressAsync("Escape");
        await tab.ExpectUrlAsync("/");
        tab.AssertNoErrors();
    }

    [Fact]
    [Trait("Tier", "Release")]
    public async Task Node_table_shows_every_row_on_a_laptop_with_the_Demo_bar()
    {
        Needs.Chromium();
        await using var tab = await portal.Browser.OpenAsync(portal.Portal.Address, width: 1280, height: 800);
        await tab.GoToAsync("/");

        // The shared cluster has three nodes, and the local cluster five.
        await tab.Page.Locator(".nodes tbody tr").Last.EvaluateAsync("row => row.after(row.cloneNode(true), row.cloneNode(true))");
        await tab.Button("Demo").ClickAsync();

        await Assertions.Expect(tab.Button("Load sample data")).ToBeVisibleAsync();
        await Assertions.Expect(tab.Page.Locator(".nodes tbody tr").Last).ToBeInViewportAsync(new() { Ratio = 1 });
        tab.AssertNoErrors();
    }

    [Fact]
    [Trait("Tier", "Release")]
    public async Task Locating_a_key_shows_its_partition_and_puts_the_key_in_the_URL()
    {
        await using var tab = await portal.OpenAsync("/?key=cart");
        await Assertions.Expect(tab.Page.GetByRole(AriaRole.Heading, new() { Name = "Partition 84" })).ToBeVisibleAsync();
        await Assertions.Expect(tab.Page).ToHaveTitleAsync(CartTitle());
        var key = tab.Page.GetByRole(AriaRole.Textbox, new() { Name = "Locate a key" });
        await key.FillAsync("a/b ü");
        await key.PressAsync("Enter");
        await tab.ExpectUrlAsync(@"/\?key=a%2Fb%20%C3%BC");
        await Assertions.Expect(tab.Page.GetByRole(AriaRole.Heading, new() { Name = "Partition 200" })).ToBeVisibleAsync();
        tab.AssertNoErrors();
    }

    [Theory]
    [InlineData("/", ".safety")]
    [InlineData("/cluster/actions/restart", ".restart")]
    [Trait("Tier", "Release")]
    public async Task Page_without_a_connection_does_not_say_that_a_node_can_stop(string path, string verdicts)
    {
        Needs.Chromium();
        await using var tab = await portal.Browser.OpenAsync(portal.Portal.Address);
        var connection = new TaskCompletionSource<IWebSocketRoute>(TaskCreationOptions.RunContinuationsAsynchronously);
        await tab.Page.RouteWebSocketAsync("**/_blazor*", route =>
        {
            route.ConnectToServer();
            connection.TrySetResult(route);
        });
        await tab.GoToAsync(path);
        var notice = tab.Page.GetByText("this page has lost its connection");
        await Assertions.Expect(tab.Page.Locator(verdicts)).ToBeVisibleAsync();
        await Assertions.Expect(notice).ToBeHiddenAsync();

        await tab.Page.RouteAsync("**/_blazor/negotiate*", route => route.AbortAsync());
        await (await connection.Task).CloseAsync(new() { Code = 3001, Reason = "The cable was pulled." });

        await Assertions.Expect(notice).ToBeVisibleAsync();
        await Assertions.Expect(tab.Page.Locator(verdicts)).ToBeHiddenAsync();
        await tab.Page.UnrouteAsync("**/_blazor/negotiate*");
        await Assertions.Expect(tab.Page.Locator(verdicts)).ToBeVisibleAsync();
    }

    [Fact]
    [Trait("Tier", "Release")]
    public async Task Overview_shows_a_node_failure_and_recovery_without_a_reload()
    {
        await using var tab = await portal.OpenAsync("/");
        var node = tab.Page.Locator("[data-node=node-3]");
        await Assertions.Expect(node).ToHaveAttributeAsync("data-tone", "Good");
        var safety = tab.Page.GetByRole(AriaRole.Region, new() { Name = "Is my data safe?" });
        await Assertions.Expect(safety).ToContainTextAsync("Your data survives the loss of any one node");
        await portal.Cluster.Node("node-3").KillAsync();
        try
        {
            await Assertions.Expect(node.Locator(".state")).ToHaveTextAsync("not responding");
            await Assertions.Expect(safety).ToContainTextAsync("Do not stop any node: 256 partitions would have one copy");
            await tab.Page.Locator("[data-node=node-1]").FocusAsync();
            await Assertions.Expect(tab.Page.Locator(".readout")).ToContainTextAsync("256 partitions would have one copy");
            await Assertions.Expect(tab.Page.Locator("path.below-quorum")).ToHaveCountAsync(1);
        }
        finally
        {
            await portal.Cluster.Node("node-3").RestartAsync();
        }

        await Assertions.Expect(node).ToHaveAttributeAsync("data-tone", "Good");
        await Assertions.Expect(safety).ToContainTextAsync("Your data survives the loss of any one node");
        tab.AssertNoErrors();
    }

    [Fact]
    [Trait("Tier", "Release")]
    public async Task Slider_moves_the_page_to_the_past_and_back_even_during_playback()
    {
        await using var tab = await portal.OpenAsync("/");
        var notice = tab.Page.Locator(".past-notice");
        await tab.Field("Past time to show").PressAsync("ArrowLeft");
        await Assertions.Expect(notice).ToContainTextAsync("The health in the header stays live.");
        await tab.ExpectUrlAsync(@"/\?at=.+Z");
        await tab.Button("Play from here").ClickAsync();
        await tab.Field("Past time to show").PressAsync("End");
        await Assertions.Expect(notice).ToHaveCountAsync(0);
        await tab.ExpectUrlAsync("/");
        tab.AssertNoErrors();
    }

    [Fact]
    [Trait("Tier", "Release")]
    public async Task Request_animation_respects_reduced_motion()
    {
        await using var tab = await portal.OpenAsync("/");
        var dots = tab.Page.Locator(".dot");
        await WriteAsync();
        Assert.Equal(0, await dots.CountAsync());
        Assert.Equal(
            0,
            await tab.Page.EvaluateAsync<int>(
                "document.getAnimations()"
                    + ".filter(motion => motion.playState === 'running' && motion.effect.getTiming().duration > 1).length"));

        await tab.Page.EmulateMediaAsync(new() { ReducedMotion = ReducedMotion.NoPreference });
        await Poll.UntilAsync(
            async () =>
            {
                await WriteAsync();
                return await dots.CountAsync() > 0;
            },
            () => "No request is animated.");
        tab.AssertNoErrors();

        async Task WriteAsync()
        {
            for (var count = 0; count < 10; count++)
            {
                await portal.CreateAsync($"dot-{Guid.NewGuid():N}", count);
            }
        }
    }

    [Fact]
    [Trait("Tier", "Release")]
    public async Task Demo_buttons_generate_traffic_add_a_node_and_create_a_conflict()
    {
        Needs.Chromium();
        using var folder = new TempFolder();
        var port = LoopbackPorts.FindFreeRange(8);
        using var gate = new TransferGate();
        await using var cluster = LocalClusterProcess.Start(folder, gate.Variables, "--nodes", "3", "--ephemeral", "--port", $"{port}");
        await cluster.WaitUntilClusterReadyAsync();
        await using var tab = await portal.Browser.OpenAsync(new Uri($"http://127.0.0.1:{port}"));
        await tab.Page.EmulateMediaAsync(new() { ReducedMotion = ReducedMotion.NoPreference });
        await tab.GoToAsync("/");

        await ClickAsync("Load sample data");
        await tab.Page.Locator(".dot").First.WaitForAsync(new() { State = WaitForSelectorState.Attached });

        // A second tab visits every page while nodes join, stop and restart, and must see no errors.
        await using var other = await tab.OpenNewTabAsync("/api");
        var before = DateTimeOffset.UtcNow;
        gate.HoldAfter(partitions: 0);
        await ClickAsync("Add a node");
        await ExpectMovedAsync("0");
        gate.HoldAfter(partitions: 50);
        await ExpectMovedAsync("5[0-9]");
        await VisitAllAsync(other);
        gate.HoldAfter(partitions: 100);
        await ExpectMovedAsync("10[0-9]");
        gate.Open();
        var node = tab.Page.Locator("[data-node=node-4]");
        await Assertions.Expect(node).ToHaveAttributeAsync("data-tone", "Good");

        await ClickAsync("Stop a node");
        await Assertions.Expect(node.Locator(".state")).ToHaveTextAsync("not responding");
        await VisitAllAsync(other);
        await ClickAsync("Restart node-4");
        await VisitAllAsync(other);
        await Assertions.Expect(node).ToHaveAttributeAsync("data-tone", "Good");

        await ClickAsync("Create a conflict");
        await Assertions.Expect(tab.Page.GetByRole(AriaRole.Link, new() { Name = "Compare and merge them" })).ToBeVisibleAsync();

        await tab.GoToAsync($"/?at={before:yyyy-MM-ddTHH:mm:ssZ}");
        await Assertions.Expect(tab.Page.Locator("[data-node]")).ToHaveCountAsync(3);
        await Assertions.Expect(tab.Page.GetByRole(AriaRole.Heading, new() { Name = "3 nodes", Exact = true })).ToBeVisibleAsync();
        await ClickAsync("Back to now");
        await Assertions.Expect(tab.Page.Locator("[data-node]")).ToHaveCountAsync(4);
        tab.AssertNoErrors();
        other.AssertNoErrors();

        Task ExpectMovedAsync(string count) => Assertions.Expect(tab.Page.Locator(".moving")).ToHaveTextAsync(new Regex($"^{count} of "));

        Task ClickAsync(string button) => tab.Page.GetByRole(AriaRole.Button, new() { Name = button, Exact = true }).ClickAsync();
    }

    private static async Task VisitAllAsync(Tab tab)
    {
        foreach (var (path, title) in ShellTests.Pages.Select(page => page.Data))
        {
            await tab.Page.GetByRole(AriaRole.Navigation, new() { Name = "Pages" })
                .GetByRole(AriaRole.Link, new() { Name = title, Exact = true })
                .ClickAsync();

            // Check the URL first, so that a failure shows whether the browser or the portal missed the navigation.
            await Assertions.Expect(tab.Page).ToHaveURLAsync(new Uri(new Uri(tab.Page.Url), path).ToString());
            await Assertions.Expect(tab.Page.GetByRole(AriaRole.Heading, new() { Name = title, Level = 1, Exact = true }))
                .ToBeVisibleAsync();
        }
    }

    [GeneratedRegex("^cart ")]
    private static partial Regex CartTitle();

    [GeneratedRegex("^Partition [0-9]+: node-3, then ")]
    private static partial Regex LastNodesPartition();

    [GeneratedRegex("^Partition [0-9]+: node-1, then ")]
    private static partial Regex FirstNodesPartition();
}
