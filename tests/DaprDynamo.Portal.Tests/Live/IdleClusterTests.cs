using System.Collections.Concurrent;
using DaprDynamo.Portal.Live;
using DaprDynamo.TestKit.InProcess;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace DaprDynamo.Portal.Tests.Live;

public sealed class IdleClusterTests
{
    // Each node is polled every two seconds, so this many polls span more than a step of activity and a poll of the member list.
    private const int QuietPolls = 4;

    // After this many polls without a quiet period, the test starts another portal. On a busy machine a node can miss its polls, and the
    // portal then rightly scrolls its charts for five minutes.
    private const int MaxPollsPerPortal = 15;

    [Fact]
    public async Task Portal_publishes_no_snapshot_while_real_nodes_are_idle()
    {
        await using var nodes = await TestCluster.StartAsync(3);
        var explanation = "";

        await Poll.UntilAsync(
            async () =>
            {
                (var isQuiet, explanation) = await ObserveNewPortalAsync(nodes);
                return isQuiet;
            },
            () => explanation);
    }

    private static async Task<(bool IsQuiet, string Explanation)> ObserveNewPortalAsync(TestCluster nodes)
    {
        await using var portal = await TestPortal.StartAsync([$"--Portal:Nodes:0={nodes[1].Address}"]);
        var publisher = portal.Host.Services.GetRequiredService<SnapshotPublisher>();
        var cluster = portal.Host.Services.GetRequiredService<LiveCluster>();
        var uptimesSincePublish = new ConcurrentDictionary<double, bool>();
        var allUptimes = new ConcurrentDictionary<double, bool>();
        var published = new ConcurrentQueue<PortalSnapshot>();
        using var snapshots = publisher.Subscribe(() =>
        {
            published.Enqueue(publisher.Current);
            uptimesSincePublish.Clear();
        });
        using var polls = cluster.Subscribe(() =>
        {
            var uptime = cluster.Current.Nodes.GetValueOrDefault("node-1")?.Stats?.UptimeSeconds ?? 0;
            uptimesSincePublish.TryAdd(uptime, true);
            allUptimes.TryAdd(uptime, true);
        });

        await Poll.UntilAsync(
            () => uptimesSincePublish.Count > QuietPolls || allUptimes.Count > MaxPollsPerPortal,
            () => "The portal does not poll the nodes.");

        var isQuiet = uptimesSincePublish.Count > QuietPolls && publisher.Current.Cluster.ReachableNodes.Count() == 3;
        var changedParts = ChangedParts([.. published.TakeLast(2)]);
        return (isQuiet, $"The portal published {published.Count} snapshots. The last one changed: {changedParts}");
    }

    private static string ChangedParts(PortalSnapshot[] snapshots) => string.Join(
        ", ",
        typeof(PortalSnapshot).GetProperties()
            .Where(part => snapshots is [var before, var after] && !Equals(part.GetValue(before), part.GetValue(after)))
            .Select(part => part.Name));
}
