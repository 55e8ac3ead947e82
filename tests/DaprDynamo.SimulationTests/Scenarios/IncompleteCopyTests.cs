using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Rebalancing;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Scenarios;
using Xunit;
using static DaprDynamo.SimulationTests.Paxos.StoredRegisters;

namespace DaprDynamo.SimulationTests.Scenarios;

/// <summary>A new owner that copies a partition while most old owners are down must know that its copy is incomplete.</summary>
public class IncompleteCopyTests
{
    private static readonly StorageNodeOptions Engine = new()
    {
        HeartbeatIntervalMs = 200,
        HeartbeatTimeoutMs = 300,
        DownAfterMs = 2_000,
        ExchangeIntervalMs = 3_600_000,
        SloppyQuorum = false,
    };

    [Fact]
    public void Partition_copy_stays_incomplete_until_two_of_three_owners_have_sent_their_data()
    {
        using var scenario = Scenario.Start(Engine);
        var left = scenario.PreferenceList[0];
        var away = scenario.PreferenceList[1];
        var dead = scenario.PreferenceList[2];
        LastCopyTests.WriteWhileReplicaIsIsolated(scenario, left, at: away);
        var newOwner = RemoveOwnerWhileAnotherIsDown(scenario, away, dead, at: left);
        Assert.Equal((true, false), (HasCompleteCopy(left), HasCompleteCopy(newOwner)));
        scenario.Run(TimeSpan.FromSeconds(1));
        Assert.Equal(away.NodeId, Assert.Single(left.Engine!.Admin.GetStatus(newOwner.NodeId)!.PreviousOwnersToCopyFrom));

        newOwner.Crash();
        newOwner.Start();
        scenario.RunUntil(() => newOwner.Engine is { NotServingReason: null }, "the new owner serves again");
        scenario.Run(TimeSpan.FromSeconds(10));
        Assert.False(HasCompleteCopy(newOwner));

        away.Start();
        scenario.RunUntil(() => HasCompleteCopy(newOwner) && HasCompleteCopy(away), "the copies are complete");
        Assert.Equal(["kept"], Scenario.ValuesOf(Scenario.StoredAt(newOwner)));
    }

    [Fact]
    public void Partition_copy_becomes_complete_when_its_unreachable_source_node_is_removed()
    {
        using var scenario = Scenario.Start(Engine);
        var left = scenario.PreferenceList[0];
        var away = scenario.PreferenceList[1];
        var dead = scenario.PreferenceList[2];
        var newOwner = RemoveOwnerWhileAnotherIsDown(scenario, away, dead, at: left);
        Assert.False(HasCompleteCopy(newOwner));

        scenario.Destroy(away);
        Remove(scenario, away, at: left);
        scenario.RunUntil(() => scenario.Cluster.Nodes.All(HasCompleteCopy), "the copies are complete");
    }

    [Fact]
    public void Partition_copy_on_a_new_disk_stays_incomplete_while_another_owner_is_down()
    {
        using var scenario = Scenario.Start(Engine);
        var lost = scenario.PreferenceList[0];
        var away = scenario.PreferenceList[1];
        away.Crash();
        lost.LoseDisk();
        scenario.Run(TimeSpan.FromSeconds(5));
        lost.Start();
        scenario.RunUntil(
            () => lost.Engine is { NotServingReason: null } engine && engine.Admin.GetStatus(lost.NodeId)!.IncompletePartitionCount > 0,
            "the node has copied from the live owner");
        Assert.False(HasCompleteCopy(lost));

        away.Start();
        scenario.RunUntil(() => HasCompleteCopy(lost), "its copy is complete");
    }

    /// <summary>The delete falls back to a quorum write, for which the proposers' futile rounds must leave time.</summary>
    [Fact]
    public void Delete_succeeds_without_a_majority_of_voters_although_one_of_them_is_slow()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var (complete, slow) = WriteBesideIncompleteCopy(scenario);
        slow.LoseDisk();
        slow.Start();
        slow.Disk.ExtraLatency = TimeSpan.FromMilliseconds(400);
        scenario.Run(TimeSpan.FromSeconds(30));
        Assert.Equal([complete], scenario.Cluster.Nodes.Where(HasCompleteCopy));

