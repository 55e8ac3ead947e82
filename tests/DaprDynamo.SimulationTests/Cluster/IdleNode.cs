using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Quorum;
using DaprDynamo.Core.Ring;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Storage;
using Microsoft.Extensions.Logging.Abstractions;

namespace DaprDynamo.SimulationTests.Cluster;

/// <summary>Creates the context of a node in a five-member ring, without starting the engine or any background work.</summary>
internal static class IdleNode
{
    internal static async Task<NodeContext> CreateAsync()
    {
        var settings = new ClusterSettings("test", new PartitionSpace(16), new QuorumSettings(3, 2, 2));
        var membership = new MembershipOptions
        {
            Settings = settings,
            NodeId = "node-1",
            Address = new Uri("http://node-1"),
            InitialMembers = InitialRing.Of(
                settings, Enumerable.Range(1, 5).Select(number => ($"node-{number}", new Uri($"http://node-{number}"), "default"))),
        };
        var time = TimeProvider.System;
        var members = await MemberTable.OpenAsync(
            membership, new MemoryRecordStore(settings.Space), new AsyncPulse(time), NullLogger.Instance, CancellationToken.None);
        return new NodeContext(
            members, new StorageNodeOptions(), time, new ClusterTime(time), session: 1, new DiskHealth(time), NullLogger.Instance);
    }
}
