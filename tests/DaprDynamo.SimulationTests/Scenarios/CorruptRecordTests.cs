using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Health;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Disks;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Scenarios;
using DaprDynamo.TestKit.Storage;
using Xunit;

namespace DaprDynamo.SimulationTests.Scenarios;

/// <summary>A record becomes corrupt on one disk while the other replicas still hold it.</summary>
public class CorruptRecordTests
{
    private static readonly StorageNodeOptions Engine = new()
    {
        HeartbeatIntervalMs = 200,
        HeartbeatTimeoutMs = 300,
        ExchangeIntervalMs = 3_600_000,
        SloppyQuorum = false,
    };

    [Fact]
    public void Scrub_finds_and_repairs_a_corrupt_record()
    {
        using var scenario = Scenario.Start(Engine with { ScrubIntervalMs = 60_000 }, nodes: 3);
        var replica = WriteToAllReplicas(scenario, "kept");

        replica.Disk.Corrupt(null, Scenario.SomeKey);

        scenario.RunUntil(() => !replica.Disk.IsCorrupt(null, Scenario.SomeKey), "the record is repaired");
        Assert.Equal(["kept"], Scenario.ValuesOf(Scenario.StoredAt(replica)));
        Assert.InRange(scenario.Now.TotalSeconds, 0, 120);
    }

    [Fact]
    public void Read_of_a_corrupt_record_uses_the_other_replicas()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var replica = WriteToAllReplicas(scenario, "kept");

        replica.Disk.Corrupt(null, Scenario.SomeKey);

