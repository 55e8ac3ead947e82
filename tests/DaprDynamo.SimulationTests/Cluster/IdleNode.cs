using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Diagnostics;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Quorum;
using DaprDynamo.Core.Ring;
using DaprDynamo.Storage;
using Microsoft.Extensions.Logging.Abstractions;

namespace DaprDynamo.SimulationTests.Cluster;

/// <summary>Creates the context of a node in a ring, without starting the engine or any background work.</summary>
internal static class IdleNode
{
    internal static async Task<NodeContext> CreateAsync(TimeProvider? time = null, StorageNodeOptions? options = null, int memberCount = 5)
    {
        var settings = new ClusterSettings("test", new PartitionSpace(16), new QuorumSettings(3, 2, 2));
        var membership = new MembershipOptions
        {
            Settings = settings,
            NodeId = "node-1",
            Address = new Uri("http://node-1"),
            InitialMembers = InitialRing.Of(
                settings,
                Enumerable.Range(1, memberCount).Select(number => ($"node-{number}", new Uri($"http://node-{number}"), "default"))),
        };
        time ??= TimeProvider.System;
        var violations = new InvariantViolations(time, NullLogger.Instance);
        var members = await MemberTable.OpenAsync(
            membership, new MemoryRecordStore(settings.Space), time, violations, NullLogger.Instance, default);
        return new NodeContext(
            members, options ?? new(), time, new ClusterTime(time), session: 1, new DiskHealth(time), NullLogger.Instance)
        {
            Violations = violations,
        };
    }
}
