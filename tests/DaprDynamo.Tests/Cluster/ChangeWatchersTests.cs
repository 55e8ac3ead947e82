using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Listing;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Quorum;
using DaprDynamo.Core.Ring;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Storage;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace DaprDynamo.Tests.Cluster;

/// <summary>What a stream is given of the changes that members tell.</summary>
public class ChangeWatchersTests
{
    [Fact]
    public async Task Stream_that_has_fallen_behind_is_given_no_position_after_what_was_dropped()
    {
        var watchers = new ChangeWatchers(await NodeAsync());
        var stream = new PrefixWatch(maxKeys: 1);
        using var watch = watchers.Add(stream, default);
        watchers.Take("node-1", ChangesOf(upTo: 1, "a"));
        Assert.Equal(1, watchers.Take(stream)?.UpTo.Feeds["node-1"].Number);

        watchers.Take("node-1", ChangesOf(upTo: 3, "b", "c"));
        Assert.Null(watchers.Take(stream));

        watchers.Restart(stream);
        Assert.Empty(watchers.Take(stream)!.Value.Changes);
    }

    /// <summary>A node that is alone, and does nothing.</summary>
    internal static async Task<NodeContext> NodeAsync()
    {
        var settings = new ClusterSettings("test", new PartitionSpace(16), new QuorumSettings(3, 2, 2));
        var membership = new MembershipOptions
        {
            Settings = settings,
            NodeId = "node-1",
            Address = new Uri("http://node-1"),
            InitialMembers = InitialRing.Of(settings, Enumerable.Range(1, 5).Select(number => ($"node-{number}", new Uri($"http://node-{number}"), "default"))),
        };
        var time = TimeProvider.System;
        var members = await MemberTable.OpenAsync(membership, new MemoryRecordStore(settings.Space), new AsyncPulse(time), NullLogger.Instance, CancellationToken.None);
        return new NodeContext(
            members, new StorageNodeOptions(), time, new ClusterTime(time), session: 1, new DiskHealth(time), NullLogger.Instance);
    }

    private static ChangesRead ChangesOf(long upTo, params IReadOnlyList<string> keys)
    {
        var log = new ChangeLog(TimeProvider.System, maxSizeBytes: 100_000);
        foreach (var key in keys)
        {
            log.Add(Key.FromText(key), digest: 1, ChangeTraits.None);
        }

        return new ChangesRead(Feed: 1, upTo, log.Read(0, [], int.MaxValue).Changes);
    }
}
