using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Quorum;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Scenarios;
using Xunit;

namespace DaprDynamo.SimulationTests.Scenarios;

/// <summary>While part of the cluster is slow or partitioned, responses must be correct, and fast where possible.</summary>
public class PartialFailureTests
{
    private static readonly StorageNodeOptions Engine = new() { HeartbeatIntervalMs = 200, HeartbeatTimeoutMs = 300 };

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Slow_disk_of_one_replica_delays_only_the_first_few_writes(bool isOwn)
    {
        using var scenario = Scenario.Start(Engine);
        var slow = scenario.PreferenceList[0];
        var other = scenario.PreferenceList[4];
        var at = isOwn ? slow : other;
        var keys = ManyKeys.Of(400).Where(key => scenario.Cluster.View.PreferenceListOf(key).ReplicaIds is var primaries
            && primaries[0] == slow.NodeId && (isOwn || !primaries.Contains(at.NodeId))).Take(30).ToList();
        slow.Disk.ExtraLatency = TimeSpan.FromMilliseconds(300);

        var times = keys.Select(key => TimeOf(scenario, at, WriteKey.Create(key, null, "1"u8.ToArray()))).ToList();

        // Skip the first writes, from which the coordinator learns that the disk is slow.
        Assert.All(times.Skip(5), time => Assert.InRange(time, TimeSpan.Zero, TimeSpan.FromMilliseconds(150)));
    }

    [Fact]
    public void Lost_ping_does_not_fail_a_request_if_another_ping_has_read_the_clock()
    {
        var engine = new StorageNodeOptions { HeartbeatIntervalMs = 60_000, HeartbeatTimeoutMs = 100, MessageLifetimeMs = 2_000 };
        using var scenario = Scenario.Start(engine, nodes: 2, quorum: new QuorumSettings(1, 1, 1));
        var at = scenario.PreferenceList[1];
        var read = new ReadKey(Scenario.SomeKey, Quorum: null) { IsLinearizable = true };
        scenario.Run(TimeSpan.FromSeconds(5));
        var (network, pingCount) = (scenario.Cluster.Network, 0);
        network.OnRequestSending += (_, _, request) =>
        {
            pingCount += request is Ping ? 1 : 0;
            network.Conditions.Isolate(pingCount == 1 ? new HashSet<string> { at.NodeId } : null);
        };

        var results = scenario.ExecuteAll([(at, read), (at, read)]);

        Assert.Equal(2, pingCount);
        Assert.All(results, result => Assert.Equal(OperationStatus.NotFound, result.Status));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Requests_fail_fast_when_all_replicas_are_unreachable(bool isSloppy)
    {
        using var scenario = Scenario.Start(Engine with { SloppyQuorum = isSloppy });
        Written(scenario.Put(scenario.PreferenceList[0], "kept", VersionVector.Empty, quorum: 3));
        IsolateMembers(scenario, scenario.PreferenceList.Take(3));
        var at = scenario.PreferenceList[3];

        Assert.All(
            (KeyOperation[])
            [
                new ReadKey(Scenario.SomeKey, null),
                WriteKey.Delete(Scenario.SomeKey, null, null),
                WriteKey.Create(Scenario.SomeKey, null, "2"u8.ToArray()),
            ],
            operation =>
                Assert.InRange(
                    TimeOf(scenario, at, operation, OperationStatus.QuorumNotReached), TimeSpan.Zero, TimeSpan.FromSeconds(1.5)));
    }

    [Fact]
    public void Key_is_not_reported_as_missing_when_only_fallback_nodes_respond()
    {
        using var scenario = Scenario.Start(Engine);
        Written(scenario.Put(scenario.PreferenceList[0], "kept", VersionVector.Empty, quorum: 3));
        IsolateMembers(scenario, scenario.PreferenceList.Take(3));
        var at = scenario.PreferenceList[3];

        // Write and delete a second value on the fallback nodes. The resulting tombstone does not cover the first value, which only the
        // unreachable replicas hold. The fallbacks must therefore not report the key as absent.
        var own = Written(scenario.Put(at, "written meanwhile", VersionVector.Empty));
        Assert.Equal(OperationStatus.Deleted, scenario.Delete(at, own.CausalContext).Status);
        var deleted = scenario.Delete(at);

        Assert.Equal((OperationStatus.QuorumNotReached, OperationEffect.None), (deleted.Status, deleted.Effect));
        Assert.Equal(OperationStatus.QuorumNotReached, scenario.Get(at).Status);
    }

    private static TimeSpan TimeOf(
        Scenario scenario, SimulatedNode at, KeyOperation operation, OperationStatus expected = OperationStatus.Created)
    {
        var started = scenario.Now;
        Assert.Equal(expected, scenario.Execute(at, operation).Status);
        return scenario.Now - started;
    }

    /// <summary>Partitions some members from all others, and waits until the failure detectors have noticed.</summary>
    private static void IsolateMembers(Scenario scenario, IEnumerable<SimulatedNode> some)
    {
        var side = some.Select(node => node.NodeId).ToHashSet(StringComparer.Ordinal);
        var rest = scenario.Cluster.Nodes.Select(node => node.NodeId).Where(nodeId => !side.Contains(nodeId))
            .ToHashSet(StringComparer.Ordinal);
        scenario.Cluster.Network.Conditions.Cut(side, rest);
        scenario.Cluster.Network.Conditions.Cut(rest, side);
        scenario.Run(TimeSpan.FromSeconds(5));
    }

    private static OperationResult Written(OperationResult result)
    {
        Assert.Equal(OperationStatus.Written, result.Status);
        return result;
    }
}
