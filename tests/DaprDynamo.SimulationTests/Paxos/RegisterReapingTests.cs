using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Disks;
using DaprDynamo.Simulation.Scenarios;
using DaprDynamo.SimulationTests.Scenarios;
using Xunit;
using static DaprDynamo.SimulationTests.Paxos.StoredRegisters;

namespace DaprDynamo.SimulationTests.Paxos;

/// <summary>
/// Tests that a key's Paxos state (its register) is deleted from all disks once it is no longer needed, and that this never undoes a chosen
/// proposal.
/// </summary>
public class RegisterReapingTests
{
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(20);
    private static readonly StorageNodeOptions Engine = new() { TombstoneGraceMs = (long)Grace.TotalMilliseconds };

    [Fact]
    [Trait("Tier", "CI")]
    public void Created_and_deleted_keys_leave_no_records_or_registers_on_disk()
    {
        using var scenario = Scenario.Start(Engine, nodes: 4);
        foreach (var (i, key) in ManyKeys.Of(60).Index())
        {
            var at = scenario.Cluster.Nodes[i % 4];
            Assert.Equal(OperationStatus.Created, WriteLinearizable(scenario, at, key, "1", Condition.NoValue).Status);
            Assert.Equal(OperationStatus.Deleted, scenario.Execute(at, WriteKey.Linearizable(key, null, null, Condition.AnyValue)).Status);
        }

        Assert.NotEqual(0, CountRegisters(scenario));
        scenario.Run(Grace + TimeSpan.FromSeconds(30));

        Assert.Equal(0, CountRegisters(scenario));
        Assert.Equal(
            0,
            scenario.Cluster.Nodes.Sum(
                node => Enumerable.Range(0, 16).Sum(partition => StoredPages.RecordsOf(node.Disk.DurableStore, partition).Count)));
    }

    [Fact]
    public void Paxos_state_of_keys_without_a_value_is_deleted_after_the_grace_period()
    {
        using var scenario = Scenario.Start(Engine, nodes: 4);
        foreach (var (i, key) in ManyKeys.Of(60).Index())
        {
            // Store a Paxos promise (and no value) for each key, on three, two or only one of its replicas in turn.
            foreach (var nodeId in scenario.Cluster.View.PreferenceListOf(key).ReplicaIds.Skip(i % 3))
            {
                Put(scenario.NodeOf(nodeId), key, Register.Empty.Promise(new Ballot(4, 1))!);
            }
        }

        // Check that no key's Paxos state is deleted during the tombstone grace period, because that state may hold the outcome of a
        // request that a client is still retrying.
        var before = CountRegisters(scenario);
        scenario.Run(0.9 * Grace);
        Assert.Equal(before, CountRegisters(scenario));

        scenario.Run(3 * Grace);
        Assert.Equal(0, CountRegisters(scenario));
    }

    [Fact]
    public void Scan_for_unused_Paxos_state_loads_no_values()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        WriteLinearizable(scenario, scenario.PreferenceList[0], Scenario.SomeKey, "1", Condition.NoValue);
        scenario.Run(Grace);
        var before = scenario.Cluster.DiskCounts.RecordReads;

        scenario.Run(3 * Grace);

        Assert.Equal(3, CountRegisters(scenario));
        Assert.Equal(before, scenario.Cluster.DiskCounts.RecordReads);
    }

    [Fact]
    public void Paxos_state_is_kept_while_its_key_has_a_value()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        Assert.Equal(
            OperationStatus.Created,
            WriteLinearizable(scenario, scenario.PreferenceList[0], Scenario.SomeKey, "1", Condition.NoValue).Status);

        scenario.Run(4 * Grace);

        Assert.All(scenario.Cluster.Nodes, node => Assert.NotNull(RegisterAt(node, Scenario.SomeKey)));
    }

    [Fact]
    public void Acceptor_rejects_old_ballots_even_after_deleting_its_Paxos_state_and_restarting()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var ballot = new Ballot(7, 1);
        foreach (var node in scenario.PreferenceList)
        {
            Put(node, Scenario.SomeKey, Register.Empty.Promise(ballot)!);
        }

        scenario.RunUntil(() => CountRegisters(scenario) == 0, "the registers are dropped");
        var restarted = scenario.PreferenceList[1];
        restarted.Crash();
        restarted.Start();
        scenario.RunUntil(() => restarted.Engine is { NotServingReason: null }, "the node serves requests again");

        foreach (var node in scenario.PreferenceList)
        {
            Assert.False(Assert.IsType<AcceptorResponse>(SendPrepare(scenario, node, ballot)).IsGranted);
        }

        Assert.Equal(
            OperationStatus.Created,
            WriteLinearizable(scenario, scenario.PreferenceList[0], Scenario.SomeKey, "1", Condition.NoValue).Status);
    }

    private static int CountRegisters(Scenario scenario) => scenario.Cluster.Nodes.Sum(node => CountRegistersAt(scenario, node));
}
