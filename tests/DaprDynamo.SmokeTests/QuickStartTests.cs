using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.SmokeTests;

public sealed class QuickStartTests(BrowserFixture browser) : IClassFixture<BrowserFixture>
{
    [Fact]
    public async Task Portal_of_a_local_cluster_creates_a_key_and_shows_its_trace()
    {
        Needs.Chromium();
        using var folder = new TempFolder();
        var (process, port) = await LocalClusterProcess.StartReadyAsync(folder, nodes: 3, "--ephemeral");
        await using var running = process;
        var url = $"http://127.0.0.1:{port}";
        await Artifact.WaitUntilReadyAsync(process, url);

        await Artifact.AssertPortalWorksAsync(browser, url);
    }
}
