using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Disks;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Scenarios;
using Xunit;

namespace DaprDynamo.SimulationTests.Scenarios;

/// <summary>
/// Tests a member that is cut off from the network and acknowledges writes that no other node has, while a ring change moves the written
/// keys to other owners.
/// </summary>
public class MissedRingChangeTests
{
    private static readonly StorageNodeOptions Engine = new() { HeartbeatIntervalMs = 200, HeartbeatTimeoutMs = 300, DownAfterMs = 2_000 };

    [Fact]
    public void Record_is_not_dropped_before_its_new_owners_hold_it()
    {
        using var scenario = Scenario.Start(Engine, nodes: 4);
        var away = scenario.Cluster.Nodes[0];
        var (heal, moved) = WriteOnIsolatedMemberThenMoveKeys(scenario, away);

        // Write more keys to the new owners than one anti-entropy response can list, so that the list of differences is truncated.
        var partition = scenario.Cluster.Settings.Space.PartitionOf(moved[0]);
        var at = scenario.NodeOf(scenario.Cluster.View.PreferenceListOf(moved[0]).ReplicaIds[0]);
        foreach (var key in KeysOf(scenario, partition, "other").Take(520))
        {
            Assert.Equal(OperationStatus.Written, scenario.Execute(at, WriteKey.Put(key, 1, "1"u8.ToArray(), VersionVector.Empty)).Status);
        }

        heal();
        scenario.RunUntil(
            () => moved.All(key => StoredPages.RecordOf(away.Disk.DurableStore, key) is null), "the old owner drops the records");

        Assert.All(moved, key => Assert.Equal(OperationStatus.Found, scenario.Execute(at, new ReadKey(key, 3)).Status));
    }

    [Fact]
    public void Leaving_member_hands_off_records_that_it_no_longer_owns()
    {
        using var scenario = Scenario.Start(Engine, nodes: 4);
        var away = scenario.Cluster.Nodes[0];
        var (heal, moved) = WriteOnIsolatedMemberThenMoveKeys(scenario, away);

        scenario.Leave(away);
        heal();
        scenario.RunUntil(() => away.Engine!.Admin.HasLeftCluster, "it has left");
        scenario.Destroy(away);

        Assert.All(
            moved, key => Assert.Equal(OperationStatus.Found, scenario.Execute(scenario.Cluster.Nodes[1], new ReadKey(key, 3)).Status));
    }

    [Fact]
    public void Orphaned_records_are_handed_off_even_if_that_outlasts_the_message_lifetime()
    {
        // Without hints and anti-entropy, only the handoff can bring the records to their owners.
        var engine = Engine with { MessageLifetimeMs = 500, SloppyQuorum = false, ExchangeIntervalMs = int.MaxValue };
        using var scenario = Scenario.Start(engine, nodes: 4);
        var away = scenario.Cluster.Nodes[0];
        var (heal, moved) = WriteOnIsolatedMemberThenMoveKeys(scenario, away);

        // One round trip fits into the message lifetime, but one for each of the three owners does not.
        scenario.Cluster.Network.Conditions.AddLatency(away.NodeId, TimeSpan.FromMilliseconds(100));
        heal();

        scenario.RunUntil(
            () => moved.All(key => StoredPages.RecordOf(away.Disk.DurableStore, key) is null), "the old owner drops the records");
    }

    /// <summary>
    /// Isolates a member, writes keys that only it stores, and lets a new node join on the other side, so that some of those keys move to
    /// other owners.
    /// </summary>
    /// <returns>An action that heals the network, and the keys that only the member holds although it no longer owns them.</returns>
    private static (Action Heal, IReadOnlyList<Key> Moved) WriteOnIsolatedMemberThenMoveKeys(Scenario scenario, SimulatedNode away)
    {
        HashSet<string> one = [away.NodeId];
        var others = scenario.Cluster.Nodes.Select(node => node.NodeId).Except(one).Append("node-5").ToHashSet();
        var conditions = scenario.Cluster.Network.Conditions;
        List<Action> heal = [conditions.Cut(one, others), conditions.Cut(others, one)];
        scenario.Run(TimeSpan.FromSeconds(4));

        var written = Enumerable.Range(0, scenario.Cluster.Settings.Space.Count)
            .Select(partition => KeysOf(scenario, partition, "kept").First())
            .Where(key => scenario.Cluster.View.PreferenceListOf(key).ReplicaIds.Contains(away.NodeId)).ToList();
        Assert.All(
            written,
            key =>
                Assert.Equal(
                    OperationStatus.Written, scenario.Execute(away, WriteKey.Put(key, 1, "1"u8.ToArray(), VersionVector.Empty)).Status));

        var newcomer = scenario.Join();
        scenario.RunUntil(
            () =>
                ViewOf(scenario) is { Ring.IsChanging: false } view
                    && view.Members.GetValueOrDefault(newcomer.NodeId) is { State: MemberState.Ready },
            "the newcomer has joined");
        var moved = written.Where(key => !ViewOf(scenario).PreferenceListOf(key).ReplicaIds.Contains(away.NodeId)).ToList();
        Assert.NotEmpty(moved);
        return (() => heal.ForEach(end => end()), moved);
    }

    private static ClusterView ViewOf(Scenario scenario) => scenario.Cluster.Nodes[1].Engine!.Membership.Current;

    private static IEnumerable<Key> KeysOf(Scenario scenario, int partition, string prefix) =>
        Enumerable.Range(1, int.MaxValue).Select(number => Key.FromText($"{prefix}-{number}"))
            .Where(key => scenario.Cluster.Settings.Space.PartitionOf(key) == partition);
}