        Assert.Equal(["kept"], Scenario.ValuesOf(scenario.Get(replica).Versions));
        scenario.RunUntil(() => !replica.Disk.IsCorrupt(null, Scenario.SomeKey), "the record is repaired");
        Assert.Equal(["kept"], Scenario.ValuesOf(Scenario.StoredAt(replica)));
    }

    [Fact]
    public void Write_to_a_corrupt_record_does_not_reuse_a_dot()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var coordinator = WriteToAllReplicas(scenario, "first");

        coordinator.Disk.Corrupt(null, Scenario.SomeKey);
        var second = scenario.Put(coordinator, "second", VersionVector.Empty);

        Assert.Equal(OperationStatus.Written, second.Status);
        scenario.RunUntil(() => scenario.IsConverged(Scenario.SomeKey), "the replicas agree");
        Assert.All(scenario.PreferenceList, node => Assert.Equal(["first", "second"], Scenario.ValuesOf(Scenario.StoredAt(node))));
    }

    [Fact]
    public void Corrupt_record_is_not_repaired_from_a_stale_replica_alone()
    {
        using var scenario = Scenario.Start(Engine with { DownAfterMs = 2_000 }, nodes: 3);
        var coordinator = scenario.PreferenceList[0];
        var keeper = scenario.PreferenceList[1];
        var behind = scenario.PreferenceList[2];
        behind.Crash();
        Assert.Equal(OperationStatus.Written, scenario.Put(coordinator, "kept", VersionVector.Empty).Status);
        keeper.Crash();
        behind.Start();
        scenario.RunUntil(() => behind.IsUp && behind.Engine!.NotServingReason is null, "the replica that missed the write is back");

        coordinator.Disk.Corrupt(null, Scenario.SomeKey);
        scenario.Run(TimeSpan.FromSeconds(10));
        Assert.Equal(OperationStatus.QuorumNotReached, scenario.Get(behind).Status);

        keeper.Start();
        scenario.RunUntil(() => !coordinator.Disk.IsCorrupt(null, Scenario.SomeKey), "the record is repaired");
        Assert.Equal(["kept"], Scenario.ValuesOf(Scenario.StoredAt(coordinator)));
    }

    [Fact]
    public void Write_to_a_key_whose_only_copy_is_corrupt_succeeds_and_counts_a_lost_record()
    {
        using var scenario = Scenario.Start(Engine, nodes: 1);
        var only = WriteToAllReplicas(scenario, "lost");

        only.Disk.Corrupt(null, Scenario.SomeKey);

        Assert.Equal(OperationStatus.Written, scenario.Put(only, "new", VersionVector.Empty).Status);
        Assert.Equal(["new"], Scenario.ValuesOf(scenario.Get(only).Versions));
        Assert.Equal(1, only.Engine!.Admin.Statistics.RecordsLost);
    }

    [Fact]
    public void Losses_are_counted_on_every_node_until_they_are_acknowledged()
    {
        using var scenario = Scenario.Start(Engine with { ScrubIntervalMs = 16_000 }, nodes: 2);
        var (damaged, other) = (scenario.PreferenceList[0], scenario.PreferenceList[1]);
        var keys = ManyKeys.Of(120).ToList();
        ManyKeys.WriteAll(scenario, keys, quorum: 2);
        keys.ForEach(key => damaged.Disk.Corrupt(null, key));
        keys[10..].ForEach(key => other.Disk.Corrupt(null, key));
        scenario.RunUntil(
            () => !keys.Exists(key => damaged.Disk.IsCorrupt(null, key) || other.Disk.IsCorrupt(null, key)), "the repairs end");

        Assert.False(scenario.Invoke(damaged, node => node.Engine!.Admin.AcknowledgeLostRecordsAsync(total: 109)));
        Assert.Equal((220, Safety.Unsafe), RestartAndCheck());
        Assert.Equal(100, damaged.Engine!.Admin.LostRecords.Keys.Length);
        Assert.True(scenario.Invoke(damaged, node => node.Engine!.Admin.AcknowledgeLostRecordsAsync(total: 110)));
        Assert.Equal((110, Safety.Safe), RestartAndCheck());

        (long Lost, Safety LoseDisk) RestartAndCheck()
        {
            damaged.Crash();
            damaged.Start();
            scenario.Run(TimeSpan.FromSeconds(10));
            return (
                scenario.Invoke(other, node => node.Engine!.Keys.CountHintsAsync(Deadline.Never, CancellationToken.None)).LostRecords,
                scenario.Invoke(damaged, node => node.Engine!.Admin.CheckStopAsync(CancellationToken.None)).LoseDisk.Safety);
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void Record_with_an_unknown_key_counts_as_lost_because_it_may_be_the_only_copy(int nodes)
    {
        using var scenario = Scenario.Start(Engine, nodes);
        var (damaged, placeholder) = (scenario.PreferenceList[0], Key.FromText($"{LostRecords.PlaceholderPrefix}0-0"));
        StoredPages.ResultOf(damaged.Disk.DurableStore.ChangeAsync(placeholder, _ => StoreSamples.Record("v"), CancellationToken.None));
        damaged.Disk.Corrupt(null, placeholder);

        scenario.Execute(damaged, new ReadKey(placeholder, null));
        scenario.RunUntil(() => !damaged.Disk.IsCorrupt(null, placeholder), "the placeholder is removed");

        Assert.Equal(1, damaged.Engine!.Admin.LostRecords.Unacknowledged);
    }

    [Fact]
    public void Leave_does_not_start_until_lost_records_are_acknowledged()
    {
        using var scenario = Scenario.Start(Engine, nodes: 2, quorum: new(1, 1, 1));
        var leaver = WriteToAllReplicas(scenario, "lost");
        leaver.Disk.Corrupt(null, Scenario.SomeKey);
        scenario.Get(leaver);
        scenario.RunUntil(() => leaver.Engine!.Admin.LostRecords.Total == 1, "the loss is counted");

        scenario.Leave(leaver);
        scenario.Run(TimeSpan.FromSeconds(30));

        Assert.Equal(MemberState.Ready, leaver.Engine!.Membership.Current.Members[leaver.NodeId].State);
        AssertLeavesOnlyAfterAcknowledgement(scenario, leaver);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Leave_waits_for_the_outcome_of_a_corrupt_record_that_its_transfer_skipped(int replicas)
    {
        using var scenario = Scenario.Start(Engine, nodes: 2, quorum: new(replicas, 1, 1));
        var leaver = scenario.PreferenceList[0];
        StoredPages.ResultOf(leaver.Disk.DurableStore.ChangeAsync(Scenario.SomeKey, _ => StoreSamples.Record("v"), CancellationToken.None));
        leaver.Disk.Corrupt(null, Scenario.SomeKey);
        var allowRepair = scenario.Cluster.Network.Conditions.Block((_, _, request) => request is ReadReplica);

        scenario.Leave(leaver);
        scenario.Run(TimeSpan.FromSeconds(30));
        allowRepair();
        scenario.Run(TimeSpan.FromSeconds(30));

        AssertLeavesOnlyAfterAcknowledgement(scenario, leaver);
    }

    [Fact]
    public void Join_completes_while_the_replica_needed_to_repair_a_corrupt_record_is_down()
    {
        using var scenario = Scenario.Start(Engine with { DownAfterMs = 2_000, ScrubIntervalMs = 60_000 }, nodes: 3, quorum: new(2, 1, 1));
        var keys = ManyKeys.Of(40);
        ManyKeys.WriteAll(scenario, keys, quorum: 2);
        var away = scenario.Cluster.Nodes[0];
        var damaged = scenario.Cluster.Nodes[1];
        var waiting = keys.Where(
            key => scenario.Cluster.View.PreferenceListOf(key).ReplicaIds.Order().SequenceEqual([away.NodeId, damaged.NodeId]))
            .ToList();
        away.Crash();
        scenario.Run(TimeSpan.FromSeconds(4));
        waiting.ForEach(key => damaged.Disk.Corrupt(null, key));

        var newcomer = scenario.Join();
        scenario.RunUntil(
            () => damaged.Engine!.Membership.Current.Members.GetValueOrDefault(newcomer.NodeId) is { State: MemberState.Ready },
            "the newcomer has joined");
        Assert.Equal(0, damaged.Engine!.Admin.Statistics.RecordsLost);

        away.Start();
        scenario.RunUntil(() => keys.All(key => !damaged.Disk.IsCorrupt(null, key)), "the records are repaired");
        Assert.All(keys, key => Assert.Equal(OperationStatus.Found, scenario.Execute(damaged, new ReadKey(key, 2)).Status));
    }

    private static void AssertLeavesOnlyAfterAcknowledgement(Scenario scenario, SimulatedNode leaver)
    {
        Assert.False(leaver.Engine!.Admin.HasLeftCluster);
        Assert.Contains("lost-records --acknowledge", leaver.Engine.Admin.RingChangeWaitReason, StringComparison.Ordinal);
        Assert.True(scenario.Invoke(leaver, node => node.Engine!.Admin.AcknowledgeLostRecordsAsync(total: 1)));
        scenario.RunUntil(() => leaver.Engine.Admin.HasLeftCluster, "the node has left");
    }

    /// <summary>Writes a value, waits until all replicas hold it, and returns the coordinator.</summary>
    private static SimulatedNode WriteToAllReplicas(Scenario scenario, string value)
    {
        var coordinator = scenario.PreferenceList[0];
        Assert.Equal(OperationStatus.Written, scenario.Put(coordinator, value, VersionVector.Empty).Status);
        scenario.RunUntil(() => scenario.IsConverged(Scenario.SomeKey), "all replicas have the value");
        return coordinator;
    }
}
