using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Disks;
using DaprDynamo.Simulation.Network;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Scenarios;
using DaprDynamo.SimulationTests.Watches;
using Xunit;

namespace DaprDynamo.SimulationTests.Scenarios;

/// <summary>What happens to the bytes of expired values while a member keeps their keys from being reaped.</summary>
public class ExpiredValueTests
{
    private const int TtlSeconds = 10;
    private const double SecondsUntilDropped = TtlSeconds + 28;

    private static readonly StorageNodeOptions Engine = new() { TombstoneGraceMs = 20_000, MessageLifetimeMs = 40_000 };
    private static readonly IReadOnlyList<Key> Keys = ManyKeys.Of(100);

    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    public void Records_and_hints_lose_their_bytes_while_a_member_is_down(int nodeCount)
    {
        using var scenario = Scenario.Start(Engine, nodeCount);
        var (down, running) = (scenario.Cluster.Nodes[0], scenario.Cluster.Nodes.Skip(1).ToList());
        down.Crash();
        scenario.WriteAll(running[0], Keys, ttlSeconds: TtlSeconds);
        scenario.RunSeconds(1);
        Assert.Equal(nodeCount == 3 ? 200 : 300, running.SelectMany(StoredOn).Sum(static record => record.ValuesSizeBytes));

        scenario.RunSeconds(SecondsUntilDropped);

        Assert.Equal(0, running.SelectMany(StoredOn).Sum(static record => record.ValuesSizeBytes));
        Assert.Equal(Keys.Count, running.Sum(node => node.Engine!.Admin.CountTombstonesHeldUpBy(down.NodeId)));
        Assert.Equal(0, running.Sum(node => node.Engine!.Admin.CountTombstonesHeldUpBy(running[0].NodeId)));

        down.Start();
        scenario.RunUntil(() => !scenario.Cluster.Nodes.SelectMany(StoredOn).Any(), "all keys are reaped");
    }

    [Fact]
    public void Member_that_returns_during_a_join_is_no_longer_named_as_holding_up_keys()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var (down, running) = (scenario.Cluster.Nodes[0], scenario.Cluster.Nodes.Skip(1).ToList());
        down.Crash();
        scenario.WriteAll(running[0], Keys, ttlSeconds: TtlSeconds);
        scenario.RunSeconds(SecondsUntilDropped);
        scenario.Cluster.Network.Conditions.Block((_, _, request) => request is PullRecords);
        scenario.Join();
        scenario.RunUntil(() => running.TrueForAll(node => node.Engine!.Membership.Current.Ring.IsChanging), "the join has begun");
        scenario.RunSeconds(5);
        Assert.Equal(Keys.Count, CountHeldUp());

        down.Start();
        scenario.RunSeconds(60);

        Assert.True(running[0].Engine!.Membership.Current.Ring.IsChanging);
        Assert.Equal(0, CountHeldUp());