        Assert.Equal(OperationStatus.Deleted, scenario.Delete(complete).Status);
    }

    [Fact]
    public void Delete_without_a_majority_of_voters_is_not_forwarded_to_a_stalled_replica()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var (complete, stalled) = WriteBesideIncompleteCopy(scenario);
        stalled.Start();
        scenario.Run(TimeSpan.FromSeconds(5));
        stalled.Disk.IsStalled = true;
        scenario.Run(TimeSpan.FromSeconds(30));

        // The replica withholds its vote at once, as if its view were stale, so it is neither suspect nor overdue.
        scenario.Cluster.Network.Conditions.Block((_, to, request) => to == stalled.NodeId && request is PrepareRequest);
        var isForwarded = false;
        scenario.Cluster.Network.OnRequestSending += (_, to, request) =>
            isForwarded |= to == stalled.NodeId && request is CoordinateOperation;

        Assert.Equal((OperationStatus.Deleted, false), (scenario.Delete(complete).Status, isForwarded));
    }

    /// <summary>It may have lost a later promise. A reader would count the vote once the copy is complete.</summary>
    [Fact]
    public void Replica_with_an_incomplete_copy_remembers_no_vote_for_readers()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var (complete, incomplete) = (scenario.PreferenceList[1], scenario.PreferenceList[2]);
        scenario.Cluster.Network.Conditions.Block((_, _, request) => request is PullRecords);
        incomplete.LoseDisk();
        incomplete.Start();
        scenario.Run(TimeSpan.FromSeconds(5));
        var proposal = ProposalOf(new Ballot(1, 1), "value");

        Assert.Equal((new PeerVote(proposal.Id, 2), default(PeerVote)), (AcceptAndReadVote(complete), AcceptAndReadVote(incomplete)));

        PeerVote AcceptAndReadVote(SimulatedNode node)
        {
            SendPrepare(scenario, node, proposal.Id.Ballot);
            var clock = Assert.IsType<Pong>(scenario.Send(node, Ping.Instance)).Clock;
            scenario.Send(node, new AcceptRequest(Scenario.SomeKey, proposal, Basis: null, clock) { PeerCount = 2 });
            var read = Assert.IsType<AcceptorResponse>(SendPrepare(scenario, node, Ballot.None));
            Assert.Equal(proposal.Id, read.Register.Accepted?.Id);
            return read.LastPeerVote;
        }
    }

    [Fact]
    public void Node_with_an_incomplete_copy_does_not_confirm_that_a_backup_is_complete()
    {
        using var scenario = Scenario.Start(Engine);
        var left = scenario.PreferenceList[0];
        var away = scenario.PreferenceList[1];
        var newOwner = RemoveOwnerWhileAnotherIsDown(scenario, away, dead: scenario.PreferenceList[2], at: left);

        Assert.Contains(newOwner.NodeId, FindUnconfirmedNodeIds());

        away.Start();
        scenario.RunUntil(() => scenario.Cluster.Nodes.Where(node => node.IsUp).All(HasCompleteCopies), "all copies are complete");
        scenario.Run(TimeSpan.FromSeconds(1));
        Assert.Empty(FindUnconfirmedNodeIds());

        List<string> FindUnconfirmedNodeIds() => [.. scenario.Invoke(left, CountHintsAsync).UnresponsiveNodeIds];

        static Task<PendingHintCount> CountHintsAsync(SimulatedNode node) =>
            node.Engine!.Keys.CountHintsAsync(Deadline.Never, CancellationToken.None);

        static bool HasCompleteCopies(SimulatedNode node) =>
            node.Engine is { NotServingReason: null } engine && engine.Admin.GetStatus(node.NodeId)!.IncompletePartitionCount == 0;
    }

    /// <summary>The next owner may still copy from the former one, and must not count that copy towards a majority.</summary>
    [Fact]
    public void Former_owner_still_reports_its_copy_as_incomplete()
    {
        using var scenario = Scenario.Start(Engine);
        var nodes = scenario.PreferenceList;
        RemoveOwnerWhileAnotherIsDown(scenario, away: nodes[1], dead: nodes[2], at: nodes[0]);
        var incomplete = (
            from node in nodes
            from partition in Enumerable.Range(0, scenario.Cluster.Settings.Space.Count)
            where node.IsUp && IsOwned((node, partition)) && !node.Engine!.Admin.HasCompleteCopy(partition)
            select (node, partition)).ToList();

        // Grow the ring until one of those partitions moves to another owner.
        for (var joins = 0; joins < 5 && incomplete.TrueForAll(IsOwned); joins++)
        {
            var joinerId = scenario.Join().NodeId;
            scenario.RunUntil(
                () => scenario.Cluster.View.Members.GetValueOrDefault(joinerId)
                    is { State: MemberState.Ready, RingChangePhase: ChangePhase.None },
                "a node has joined");
        }

        scenario.Run(TimeSpan.FromSeconds(3));
        var (owner, lost) = incomplete.First(copy => !IsOwned(copy));
        var pull = new PullRecords(lost, After: null) { Ring = scenario.Cluster.View.RingStep };
        var response = scenario.Invoke(owner, node => node.Engine!.HandleAsync(pull, Deadline.Never, CancellationToken.None));
        Assert.True(Assert.IsType<RecordsPulled>(response).MayLackRecords);

        bool IsOwned((SimulatedNode Node, int Partition) copy) => scenario.Cluster.View.IsReplica(copy.Node.NodeId, copy.Partition);
    }

    [Fact]
    public void Join_without_failures_leaves_no_partition_marked_as_incomplete()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        scenario.Join();
        scenario.RunUntil(() => scenario.Cluster.IsRingStable, "it has joined");
        Assert.All(scenario.Cluster.Nodes, node => Assert.All(
            Enumerable.Range(0, scenario.Cluster.Settings.Space.Count)
                .Where(partition => scenario.Cluster.View.IsReplica(node.NodeId, partition)),
            partition => Assert.True(node.Engine!.Admin.HasCompleteCopy(partition))));
    }

    /// <summary>
    /// Crashes one owner of the key (<paramref name="away"/>), then destroys and removes another (<paramref name="dead"/>).
    /// </summary>
    /// <returns>The member that becomes the key's new owner.</returns>
    private static SimulatedNode RemoveOwnerWhileAnotherIsDown(Scenario scenario, SimulatedNode away, SimulatedNode dead, SimulatedNode at)
    {
        var before = scenario.PreferenceList.Take(3).ToList();
        away.Crash();
        scenario.Destroy(dead);
        scenario.Run(TimeSpan.FromSeconds(5));
        Remove(scenario, dead, at);
        return scenario.PreferenceList.Take(3).Single(node => !before.Contains(node));
    }

    private static void Remove(Scenario scenario, SimulatedNode dead, SimulatedNode at)
    {
        scenario.RunUntil(() => at.Engine!.Admin.IsSuspect(dead.NodeId), "the failed member is suspected");
        Assert.IsType<RingChangeStarted>(scenario.Remove(at, dead.NodeId));
        scenario.RunUntil(
            () => scenario.Cluster.Nodes.Where(node => node.IsUp).Select(node => node.Engine!.Membership.Current)
                .All(view => !view.Ring.IsChanging && view.Members[dead.NodeId].State == MemberState.Left),
            "all running nodes know that the removal is done");
    }

    private static bool HasCompleteCopy(SimulatedNode node) => node.Engine is { NotServingReason: null } engine
        && engine.Admin.HasCompleteCopy(engine.Membership.Current.Settings.Space.PartitionOf(Scenario.SomeKey));

    /// <summary>Stops one of three replicas, gives another a copy that stays incomplete, and writes the key.</summary>
    private static (SimulatedNode Complete, SimulatedNode Stopped) WriteBesideIncompleteCopy(Scenario scenario)
    {
        var (incomplete, complete, stopped) = (scenario.PreferenceList[0], scenario.PreferenceList[1], scenario.PreferenceList[2]);
        stopped.Crash();
        incomplete.LoseDisk();
        incomplete.Start();
        scenario.Run(TimeSpan.FromSeconds(20));
        scenario.Cluster.Network.Conditions.Block((_, _, request) => request is PullRecords);
        Assert.True(scenario.Put(complete, "value", VersionVector.Empty).HasWritten);
        Assert.False(HasCompleteCopy(incomplete));
        return (complete, stopped);
    }
}
