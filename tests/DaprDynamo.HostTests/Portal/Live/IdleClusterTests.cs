using System.Collections.Concurrent;
using DaprDynamo.Portal.Live;
using DaprDynamo.TestKit.InProcess;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace DaprDynamo.HostTests.Portal.Live;

public sealed class IdleClusterTests
{
    // Each node is polled every two seconds, so this many polls span more than a step of activity and a poll of the member list.
    private const int QuietPolls = 4;

    private const int NodeCount = 3;

    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(2);

    [Fact]
    public async Task Portal_publishes_no_snapshot_while_real_nodes_are_idle()
    {
        await using var nodes = await TestCluster.StartAsync(NodeCount);
        var clock = new SteppedWallClock();

        // Without a clock of its own, the log does not mistake the steps for jumps of the system clock.
        var activity = new ActivityLog();
        await using var portal = await TestPortal.StartAsync(
            [$"--Portal:Nodes:0={nodes[1].Address}", "--Portal:NodeTimeoutMs=60000"],
            configure: services => services.AddSingleton<TimeProvider>(clock).AddSingleton(activity));
        var publisher = portal.Host.Services.GetRequiredService<SnapshotPublisher>();
        var published = new ConcurrentQueue<PortalSnapshot>();
        var pollsSincePublish = 0;
        using var snapshots = publisher.Subscribe(() =>
        {
            published.Enqueue(publisher.Current);
            Volatile.Write(ref pollsSincePublish, 0);
        });

        await Poll.UntilAsync(
            () =>
            {
                // Let time pass only after every node has reported. On a busy machine a node could otherwise count as unresponsive, and
                // the portal would then rightly scroll its charts for five minutes.
                var now = clock.GetUtcNow();
                if (activity.Read(nodeId: null, now).LatestNodeSamples.Count(node => node.ReportedAt == now) < NodeCount)
                {
                    return false;
                }

                clock.Advance(PollInterval);
                return Interlocked.Increment(ref pollsSincePublish) > QuietPolls;
            },
            () => $"The portal published {published.Count} snapshots, the last one {pollsSincePublish} polls ago. "
                + $"It changed: {ChangedParts([.. published.TakeLast(2)])}");

        Assert.Equal(NodeCount, publisher.Current.Cluster.ReachableNodes.Count());
    }

    private static string ChangedParts(PortalSnapshot[] snapshots) => string.Join(
        ", ",
        typeof(PortalSnapshot).GetProperties()
            .Where(part => snapshots is [var before, var after] && !Equals(part.GetValue(before), part.GetValue(after)))
            .Select(part => part.Name));

    /// <summary>A wall clock that only the test advances. Timers run in real time, so the portal keeps polling. Thread-safe.</summary>
    private sealed class SteppedWallClock : TimeProvider
    {
        private long _ticks = DateTimeOffset.UtcNow.Ticks;

        public override DateTimeOffset GetUtcNow() => new(Interlocked.Read(ref _ticks), TimeSpan.Zero);

        internal void Advance(TimeSpan time) => Interlocked.Add(ref _ticks, time.Ticks);
    }
}
