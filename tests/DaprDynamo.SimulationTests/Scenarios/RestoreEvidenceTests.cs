using DaprDynamo.Cluster.Messages;
using DaprDynamo.Simulation.Disks;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Scenarios;
using DaprDynamo.Storage;
using DaprDynamo.TestKit.Storage;
using Xunit;
using static DaprDynamo.SimulationTests.Paxos.StoredRegisters;

namespace DaprDynamo.SimulationTests.Scenarios;

/// <summary>A restored node erases a value only if a replica proves that it was deleted, and reaping leaves that proof behind.</summary>
public sealed class RestoreEvidenceTests : RestoreScenarioTests
{
    [Fact]
    public void Write_that_never_left_the_restored_node_survives_although_both_peers_are_newer()
    {
        var unblock = WriteOnlyToFirstNode();
        Put(Nodes[0], Deleted, quorum: 3);
        var copies = Snapshot(count: 1);
        DeleteAndReap();
        StopAllAndRestore(copies, isDeclared: true);
        unblock();

        StartSlowly("120");

        Assert.Equal(["1"], ReadLinearizable(Sim, Nodes[1], Kept));
    }

    [Fact]
    public void Copy_of_a_lost_disk_brings_back_a_write_that_never_left_that_disk()
    {
        var unblock = WriteOnlyToFirstNode();
        var copies = Snapshot(count: 1);
        Nodes[0].LoseDisk();
        unblock();
        StartSlowly("0");
        Put(Nodes[0], Deleted, quorum: 3);
        DeleteAndReap();
        StopAllAndRestore(copies, isDeclared: true);

        StartSlowly("120");

        Assert.Equal(["1"], ReadLinearizable(Sim, Nodes[1], Kept));
    }

    [Fact]
    public void Reaped_value_does_not_return_with_a_copy_that_is_restored_twice()
    {
        Put(Nodes[0], Deleted, quorum: 3);
        List<MemoryRecordStore> copies = [.. Snapshot(count: 1), .. Snapshot(count: 1)];
        DeleteAndReap();

        foreach (var copy in copies)
        {
            StopAllAndRestore([copy], isDeclared: true);
            StartSlowly("120");
            AssertStaysDeleted();
        }
    }

    [Theory]
    [InlineData("021")]
    [InlineData("201")]
    public void Reaped_value_does_not_return_with_a_copy_from_a_restart_during_an_outage(string order)
    {
        Nodes[2].Crash();
        Nodes[0].Crash();
        StartSlowly("0");
        Put(Nodes[0], Deleted, quorum: 2);
        var copies = Snapshot(count: 1);
        StartSlowly("2");
        DeleteAndReap();
        Sim.Run(LongerThanAnyTimeout);
        StopAllAndRestore(copies, isDeclared: true);

        StartSlowly(order);

        AssertStaysDeleted();
    }

    [Fact]
    public void Deleted_value_does_not_return_if_the_peers_disks_were_full_until_their_restart()
    {
        Put(Nodes[0], Deleted, quorum: 3);
        var copies = Snapshot(count: 1);
        Assert.Equal(OperationStatus.Deleted, Sim.Delete(Nodes[0]).Status);
        Sim.RunUntil(() => Nodes.TrueForAll(node => Scenario.StoredAt(node).IsTombstone), "all replicas have the tombstone");
        Nodes[1..].ForEach(node => node.Disk.IsFull = true);
        Sim.Run(LongerThanAnyTimeout);
        StopAllAndRestore(copies, isDeclared: true);
        Nodes.ForEach(node => node.Disk.IsFull = false);

        StartSlowly("120");

        AssertStaysDeleted();
    }

    [Fact]
    public void Reaped_value_does_not_return_if_the_peers_also_start_with_the_flag()
    {
        Put(Nodes[0], Deleted, quorum: 3);
        var copies = Snapshot(count: 1);
        DeleteAndReap();
        StopAllAndRestore([.. copies, .. Nodes[1..].Select(node => node.Disk.TakeSnapshot())], isDeclared: true);

        StartSlowly("120");

        AssertStaysDeleted();
        Assert.All(Nodes, node => Assert.Null(node.Engine!.NotReadyReason));
    }

