using DaprDynamo.SmokeTests;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.BrowserTests.Packaging;

/// <summary>Tests the published programs. The sources are deleted before the programs run, so that they cannot depend on them.</summary>
[Trait("Tier", "Release")]
[Collection(Artifact.Collection)]
public sealed class PublishedProgramTests(BrowserFixture browser) : IClassFixture<BrowserFixture>, IDisposable
{
    private readonly TempFolder _folder = new();

    [Fact]
    public async Task Published_portal_works_with_a_published_node()
    {
        Needs.Chromium();
        var programs = await PublishAsync("DaprDynamo.Node", "DaprDynamo.Portal");
        var port = LoopbackPorts.FindFreeRange(2);
        var nodeUrl = $"http://127.0.0.1:{port}";
        var portalUrl = $"http://127.0.0.1:{port + 1}";

        await using var node = ChildProcess.StartProgram("node", programs[0], ["--urls", nodeUrl], _folder.Path, LongTimeouts.Variables);
        await using var portal = ChildProcess.StartProgram(
            "portal", programs[1], ["--urls", portalUrl, $"--Portal:Nodes:0={nodeUrl}"], _folder.Path, LongTimeouts.Variables);
        await Artifact.WaitUntilReadyAsync(node, nodeUrl);
        await Artifact.WaitUntilReadyAsync(portal, portalUrl);

        await Artifact.AssertPortalWorksAsync(browser, portalUrl);
    }

    [Fact]
    public async Task Published_local_cluster_serves_a_working_portal()
    {
        Needs.Chromium();
        var programs = await PublishAsync("DaprDynamo.LocalCluster");
        var port = LoopbackPorts.FindFreeRange(4);

        await using var cluster = ChildProcess.StartProgram(
            "local cluster", programs[0], ["--ephemeral", "--nodes", "3", "--port", $"{port}"], _folder.Path, LongTimeouts.Variables);
        await cluster.WaitUntilClusterReadyAsync();

        await Artifact.AssertPortalWorksAsync(browser, $"http://127.0.0.1:{port}");
    }

    public void Dispose() => _folder.Dispose();

    private async Task<List<string>> PublishAsync(params string[] projects)
    {
        using var tree = new CleanTree();
        var programs = new List<string>();
        foreach (var project in projects)
        {
            programs.Add(await tree.PublishAsync(project, _folder));
        }

        return programs;
    }
}
