using System.Text;
using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Disks;
using DaprDynamo.Simulation.Scenarios;
using Xunit;
using static DaprDynamo.SimulationTests.Paxos.StoredRegisters;

namespace DaprDynamo.SimulationTests.Paxos;

/// <summary>
/// Tests retries during and after an upgrade from release 0.2.0, which stores receipts (the outcomes of idempotent writes) only in Paxos
/// registers.
/// </summary>
public class LegacyReceiptTests
{
    private static readonly TimeSpan Retention = TimeSpan.FromSeconds(10);
    private static readonly StorageNodeOptions Engine = new() { Paxos = new() { ReceiptRetentionMs = (long)Retention.TotalMilliseconds } };

    [Fact]
    public void Retried_write_is_deduplicated_in_a_cluster_with_a_node_of_an_older_release()
    {
        using var scenario = Scenario.Start(Engine, nodes: 4);
        var leader = scenario.PreferenceList[0];
        ReplaceLastNodeWithOldRelease(scenario);
        scenario.Execute(leader, Write(1, Condition.None));
        scenario.Execute(leader, Write(2, Condition.None));
        scenario.Run(2 * Retention);
        Assert.Empty(StoredPages.ReceiptsOf(leader.Disk.DurableStore));

        var retry = scenario.Execute(leader, Write(1, Condition.None));

        Assert.Equal((OperationStatus.Written, RetryKind.Replay), (retry.Status, retry.RetryKind));
        Assert.Equal(["2"], ReadLinearizable(scenario, leader, Scenario.SomeKey));
    }

    [Fact]
    public void Write_rejected_before_an_upgrade_is_rejected_again_when_retried_after_it()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var leader = scenario.PreferenceList[0];
        WriteLinearizable(scenario, leader, Scenario.SomeKey, "held", Condition.None);
        scenario.Run(3 * Retention);
        foreach (var node in scenario.PreferenceList)
        {
            Receipt rejection = new(RequestId: 1, Write: null);
            Put(node, Scenario.SomeKey, RegisterAt(node, Scenario.SomeKey)! with { Receipts = [rejection] });
        }

        // Run another write whose condition fails, so that its outcome replaces the first write's outcome in the key's Paxos state. Then
        // delete the key, so that the first write (a create) would wrongly succeed if its retry were executed again.
        scenario.Execute(leader, Write(2, Condition.NoValue));
        scenario.Execute(leader, Write(3, Condition.AnyValue) with { Value = null });
        var retry = scenario.Execute(leader, Write(1, Condition.NoValue));

        Assert.Equal((OperationStatus.ConditionFailed, RetryKind.Replay), (retry.Status, retry.RetryKind));
    }

    [Fact]
    public void Receipts_are_enabled_once_the_last_old_member_is_upgraded_with_an_empty_disk()
    {
        using var scenario = Scenario.Start(Engine, nodes: 4);
        var membership = scenario.PreferenceList[0].Engine!.Membership;
        var upgraded = scenario.PreferenceList[^1];
        ReplaceLastNodeWithOldRelease(scenario);

        upgraded.LoseDisk();
        upgraded.Start();

        scenario.RunUntil(() => membership.Current.AllMembersSupport(Feature.Receipts), "the member has announced its new release");
    }

    /// <summary>
    /// Fakes a member of an older release. The simulator runs only the current release, so this crashes the node and publishes a member
    /// record for it without the receipts feature.
    /// </summary>
    private static void ReplaceLastNodeWithOldRelease(Scenario scenario)
    {
        var old = scenario.PreferenceList[^1];
        var record = scenario.Cluster.View.Members[old.NodeId].WithNextVersion() with { NewestSupportedFeature = Feature.Expiry };
        old.Crash();
        foreach (var node in scenario.PreferenceList.Where(node => node != old))
        {
            var sync = new SyncMembers(ClusterId: "given", Versions: [], Records: [record]);
            scenario.Invoke(node, asked => asked.Engine!.HandleAsync(sync, Deadline.Never, CancellationToken.None));
            Assert.False(node.Engine!.Membership.Current.AllMembersSupport(Feature.Receipts));
        }
    }

    private static WriteKey Write(ulong id, Condition expected) =>
        WriteKey.Linearizable(
            Scenario.SomeKey, null, Encoding.UTF8.GetBytes($"{id}"), expected) with
        { IdempotencyIdentity = new(100 + id, 1, id) };
}