    [Fact]
    public void Directory_from_an_abandoned_restore_of_the_same_snapshots_keeps_its_writes()
    {
        var first = Snapshot(count: 3);
        var second = Nodes.ConvertAll(node => node.Disk.TakeSnapshot());
        StopAllAndRestore(first, isDeclared: true);
        StartSlowly("012");
        Put(Nodes[0], Kept, quorum: 3);
        var setAside = Snapshot(count: 1);
        StopAllAndRestore(second, isDeclared: true);
        StartSlowly("012");

        // Advance the watermark beyond that of the directory.
        for (var round = 0; round < 8; round++)
        {
            Put(Nodes[0], Deleted, quorum: 3);
            DeleteAndReap();
        }

        StopAllAndRestore(setAside, isDeclared: true);
        StartSlowly("120");

        Assert.Equal(["1"], ReadLinearizable(Sim, Nodes[1], Kept));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Copy_brings_back_a_record_that_was_lost_to_corruption(bool wasReplicated)
    {
        var unblock = WriteOnlyToFirstNode();
        var copies = Snapshot(count: 1);
        if (wasReplicated)
        {
            unblock();
            Put(Nodes[0], Deleted, quorum: 3);
            DeleteAndReap();
        }

        LoseKept(wasReplicated ? Nodes : Nodes[..1]);
        if (!wasReplicated)
        {
            unblock();
        }

        Put(Nodes[0], Deleted, quorum: 3);
        DeleteAndReap();
        StopAllAndRestore(copies, isDeclared: true);
        StartSlowly("120");

        Assert.Equal(["1"], ReadLinearizable(Sim, Nodes[0], Kept));
    }

    [Fact]
    public void Unrelated_lost_record_neither_delays_reaping_nor_lets_a_deleted_value_return()
    {
        Put(Nodes[0], Deleted, quorum: 3);
        var copies = Snapshot(count: 1);
        StoredPages.ResultOf(Nodes[1].Disk.DurableStore.ChangeAsync(Kept, _ => StoreSamples.Record("v"), CancellationToken.None));
        LoseKept([Nodes[1]]);
        var deletedAt = Sim.Now;
        DeleteAndReap();
        Assert.InRange(Sim.Now - deletedAt, TimeSpan.Zero, LongerThanAnyTimeout);
        StopAllAndRestore(copies, isDeclared: true);

        StartSlowly("012");

        AssertStaysDeleted();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Purged_node_takes_no_deleted_value_from_a_node_that_has_yet_to_purge(bool isDeclared)
    {
        RestoreFromBeforeDelete(count: 2, isDeclared);
        StartSlowly("20");
        Nodes[2].Crash();
        Nodes[0].Crash();

        StartSlowly("012");

        AssertStaysDeleted();
        Assert.All(Nodes, node => Assert.Null(node.Engine!.NotReadyReason));
    }

    [Theory]
    [InlineData("210", true)]
    [InlineData("201", true)]
    [InlineData("012", true)]
    [InlineData("102", false)]
    [InlineData("012", false)]
    public void Nodes_with_copies_of_different_ages_become_ready_without_deleted_values(string order, bool isDeclared)
    {
        Put(Nodes[0], Deleted, quorum: 3);
        var older = Snapshot(count: 1)[0];
        Put(Nodes[0], Kept, quorum: 3);
        Sim.Execute(Nodes[0], WriteKey.Delete(Kept, 3, null));
        Sim.RunUntil(() => StoredPages.RecordOf(Nodes[1].Disk.DurableStore, Kept) is null, "the peers have received the older copy");
        var newer = Snapshot(count: 2)[1];
        DeleteAndReap();
        StopAllAndRestore([older, newer], isDeclared);

        StartSlowly(order);

        AssertStaysDeleted();
        Assert.All(Nodes, node => Assert.Null(node.Engine!.NotReadyReason));
    }

    [Fact]
    public void Late_purge_does_not_block_the_refill_of_the_replica_that_it_needs()
    {
        Put(Nodes[0], Kept, quorum: 3);
        var older = Snapshot(count: 1)[0];

        // Only the second node gets the proof, and it starts last.
        var unblock = Sim.Cluster.Network.Conditions.Block((from, _, request) => from == Nodes[2].NodeId && request is CompareRoots);
        Put(Nodes[0], Deleted, quorum: 3);
        DeleteAndReap();
        StopAllAndRestore([older, Snapshot(count: 2)[1]], isDeclared: true);
        unblock();

        StartSlowly("201");

        Assert.All(Nodes, node => Assert.Null(node.Engine!.NotReadyReason));
    }

    private void LoseKept(List<SimulatedNode> holders)
    {
        holders.ForEach(node => node.Disk.Corrupt(null, Kept));
        Sim.Execute(Nodes[0], new ReadKey(Kept, 3));
        Sim.RunUntil(() => holders.TrueForAll(node => !node.Disk.IsCorrupt(null, Kept)), "the record is lost");
    }

    /// <returns>An action that lets the write reach the other replicas.</returns>
    private Action WriteOnlyToFirstNode()
    {
        var unblock = Sim.Cluster.Network.Conditions.Block((_, _, request) =>
            request is CompareRoots || (request is MergeReplica merge && merge.Key == Kept));
        Put(Nodes[0], Kept, quorum: 1);
        Assert.All(Nodes[1..], node => Assert.Null(StoredPages.RecordOf(node.Disk.DurableStore, Kept)));
        return unblock;
    }
}
