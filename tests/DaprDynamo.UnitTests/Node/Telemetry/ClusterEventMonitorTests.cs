using DaprDynamo.Node.Hosting;
using DaprDynamo.Node.Telemetry;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Logging.Testing;
using Xunit;

namespace DaprDynamo.UnitTests.Node.Telemetry;

public class ClusterEventMonitorTests
{
    [Fact]
    public async Task Failed_poll_of_the_cluster_is_logged_and_retried()
    {
        // The node is never started, so every attempt to read its members throws.
        await using var running = new RunningNode(
            new(), null!, null!, null!, null!, null!, null!, null!, null!, null!, null!, TimeProvider.System, NullLoggerFactory.Instance);
        var log = new FakeLogger<ClusterEventMonitor>();
        using var watch = new ClusterEventMonitor(running, new EventViews(10), TimeProvider.System, new(TimeProvider.System, log));

        await watch.StartAsync(CancellationToken.None);
        await Poll.UntilAsync(() => log.Collector.Count > 0, () => "Nothing was logged.");

        Assert.IsType<InvalidOperationException>(log.Collector.GetSnapshot()[0].Exception);
        Assert.False(watch.ExecuteTask!.IsCompleted);
        await watch.StopAsync(CancellationToken.None);
    }
}
