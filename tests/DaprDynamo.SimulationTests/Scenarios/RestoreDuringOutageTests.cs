using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Ring;
using DaprDynamo.Simulation.Disks;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Scenarios;
using DaprDynamo.Storage;
using Xunit;

namespace DaprDynamo.SimulationTests.Scenarios;

/// <summary>Restores the data directory of the first node while other members are down, lost or new.</summary>
public sealed class RestoreDuringOutageTests : IDisposable
{
    private static readonly IReadOnlyList<Key> Keys = ManyKeys.Of(100);

    private static readonly StorageNodeOptions Engine =
        new() { ExchangeIntervalMs = 10_000, MembershipSyncTimeoutMs = 1_000, TombstoneGraceMs = 2_000, DownAfterMs = 10_000 };

    private Scenario _scenario = null!;
    private List<SimulatedNode> _nodes = [];

    private SimulatedNode Restored => _nodes[0];

    public void Dispose() => _scenario.Dispose();

    [Theory]
    [InlineData(5, true)]
    [InlineData(5, false)]
    [InlineData(7, false)]
    [Trait("Tier", "CI")]
    public void Last_copies_survive_the_forced_removal_of_the_other_replicas(int size, bool startsFirst)
    {
        var copy = StartAndCopy(size);
        var lost = CrashOtherReplicas();
        Restored.RestoreDisk(copy, isDeclared: true);
        RunSeconds(20);
        Start(startsFirst ? [Restored] : []);
        lost.ForEach(RemoveByForce);
        Start(Restored);

        AssertAllKeysAreServed();
    }

    [Fact]
    [Trait("Tier", "CI")]
    public void Last_copies_survive_the_replacement_of_the_other_replicas()
    {
        var copy = StartAndCopy(size: 5);
        var lost = CrashOtherReplicas();
        Restored.RestoreDisk(copy, isDeclared: true);
        Start(Restored);
        _nodes.AddRange(lost.Select(node => _scenario.Join(node.NodeId)));

        AssertAllKeysAreServed();
    }

