using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Quorum;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Disks;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Scenarios;
using Xunit;

namespace DaprDynamo.SimulationTests.Scenarios;

/// <summary>The delivery of a hint whose owner is down for longer than the maximum hint age.</summary>
public class OldHintTests
{
    private static readonly StorageNodeOptions Engine = new()
    {
        HeartbeatIntervalMs = 200,
        HeartbeatTimeoutMs = 300,
        ExchangeIntervalMs = 2_000,
        MaxHintAgeMs = 2_000,
    };

    private static readonly TimeSpan LongAfterItIsOld = TimeSpan.FromMinutes(1);

    [Fact]
    public void Long_undelivered_hint_is_forwarded_to_other_replicas_and_reaches_its_owner()
    {
        using var scenario = Scenario.Start(Engine);
        var coordinator = scenario.PreferenceList[0];
        var owner = scenario.PreferenceList[1];
        var fallback = scenario.PreferenceList[3];
        WriteWithout(scenario, owner, coordinator, quorum: 3);
        Assert.Equal(1, Scenario.CountHintsAt(fallback));

        scenario.RunUntil(() => Scenario.CountHintsAt(fallback) == 0, "the hint is forwarded to the other replicas");
        owner.Start();

        scenario.RunUntil(() => Scenario.ValuesOf(Scenario.StoredAt(owner)) is ["kept"], "the owner holds the hinted value");
    }

    [Fact]
    public void Old_hint_is_kept_until_its_owner_returns_if_there_is_no_other_replica()
    {
        using var scenario = Scenario.Start(Engine, quorum: new QuorumSettings(1, 1, 1));
        var owner = scenario.PreferenceList[0];
        var fallback = scenario.PreferenceList[1];
        WriteWithout(scenario, owner, fallback, quorum: 1);

        scenario.Run(LongAfterItIsOld);
        Assert.Equal(1, Scenario.CountHintsAt(fallback));
        owner.Start();

        scenario.RunUntil(() => Scenario.CountHintsAt(fallback) == 0, "the hint is delivered");
        Assert.Equal(["kept"], Scenario.ValuesOf(Scenario.StoredAt(owner)));
    }

    /// <summary>The other member already holds the write's first copy, so forwarding the hint to it would leave only one.</summary>
    [Fact]
    public void Old_hint_is_kept_if_the_other_replicas_are_fewer_than_a_write_quorum()
    {
        using var scenario = Scenario.Start(Engine, nodes: 2);
        var (other, owner) = (scenario.PreferenceList[0], scenario.PreferenceList[1]);
        WriteWithout(scenario, owner, other, quorum: 1);

        // Give the hint to a node outside the ring. It cannot join, because one of two members is no majority.
        var holder = scenario.Cluster.Add();
        var record = StoredPages.RecordOf(other.Disk.DurableStore, Scenario.SomeKey);
        scenario.Invoke(
            other,
            _ => holder.Disk.DurableStore.ChangeHintAsync(owner.NodeId, Scenario.SomeKey, _ => record, CancellationToken.None).AsTask());
        holder.Start();

        scenario.Run(LongAfterItIsOld);
        Assert.Equal(1, Scenario.CountHintsAt(holder));
        owner.Start();

        scenario.RunUntil(() => Scenario.CountHintsAt(holder) == 0, "the hint is delivered");
        Assert.Equal(["kept"], Scenario.ValuesOf(Scenario.StoredAt(owner)));
    }

    private static void WriteWithout(Scenario scenario, SimulatedNode owner, SimulatedNode coordinator, int quorum)
    {
        owner.Crash();
        Assert.Equal(OperationStatus.Written, scenario.Put(coordinator, "kept", VersionVector.Empty, quorum).Status);
    }
}
