using DaprDynamo.LocalCluster.Configuration;
using DaprDynamo.LocalCluster.Nodes;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.Tool.Output;
using Xunit;

namespace DaprDynamo.HostTests.LocalCluster;

public sealed class RemovedNodeTests : IDisposable
{
    private readonly TempFolder _folder = new();
    private readonly HttpClient _http = TestHttp.Create();

    public void Dispose()
    {
        _http.Dispose();
        _folder.Dispose();
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Removed_nodes_stay_stopped_after_a_restart_and_keep_their_data()
    {
        var options = new LocalClusterOptions
        {
            NodeCount = 4,
            IsNodeCountSpecified = false,
            Port = LoopbackPorts.FindFreeRange(5),
            DataDirectory = _folder.Path,
        };
        await RunAsync(options, async nodes =>
        {
            await RemoveAsync(nodes, "node-4");

            // The next node has the removed one's ID, and sees that removal until it joins.
            Assert.Equal("node-4", (await nodes.AddAsync(zone: null, CancellationToken.None)).Id);
            await Poll.UntilAsync(
                async () => (await nodes.ReadNodeReportsAsync(CancellationToken.None)).Count(report => report.IsReady) == 4,
                () => "node-4 does not join again.");

            await nodes.StopAsync("node-3", CancellationToken.None);
            await RemoveAsync(nodes, "node-3");
            Assert.Empty(nodes.Stopped);
        });

        Assert.Equal(2, Directory.GetDirectories(_folder.Path, "node-?-removed-*").Length);
        await RunAsync(options, nodes =>
        {
            Assert.Equal(["node-1", "node-2", "node-4"], nodes.Running.Select(node => node.Id));
            return Task.CompletedTask;
        });
    }

    private static async Task RunAsync(LocalClusterOptions options, Func<LocalNodeManager, Task> use)
    {
        await using var nodes = new LocalNodeManager(options);
        await nodes.StartAsync(new StartProgress(TimeProvider.System), _ => { }, CancellationToken.None);
        using var stopping = new CancellationTokenSource();
        var monitoring = new DepartedNodeMonitor(nodes).RunAsync(stopping.Token);
        try
        {
            await use(nodes);
        }
        finally
        {
            await stopping.CancelAsync();
            await monitoring;
        }
    }

    private async Task RemoveAsync(LocalNodeManager nodes, string nodeId)
    {
        var count = nodes.Count;
        var path = $"/admin/members/{nodeId}/remove?force=true";
        var rejection = "";
        await Poll.UntilAsync(
            async () =>
            {
                using var response = await _http.PostAsync(new Uri($"{nodes.Running[0].Address}{path}"), null);
                rejection = await response.Content.ReadAsStringAsync();
                return response.IsSuccessStatusCode;
            },
            () => rejection);
        await Poll.UntilAsync(() => nodes.Count == count - 1, () => $"{nodeId} is still listed.");
    }
}
