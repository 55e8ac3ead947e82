using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Listing;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Scenarios;
using Xunit;

namespace DaprDynamo.SimulationTests.Cluster;

/// <summary>A scan must not treat a listed key as deleted just because fallback nodes, which never stored it, report "not found".</summary>
public class ClusterScanTests
{
    private static readonly Key SomeKey = Key.FromText("some key");
    private static Deadline LongDeadline => Deadline.After(TestTimeout.Max, TimeProvider.System);

    [Fact]
    public void Read_of_a_listed_key_waits_for_a_slow_replica_instead_of_asking_a_fallback()
    {
        using var scenario = Scenario.Start(new StorageNodeOptions { MinHedgeDelayMs = 10, MaxHedgeDelayMs = 20 });
        var walk = scenario.PreferenceList;
        scenario.Put(walk[0], "1", VersionVector.Empty, quorum: 3);
        scenario.Cluster.Network.Conditions.AddLatency(walk[2].NodeId, TimeSpan.FromMilliseconds(100));

        var read = scenario.Invoke(walk[0], node => node.Engine!.Keys.ReadListedAsync(
            [SomeKey], new(Quorum: 3, IsStrong: false), long.MaxValue, Deadline.After(TimeSpan.FromSeconds(5), node.Clock!), default))[0];

        Assert.Equal(OperationStatus.Found, read.Status);
        Assert.Equal(walk.Take(3).Select(node => node.NodeId).Order(), read.Responders.Order());
    }

    [Fact]
    public async Task Scan_retries_the_delete_of_a_key_that_fallback_nodes_report_missing()
    {
        var (scan, operations) = await CreateScanAsync(keyExists: true);

        Assert.Equal(
            OperationStatus.Deleted, (await scan.DeleteListedKeyAsync(SomeKey, default, LongDeadline, CancellationToken.None)).Status);
        Assert.Equal(2, operations.Count(operation => operation is WriteKey));
    }

    [Fact]
    public async Task Scan_reports_no_quorum_instead_of_not_found_when_most_responders_are_fallbacks()
    {
        var (scan, _) = await CreateScanAsync(keyExists: false);

        Assert.Equal(
            OperationStatus.QuorumNotReached,
            (await scan.DeleteListedKeyAsync(SomeKey, default, LongDeadline, CancellationToken.None)).Status);
    }

    /// <summary>
    /// Creates a <see cref="ClusterScan"/> over a fake cluster in which one replica and two fallback nodes respond with "not found". If
    /// <paramref name="keyExists"/> is true, a read without fallbacks reaches a second replica, and repairs the key.
    /// </summary>
    private static async Task<(ClusterScan Scan, List<KeyOperation> Asked)> CreateScanAsync(bool keyExists)
    {
        var node = await IdleNode.CreateAsync();
        var walk = node.Members.Current.PreferenceListOf(SomeKey).AllMemberIds;
        var operations = new List<KeyOperation>();
        var isRepaired = false;
        return (new ClusterScan(node, epochs: null!, coverage: null!, turns: null!, ExecuteAsync), operations);

        Task<OperationResult> ExecuteAsync(KeyOperation operation, Deadline deadline, CancellationToken cancellationToken)
        {
            operations.Add(operation);
            var reachesSecondReplica = keyExists && operation is ReadKey { UsesOnlyReplicas: true };
            isRepaired |= reachesSecondReplica;
            var success = operation is WriteKey ? OperationStatus.Deleted : OperationStatus.Found;
            var status = isRepaired ? success : OperationStatus.NotFound;
            return Task.FromResult(new OperationResult(status, node.SelfId, OperationResult.EffectOf(status))
            {
                Responders = reachesSecondReplica ? walk[..2] : [walk[0], walk[3], walk[4]],
            });
        }
    }
}