    [Theory]
    [InlineData(3, 2)]
    [InlineData(5, 1)]
    [InlineData(5, 2)]
    [Trait("Tier", "CI")]
    public void Copies_of_different_ages_recover_after_the_other_members_are_removed(int size, int lostCount)
    {
        List<MemoryRecordStore> copies = [StartAndCopy(size), .. _nodes.Skip(1).Select(Copy)];
        _nodes.ForEach(node => node.Crash());
        foreach (var (node, copy) in _nodes[..^lostCount].Zip(copies))
        {
            node.RestoreDisk(copy, isDeclared: true);
            Start(node);
        }

        _nodes[^lostCount..].ForEach(RemoveByForce);

        AssertAllKeysAreServed();
    }

    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    public void Waiting_node_names_only_the_member_that_is_down(int size)
    {
        var copy = StartAndCopy(size);
        var replicaIds = _scenario.Cluster.View.ReadPlacement.PreferenceListOf(0).ReplicaIds;
        var down = _nodes.Skip(1).FirstOrDefault(node => !replicaIds.Contains(node.NodeId)) ?? _nodes[^1];
        _nodes.ForEach(node => node.Crash());
        Start([.. _nodes.Skip(1).Except([down])]);
        Restored.RestoreDisk(copy, isDeclared: true);
        Start(Restored);

        var reason = Restored.Engine!.NotReadyReason!;
        Assert.Equal([down], _nodes.Skip(1).Where(node => reason.Contains(node.NodeId, StringComparison.Ordinal)));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public void Deleted_value_stays_deleted_if_only_a_refilled_replica_is_up()
    {
        var copy = StartAndCopy(size: 3);
        DeleteAndReap(Keys[0]);
        Restored.Crash();
        _nodes[1].LoseDisk();
        Start(_nodes[1]);
        RunSeconds(40);
        _nodes[2].Crash();
        Restored.RestoreDisk(copy, isDeclared: true);
        Start(Restored);
        RunSeconds(60);
        Start(_nodes[2]);

        AssertAllKeysAreServed(except: [Keys[0]]);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public void Deleted_values_stay_deleted_although_all_other_replicas_are_newer_than_the_copy()
    {
        var copy = StartAndCopy(size: 3);
        foreach (var leaver in _nodes[1..])
        {
            _nodes.Add(_scenario.Join());
            _scenario.RunUntil(() => _nodes[^1].Engine is { NotReadyReason: null }, "the new node is ready");
            RunSeconds(10);
            _scenario.Leave(leaver);
            _scenario.RunUntil(() => leaver.Engine!.Admin.HasLeftCluster, "the old node has left");
            _scenario.Destroy(leaver);
            _nodes.Remove(leaver);
        }

        DeleteAndReap([.. Keys.Take(10)]);
        Restored.RestoreDisk(copy, isDeclared: true);
        Start(Restored);

        AssertAllKeysAreServed(except: [.. Keys.Take(10)]);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Trait("Tier", "CI")]
    public void Nodes_that_exchange_no_records_after_a_restore_are_not_ready(bool isDeclared)
    {
        var copy = StartAndCopy(size: 3);
        _nodes[1].Crash();
        Restored.RestoreDisk(copy, isDeclared);
        Start(Restored);
        RunSeconds(40);
        _nodes[2].Crash();
        Start(_nodes[1]);
        RunSeconds(60);

        Assert.All(_nodes[..2], node => Assert.Contains(_nodes[2].NodeId, node.Engine!.NotReadyReason, StringComparison.Ordinal));
        Start(_nodes[2]);
        AssertAllKeysAreServed();
    }

    private MemoryRecordStore StartAndCopy(int size)
    {
        _scenario = Scenario.Start(Engine, nodes: size);
        _nodes = [.. _scenario.Cluster.Nodes];
        ManyKeys.WriteAll(_scenario, Keys, quorum: 3);
        return Copy(Restored);
    }

    /// <summary>Copies a node's disk, and then reaps some keys, which waits until every member has received the copy.</summary>
    private MemoryRecordStore Copy(SimulatedNode node)
    {
        RunSeconds(2);
        var copy = node.Disk.TakeSnapshot();
        Key[] keys = [.. Enumerable.Range(0, 12).Select(i => Key.FromText($"p{i}"))];
        ManyKeys.WriteAll(_scenario, keys, quorum: 3);
        DeleteAndReap(keys);
        return copy;
    }

    private void DeleteAndReap(params Key[] keys)
    {
        Assert.All(keys, key => Assert.Equal(OperationStatus.Deleted, _scenario.Execute(Restored, WriteKey.Delete(key, 3, null)).Status));
        _scenario.RunUntil(() => !keys.Any(IsStored), "the keys are reaped");
    }

    private void RunSeconds(int seconds) => _scenario.Run(TimeSpan.FromSeconds(seconds));

    private void Start(params SimulatedNode[] nodes)
    {
        foreach (var node in nodes)
        {
            node.Start();
            RunSeconds(20);
        }
    }

    private List<SimulatedNode> CrashOtherReplicas()
    {
        var replicaIds = Keys.Select(key => _scenario.Cluster.View.PreferenceListOf(key).ReplicaIds)
            .First(ids => ids.Contains(Restored.NodeId));
        List<SimulatedNode> others = [.. replicaIds.Remove(Restored.NodeId).Select(_scenario.NodeOf)];
        others.ForEach(node => node.Crash());
        return others;
    }

    private void RemoveByForce(SimulatedNode member)
    {
        _scenario.ExpectError("is lost unless this node already holds it");
        var survivor = _nodes.Last(node => node.IsUp);
        for (var attempt = 0; attempt < 12 && IsMember(); attempt++)
        {
            _scenario.Remove(survivor, member.NodeId, isForced: true);
            RunSeconds(10);
        }

        Assert.False(IsMember(), survivor.Engine!.Admin.RingChangeWaitReason);

        bool IsMember() => survivor.Engine!.Membership.Current.Members.GetValueOrDefault(member.NodeId) is { IsInCluster: true };
    }

    private bool IsStored(Key key) => _nodes.Exists(node => node.IsUp && StoredPages.RecordOf(node.Disk.DurableStore, key) is not null);

    private void AssertAllKeysAreServed(params Key[] except)
    {
        RunSeconds(120);
        var reasons = string.Concat(_nodes.Where(node => node.IsUp).Select(node => node.Engine!.NotReadyReason));
        Assert.True(reasons.Length == 0, reasons);
        var found = Keys.Where(key => _scenario.Execute(Restored, new ReadKey(key, 3)).Status == OperationStatus.Found);
        Assert.Equal(Keys.Except(except), found);
    }
}