        int CountHeldUp() => running.Sum(node => node.Engine!.Admin.CountTombstonesHeldUpBy(down.NodeId));
    }

    [Fact]
    public void Join_that_interrupts_a_sweep_keeps_the_count_of_held_up_keys()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var (down, running) = (scenario.Cluster.Nodes[0], scenario.Cluster.Nodes.Skip(1).ToList());
        down.Crash();
        scenario.WriteAll(running[0], Keys, ttlSeconds: TtlSeconds);
        scenario.RunSeconds(SecondsUntilDropped);
        var sweeps = new TaskCompletionSource();
        running.ForEach(node => node.Disk.DueKeysGate = sweeps.Task);
        scenario.RunSeconds(10);
        scenario.Cluster.Network.Conditions.Block((_, _, request) => request is PullRecords);
        scenario.Join();
        scenario.RunUntil(() => running.TrueForAll(node => node.Engine!.Membership.Current.Ring.IsChanging), "the join has begun");

        sweeps.SetResult();
        scenario.RunSeconds(5);

        Assert.Equal(Keys.Count, running.Sum(node => node.Engine!.Admin.CountTombstonesHeldUpBy(down.NodeId)));
    }

    [Fact]
    public void Corrupt_hint_does_not_keep_the_bytes_of_the_others()
    {
        using var scenario = Scenario.Start(Engine, nodes: 4);
        var (down, fallback) = (scenario.Cluster.Nodes[0], scenario.Cluster.Nodes[1]);
        down.Crash();
        scenario.WriteAll(fallback, Keys, ttlSeconds: TtlSeconds);
        scenario.RunSeconds(1);
        fallback.Disk.Corrupt(down.NodeId, StoredPages.HintsFor(fallback.Disk.DurableStore, down.NodeId)[1].Key);

        scenario.RunSeconds(SecondsUntilDropped);

        Assert.Equal(0, StoredOn(fallback).Sum(static record => record.ValuesSizeBytes));
    }

    /// <summary>The node's disk still has the bytes, because it was down when they became due.</summary>
    [Fact]
    public void Returning_node_repairs_the_others_without_the_bytes()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var holder = scenario.PreferenceList[0];
        var others = scenario.Cluster.Nodes.Where(node => node != holder).ToList();
        var heal = BlockReplication(scenario);
        var put = WriteKey.Put(Scenario.SomeKey, 1, "1"u8.ToArray(), VersionVector.Empty);
        scenario.Execute(holder, put with { ExpiresAtMs = holder.Engine!.ClusterTimeMs!.Value + 1_000 });
        holder.Crash();
        scenario.RunSeconds(SecondsUntilDropped);
        var received = new List<DottedVersionVectorSet>();
        others.ForEach(node => node.Disk.RecordStored += (_, record) => received.Add(record));
        holder.Disk.IsFull = true;
        holder.Disk.HasReserve = false;
        heal();

        holder.Start();
        scenario.RunUntil(() => received.Count == others.Count, "the others have the record");

        Assert.All(received, record => Assert.True(Assert.Single(record.Siblings).IsValueDropped));
        Assert.Equal(1, Scenario.StoredAt(holder).ValuesSizeBytes);
    }

    [Fact]
    public void Renewal_that_only_the_absent_member_has_brings_the_value_back()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var (renewer, other) = (scenario.PreferenceList[0], scenario.PreferenceList[1]);
        scenario.Write(renewer, Scenario.SomeKey, "renewed", TtlSeconds);
        scenario.RunSeconds(1);
        var heal = BlockReplication(scenario);
        var unblock = scenario.Cluster.Network.Conditions.Block(static (_, _, request) => request is IAcceptorRequest);
        var renewal = new ReadKey(Scenario.SomeKey, 1) { ExtendExpiryToMs = renewer.Engine!.ClusterTimeMs!.Value + 3_600_000 };
        Assert.Equal(OperationStatus.Found, scenario.Execute(renewer, renewal).Status);
        renewer.Crash();
        heal();
        unblock();
        scenario.RunSeconds(SecondsUntilDropped);
        Assert.True(Assert.Single(Scenario.StoredAt(other).Siblings).IsValueDropped);

        renewer.Start();
        scenario.RunUntil(() => scenario.IsConverged(Scenario.SomeKey), "the replicas agree");

        Assert.All(scenario.Cluster.Nodes, node => Assert.Equal(["renewed"], Scenario.ValuesOf(Scenario.StoredAt(node))));
    }

    [Fact]
    public void Dropping_a_sibling_causes_no_event_and_keeps_the_other_value()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var at = scenario.PreferenceList[0];
        scenario.PreferenceList[2].Crash();
        scenario.Write(at, Scenario.SomeKey, "expires", TtlSeconds);
        var concurrent = WriteKey.Put(Scenario.SomeKey, null, "stays"u8.ToArray(), VersionVector.Empty);
        scenario.Execute(at, concurrent with { ExpiresAtMs = at.Engine!.ClusterTimeMs!.Value + 3_600_000 });
        scenario.RunSeconds(TtlSeconds + 5);
        var reader = scenario.Watch(at);

        scenario.RunSeconds(SecondsUntilDropped);

        Assert.Equal([true, false], Scenario.StoredAt(at).Siblings.Select(static sibling => sibling.IsValueDropped));
        Assert.Equal(["stays"], Scenario.ValuesOf(scenario.Get(at).Versions));
        Assert.Empty(reader.EventsFor(Scenario.SomeKey));
    }

    private static Action BlockReplication(Scenario scenario) =>
        scenario.Cluster.Network.Conditions.Block(static (_, _, request) => request.Unbundle().Any(part => part is MergeReplica));

    private static IEnumerable<DottedVersionVectorSet> StoredOn(SimulatedNode node)
    {
        var store = node.Disk.DurableStore;
        var hints = StoredPages.OwnersOf(store).SelectMany(ownerId => StoredPages.HintsFor(store, ownerId)).Select(hint => hint.Record);
        return Keys.Select(key => StoredPages.RecordOf(store, key)).Concat(hints).Select(record => record?.Versions)
            .OfType<DottedVersionVectorSet>();
    }
}
