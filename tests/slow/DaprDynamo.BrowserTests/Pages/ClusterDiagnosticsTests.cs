using DaprDynamo.SmokeTests;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.Transport.Carriers;
using Microsoft.Playwright;
using Xunit;

namespace DaprDynamo.BrowserTests.Pages;

/// <summary>Tests that the portal explains why a node is slow.</summary>
[Collection(PortalFixture.Name)]
public sealed class ClusterDiagnosticsTests(PortalFixture shared)
{
    private const string None = "none found";

    // The length of each injected pause. It is the fault itself, and not a wait for something to happen.
    private static readonly TimeSpan InjectedPause = TimeSpan.FromMilliseconds(800);

    [Fact]
    public async Task Latency_matrix_leads_to_a_nodes_resources_and_settings()
    {
        Needs.Chromium();
        await using var tab = await shared.OpenAsync("/cluster");

        await Assertions.Expect(tab.Page.Locator(".matrix td:is(.fast, .slow, .very-slow)")).ToHaveCountAsync(6);
        await tab.Page.Locator(".matrix").GetByRole(AriaRole.Link, new() { Name = "node-2" }).ClickAsync();

        await Assertions.Expect(tab.Page.GetByRole(AriaRole.Region, new() { Name = "Resources" })).ToContainTextAsync("MiB of");
        await Assertions.Expect(tab.Page.GetByText("None, compared with 2 other nodes.")).ToBeVisibleAsync();
        tab.AssertNoErrors();
    }

    [Fact]
    [Trait("Tier", "Release")]
    public async Task Slow_disk_slow_link_and_paused_process_are_each_named_correctly()
    {
        Needs.Chromium();
        Needs.LinuxRoot("it uses strace and mount namespaces");
        var strace = Needs.Program("strace");
        await using var proxy = new DelayingProxy(TimeSpan.FromMilliseconds(120));

        // Tests may saturate the machine, and a node that saw that would not blame a link.
        string[] hideHostLoad = [Needs.Program("unshare"), "--mount", "sh", "-c", "mount --bind /dev/null /proc/stat && exec \"$@\"", "sh"];
        await using var cluster = await NodeCluster.StartAsync(new() { Nodes = 2, UsesProductTimeouts = true, Launcher = hideHostLoad });
        await AddNodeWithSlowDiskAsync(cluster, "node-3", strace);
        await AddNodeBehindProxyAsync(cluster, "node-4", proxy);
        await using var portal = await PortalProcess.StartAsync(cluster.Http, cluster.Nodes, "--Portal:NodeTimeoutMs=5000");
        await using var tab = await shared.Browser.OpenAsync(portal.Address);
        await tab.GoToAsync("/cluster");
        var paused = cluster.Node("node-2");

        await RepeatUntilCausesAsync(tab, () => WriteAsync(cluster), None, None, "Slow disk", "Slow link");

        paused.Freeze();
        await RepeatUntilCausesAsync(tab, () => Task.CompletedTask, None, "Not responding (paused or cut off)", "Slow disk", "Slow link");
        paused.Thaw();

        // Keep the node paused most of the time, until the raw figures also make its links look slow.
        await RepeatUntilCausesAsync(tab, () => WriteDuringPauseAsync(cluster, paused), None, "Paused process", "Slow disk", "Slow link");
        var looksSlow = tab.Page.Locator(".matrix td.very-slow[title^='node-1 to node-2']");
        for (var pauses = 0; pauses < 60 && await looksSlow.CountAsync() == 0; pauses++)
        {
            await WriteDuringPauseAsync(cluster, paused);
        }

        await Assertions.Expect(looksSlow).ToHaveCountAsync(1);
        Assert.Equal([None, "Paused process", "Slow disk", "Slow link"], await ReadCausesAsync(tab));
        foreach (var (nodeId, evidence) in new[] { ("node-2", "did not run for"), ("node-3", "An fsync takes"), ("node-4", "to node-4") })
        {
            await tab.GoToAsync($"/cluster/{nodeId}");
            await Assertions.Expect(tab.Page.Locator(".diagnosis")).ToContainTextAsync(evidence);
        }

        tab.AssertNoErrors();
    }

    private static async Task AddNodeWithSlowDiskAsync(NodeCluster cluster, string nodeId, string strace)
    {
        var node = cluster.Add(nodeId);
        node.Launcher =
        [
            .. node.Launcher,
            strace, "-f", "--seccomp-bpf", "-o", "/dev/null", "-e", "trace=fdatasync", "-e", "inject=fdatasync:delay_exit=150000",
        ];
        await cluster.StartAllAsync();
    }

    private static async Task AddNodeBehindProxyAsync(NodeCluster cluster, string nodeId, DelayingProxy proxy)
    {
        var advertisedPort = LoopbackPorts.FindFreeRange(1);
        var node = cluster.Add(nodeId, $"--Dynamo:AdvertisedAddress=http://{DelayingProxy.Host}:{advertisedPort}");
        proxy.Forward(advertisedPort, node.Address.Port);
        node.Start();
        await Poll.UntilAsync(() => node.OutputContains("Now listening"), () => node.Output(30));
        var peerPort = (await node.GetAsync<PeerPort>(PeerPort.Path)).Port;
        proxy.Forward(peerPort, peerPort);
        await cluster.StartAllAsync();
    }

    private static async Task WriteAsync(NodeCluster cluster)
    {
        var key = new Uri(cluster.Nodes[0].Address, $"/v1/{Guid.NewGuid()}");
        using var response = await cluster.Http.PostAsJsonAsync(key, new { value = 1 });
    }

    private static async Task WriteDuringPauseAsync(NodeCluster cluster, NodeProcess node)
    {
        node.Freeze();
        var write = WriteAsync(cluster);
        await Task.Delay(InjectedPause);
        node.Thaw();
        await write;
        await node.MembersAsync();
    }

    /// <summary>Repeats an action until the page shows exactly these causes for node-1, node-2 and so on.</summary>
    private static async Task RepeatUntilCausesAsync(Tab tab, Func<Task> action, params string[] expected)
    {
        string[] causes = [];
        await Poll.UntilAsync(
            async () =>
            {
                await action();
                causes = await ReadCausesAsync(tab);
                return causes.SequenceEqual(expected);
            },
            () => $"Expected [{string.Join("; ", expected)}], but the page shows [{string.Join("; ", causes)}].");
    }

    private static Task<string[]> ReadCausesAsync(Tab tab) => tab.Page.Locator(".causes tbody tr").EvaluateAllAsync<string[]>("""
        rows => rows.sort((a, b) => a.cells[0].innerText.localeCompare(b.cells[0].innerText))
            .map(row => row.cells[1].innerText.trim())
        """);
}
