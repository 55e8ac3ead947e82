using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Ring;
using Xunit;

namespace DaprDynamo.UnitTests.Membership;

public class RingChangeTests
{
    public static TheoryData<string> Changes => ["join", "leave", "replace", "remove", "rebalance"];

    [Theory]
    [MemberData(nameof(Changes))]
    public void Ring_change_ends_with_the_planned_ring(string change)
    {
        var records = UnbalancedRing();
        var before = records.Ring.OldRing.Digest;
        var started = Plan(records, change);
        records.Put(started);
        var copying = records.Ring;
        var planned = records.Ring.NewRing.Digest;
        records.Put(RingPlans.SwitchReadsToNewOwners(started));
        var switched = records.Ring;
        records.Put(RingPlans.FinishRingChange(records[started.NodeId]));
        var done = records.Ring;

        Assert.NotEqual(before, planned);
        Assert.Equal((before, before, planned), (copying.OldRing.Digest, copying.ReadRing.Digest, copying.NewRing.Digest));
        Assert.Equal((before, planned, planned), (switched.OldRing.Digest, switched.ReadRing.Digest, switched.NewRing.Digest));
        Assert.Equal((planned, false), (done.OldRing.Digest, done.IsChanging));
    }

    [Theory]
    [MemberData(nameof(Changes))]
    public void Aborted_change_leaves_the_ring_unchanged(string change)
    {
        var records = UnbalancedRing();
        var before = records.Ring.OldRing.Digest;
        var started = Plan(records, change);
        records.Put(started);
        records.Put(RingPlans.AbortRingChange(started));

        Assert.False(records.Ring.IsChanging);
        Assert.Equal(before, records.Ring.OldRing.Digest);
    }

    [Theory]
    [MemberData(nameof(Changes))]
    public void Member_record_of_each_ring_change_phase_supersedes_that_of_the_previous_one(string change)
    {
        var records = UnbalancedRing();
        var started = Plan(records, change);
        var earlier = records.All.FirstOrDefault(record => record.NodeId == started.NodeId);
        var switched = RingPlans.SwitchReadsToNewOwners(started);
        var finished = RingPlans.FinishRingChange(switched);

        Assert.True(started.Supersedes(earlier) && switched.Supersedes(started) && finished.Supersedes(switched));
        Assert.Equal(
            [1ul, 2ul, 3ul],
            new[] { started, switched, finished }.Select(record => record.RingChangeStepCount - (earlier?.RingChangeStepCount ?? 0)));
    }

    [Fact]
    public void Ring_is_unchanged_when_new_owners_record_a_departed_members_tokens_as_their_own()
    {
        var records = MemberRecords.Of(6);
        records.Leave("node-03");
        var ring = records.Ring.OldRing.Digest;
        Assert.NotNull(RingPlans.FindSuccessorWithUnadoptedTokens(records.All, records["node-03"]));

        foreach (var successorId in records.Ready.ToList())
        {
            if (RingPlans.AdoptTransferredTokens(records.All, records[successorId]) is { } successor)
            {
                Assert.Equal(records[successorId].RingChangeStepCount, successor.RingChangeStepCount);
                records.Put(successor);
                Assert.Equal(ring, records.Ring.OldRing.Digest);
            }
        }

        Assert.Null(RingPlans.FindSuccessorWithUnadoptedTokens(records.All, records["node-03"]));
        records.Put(MemberRecords.NewMemberRecord("node-03") with { Incarnation = 2 });
        Assert.Equal(ring, records.Ring.OldRing.Digest);

        records.Leave("node-04");
        records.Leave("node-05");
        Assert.All(Enumerable.Range(0, records.Space.Count), partition =>
            Assert.Equal(
                3, records.Ring.OldRing.PreferenceListOf(partition).ReplicaIds.Intersect(["node-01", "node-02", "node-06"]).Count()));
    }

