using DaprDynamo.Client;
using DaprDynamo.Portal.Components.Pages.Cluster.Diagnostics;
using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Tests.Live;
using Microsoft.Extensions.Time.Testing;
using Xunit;
using static DaprDynamo.Portal.Tests.Components.Pages.Cluster.TestDiagnostics;

namespace DaprDynamo.Portal.Tests.Components.Pages.Cluster;

public sealed class DiagnosticsPollerTests
{
    [Fact]
    public async Task Hanging_node_neither_delays_the_others_nor_is_mistaken_for_a_slow_link()
    {
        var time = new FakeTimeProvider();
        var cluster = new LiveCluster();
        cluster.Update(_ => TestSnapshots.Of(3));
        var reports = Healthy(3);
        var responseOfNode2 = Task.CompletedTask;
        using var nodes = new FakeNodes { Respond = request => RespondAsync(request.RequestUri!.Host) };
        using var api = new DaprDynamoAdminClient(nodes, timeout: TestTimeout.Max);
        var poller = new DiagnosticsPoller(cluster, api, new ActivityLog(), time);
        await poller.PollAsync(CancellationToken.None);
        var resumption = new TaskCompletionSource();
        responseOfNode2 = resumption.Task;

        reports = Healthy(3).WithLinks("node-2", null).WithFsync("node-3", new(100, 150, 150));
        await RunRoundAsync(early: "node-3 SlowDisk", final: "node-2 Unresponsive, node-3 SlowDisk");
        reports = Healthy(3).WithLinks("node-2", null);
        await RunRoundAsync(early: "node-2 Unresponsive", final: "node-2 Unresponsive");

        Assert.Equal(3 + 3 + 2, nodes.Requests.Count);
        reports = Healthy(3).WithProcess("node-2", process => process with { ProcessPauses = new(9000, 9000) });
        resumption.SetResult();
        await poller.PollAsync(CancellationToken.None);
        Assert.Equal("node-2 PausedProcess", ListCauses());

        async Task<HttpResponseMessage> RespondAsync(string nodeId)
        {
            await (nodeId == "node-2" ? responseOfNode2 : Task.CompletedTask);
            return FakeNodes.Json(reports.Single(report => report.NodeId == nodeId).Diagnostics!);
        }

        async Task RunRoundAsync(string early, string final)
        {
            var round = poller.PollAsync(CancellationToken.None);
            time.Advance(DiagnosticsPoller.MaxDelayByLateNode);
            await Poll.UntilAsync(() => ListCauses() == early, ListCauses);
            time.Advance(DiagnosticsPoller.PollInterval);
            await round.WithTimeoutAsync(ListCauses);
            Assert.Equal(final, ListCauses());
        }

        string ListCauses() => string.Join(", ", poller.Current.Reports
            .SelectMany(report => poller.Current.FindingsOf(report.NodeId).Select(finding => $"{report.NodeId} {finding.Cause}")));
    }
}
