using DaprDynamo.Client;
using DaprDynamo.Portal.Components.Pages.Cluster.Diagnostics;
using DaprDynamo.Portal.Live;
using DaprDynamo.TestKit.Snapshots;
using Microsoft.Extensions.Time.Testing;
using Xunit;
using static DaprDynamo.TestKit.Snapshots.TestDiagnostics;

namespace DaprDynamo.Portal.Tests.Components.Pages.Cluster;

public sealed class DiagnosticsPollerTests
{
    [Fact]
    public async Task Hanging_node_does_not_delay_the_reports_of_the_others()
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

        reports = Healthy(3).WithFsync("node-3", new(100, 150, 150));
        await RunRoundAsync(early: "2, 2, 150", final: "2, TimedOut, 150");
        reports = Healthy(3);
        await RunRoundAsync(early: "2, TimedOut, 2", final: "2, TimedOut, 2");

        Assert.Equal(3 + 3 + 2, nodes.Requests.Count);
        reports = Healthy(3).WithFsync("node-2", new(100, 9, 9));
        resumption.SetResult();
        await poller.PollAsync(CancellationToken.None);
        Assert.Equal("2, 9, 2", ListFsyncs());

        async Task<HttpResponseMessage> RespondAsync(string nodeId)
        {
            await (nodeId == "node-2" ? responseOfNode2 : Task.CompletedTask);
            return FakeNodes.Json(reports.Single(report => report.NodeId == nodeId).Diagnostics!);
        }

        async Task RunRoundAsync(string early, string final)
        {
            var round = poller.PollAsync(CancellationToken.None);
            time.Advance(DiagnosticsPoller.MaxDelayByLateNode);
            await Poll.UntilAsync(() => ListFsyncs() == early, ListFsyncs);
            time.Advance(DiagnosticsPoller.PollInterval);
            await round.WithTimeoutAsync(ListFsyncs);
            Assert.Equal(final, ListFsyncs());
        }

        string ListFsyncs() => string.Join(", ", poller.Current.Reports
            .Select(report => $"{report.Diagnostics?.Disk?.Fsync?.P50Ms}{report.Failure}"));
    }
}