    [Fact]
    public void Ring_is_balanced_after_many_changes_and_a_rebalance()
    {
        var random = new Random(7);
        var records = MemberRecords.Of(8, partitions: 256);
        for (var number = 9; number < 40; number++)
        {
            records.Leave(records.Ready.ElementAt(random.Next(records.Ready.Count())));
            if (random.Next(2) == 0)
            {
                records.Join($"node-{number:00}");
            }

            if (records.Ready.Count() <= 4)
            {
                records.Join($"node-{number + 40:00}");
            }
        }

        var rounds = 0;
        while (RingPlans.Rebalance(records.Space, records.Replicas, records.All) is { } claimant)
        {
            records.ApplyChange(claimant);
            rounds++;
            Assert.InRange(rounds, 1, 100);
        }

        Assert.InRange(records.Ring.OldRing.Balance.PrimariesMaxToMean, 1, 1.10);
        Assert.InRange(records.Ring.OldRing.Balance.ReplicasMaxToMean, 1, 1.10);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Rebalance_produces_the_ring_that_its_preview_showed(int underloaded)
    {
        var records = UnbalancedRing(underloaded);
        var planned = RingPlans.RebalanceSteps(records.Space, records.Replicas, records.All).ToList();
        var plannedRecords = records.All.ToDictionary(record => record.NodeId);
        foreach (var step in planned)
        {
            plannedRecords[step.NodeId] = RingPlans.FinishRingChange(RingPlans.SwitchReadsToNewOwners(step));
        }

        var predicted = RingTransition.Of(records.Space, records.Replicas, plannedRecords.Values).OldRing;
        Assert.True(planned.Select(step => step.NodeId).Distinct().Count() >= underloaded);

        List<string> claimants = [];
        while (RingPlans.Rebalance(records.Space, records.Replicas, records.All) is { } claimant)
        {
            claimants.Add(claimant.NodeId);
            records.ApplyChange(claimant);
            // As in a real cluster, let each member that was given ring tokens add them to its own membership entry.
            var successors = records.Ready.ToList().Select(nodeId => RingPlans.AdoptTransferredTokens(records.All, records[nodeId]));
            foreach (var successor in successors.OfType<MemberRecord>())
            {
                records.Put(successor);
            }
        }

        Assert.Equal(planned.Select(step => step.NodeId), claimants);
        Assert.Equal((predicted.Digest, predicted.Balance), (records.Ring.OldRing.Digest, records.Ring.OldRing.Balance));
        Assert.InRange(predicted.Balance.ReplicasMaxToMean, 1, 1.10);
    }

    [Fact]
    public void Replacing_a_member_moves_only_its_partitions_and_only_to_the_new_node()
    {
        var records = MemberRecords.Of(5);
        var started = RingPlans.Replace(records.All, MemberRecords.NewMemberRecord("node-09"), "node-02");
        records.Put(started);

        var moved = PlacementChange.Between(records.Ring.OldRing, records.Ring.NewRing);
        Assert.All(moved.GainedReplicas, gain => Assert.Equal("node-09", gain.NodeId));
        Assert.Equal(PlacementChange.MinMovesForLeave(records.Ring.OldRing, "node-02"), moved.MovedReplicaCount);
        Assert.DoesNotContain(records.Ring.NewRing.Members, member => member.NodeId == "node-02");
    }

    [Fact]
    public void Dead_joining_node_is_removed_without_a_ring_change()
    {
        var records = MemberRecords.Of(4);
        var ring = records.Ring.OldRing.Digest;
        records.Put(records.PlanJoin("node-09"));
        records.Put(RingPlans.Remove(records.Space, 3, records.All, records["node-09"]));

        Assert.Equal((MemberState.Left, false, ring), (records["node-09"].State, records.Ring.IsChanging, records.Ring.OldRing.Digest));
    }

    [Fact]
    public void Last_member_cannot_leave() =>
        Assert.Throws<InvalidOperationException>(() => MemberRecords.Of(1).Leave("node-01"));

    [Theory]
    [MemberData(nameof(Changes))]
    public void Member_record_survives_a_round_trip(string change)
    {
        var records = UnbalancedRing();
        records.ApplyChange(Plan(records, change));
        foreach (var record in records.All.Append(Plan(UnbalancedRing(), change)))
        {
            var bytes = MemberRecordCodec.Encode(record);
            Assert.Equal(bytes, MemberRecordCodec.Encode(MemberRecordCodec.Decode(bytes)));
            Assert.Equal(record.ToString(), MemberRecordCodec.Decode(bytes).ToString());
        }
    }

    [Fact]
    public void Truncated_member_record_is_rejected()
    {
        var record = MemberRecords.Of(3)["node-02"];
        var bytes = MemberRecordCodec.Encode(record);

        // Without its changes, the record is whole: releases before 0.8.0 stored it that way.
        var lengthWithoutChanges = MemberRecordCodec.Encode(record with { Changes = [] }).Length;
        foreach (var length in Enumerable.Range(0, bytes.Length).Except([lengthWithoutChanges]))
        {
            Assert.Throws<InvalidDataException>(() => MemberRecordCodec.Decode(bytes.AsMemory(0, length)));
        }
    }

    private static MemberRecord Plan(MemberRecords records, string change) => change switch
    {
        "join" => records.PlanJoin("node-90"),
        "leave" => RingPlans.Leave(records.Space, 3, records.All, records["node-02"]),
        "replace" => RingPlans.Replace(records.All, MemberRecords.NewMemberRecord("node-91"), "node-02"),
        "remove" => RingPlans.Remove(records.Space, 3, records.All, records["node-02"]),
        "rebalance" => RingPlans.Rebalance(records.Space, 3, records.All)!,
        _ => throw new ArgumentException(change, nameof(change)),
    };

    /// <summary>
    /// Creates an unbalanced ring that a rebalance can improve: one member has left, and some joined with a single token each.
    /// </summary>
    private static MemberRecords UnbalancedRing(int underloaded = 1)
    {
        var records = MemberRecords.Of(6);
        records.Leave("node-05");
        for (var number = 0; number < underloaded; number++)
        {
            var joiner = records.PlanJoin($"node-{60 + number}");
            records.ApplyChange(joiner with { TokensAfterRingChange = [joiner.TokensAfterRingChange[0]] });
        }

        return records;
    }
}
