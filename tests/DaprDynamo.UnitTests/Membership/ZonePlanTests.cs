using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Ring;
using DaprDynamo.TestKit;
using Xunit;

namespace DaprDynamo.UnitTests.Membership;

public class ZonePlanTests(ITestOutputHelper output)
{
    private const string Default = ZonePlans.DefaultZone;
    private const string Unlabelled = "zone-";

    [Fact]
    public void Configured_zones_change_the_ring_only_through_one_rebalancing_step()
    {
        var ring = Unzoned(6);
        var before = ring.Ring.ReadRing.Digest;
        Configure(ring, "abcabc");
        Assert.Equal(before, ring.Ring.ReadRing.Digest);
        Assert.All(ExposuresOf(ring), zone => Assert.InRange(zone.PartitionsAtRisk, 1, 128));

        var started = PlanStep(ring)!;
        ring.Put(started);

        Assert.Equal(before, ring.Ring.ReadRing.Digest);
        Assert.Equal("abcabc", ZonesOf(ring.Ring.NewRing));
        Assert.Equal(ring.Ring.ReplicaMoves.MovedReplicaCount, ring.Ring.ReplicaMoves.PartitionsWithNewReplica.Length);
        ring.ApplyChange(started);
        Assert.Equal([0, 0, 0], ExposuresOf(ring).Select(zone => zone.PartitionsAtRisk));
        Assert.Empty(PendingZones.Of(ring.All).MovingIds);
    }

    [Fact]
    public void Adopting_the_table_never_changes_the_ring()
    {
        var ring = WithUnadoptedTable();
        var digest = ring.Ring.ReadRing.Digest;

        foreach (var (nodeId, zone) in ring.Ready.ToList().Zip("abcabc"))
        {
            ring.Put(ZonePlans.UpdateOwnZone(ring.All, ring[nodeId], $"{zone}")!);
            Assert.Equal((digest, $"{zone}", null), (ring.Ring.ReadRing.Digest, ring[nodeId].Zone, ring[nodeId].ConfiguredZone));
            Assert.Null(ZonePlans.UpdateOwnZone(ring.All, ring[nodeId], $"{zone}"));
        }
    }

    [Fact]
    public void Aborted_change_and_removal_of_its_carrier_discard_the_table()
    {
        var ring = Unzoned(6);
        Configure(ring, "abcabc");
        var started = PlanStep(ring)!;
        ring.Put(started);

        foreach (var ended in (MemberRecord[])[RingPlans.AbortRingChange(started), RingPlans.Remove(ring.Space, 3, ring.All, started)])
        {
            ring.Put(ended);
            Assert.All(ring.Ring.NewRing.Members, member => Assert.Equal(Default, member.Zone));
        }
    }

    [Theory]
    [InlineData("node-01", "bcabc")]
    [InlineData("node-06", "abcab")]
    public void Table_applies_during_and_after_a_removal(string removedId, string zonesAfter)
    {
        var ring = WithUnadoptedTable();
        var digest = ring.Ring.ReadRing.Digest;

        ring.Put(RingPlans.Remove(ring.Space, 3, ring.All, ring[removedId]));

        Assert.Equal(digest, ring.Ring.ReadRing.Digest);
        ring.ApplyChange(ring[removedId]);
        Assert.Equal(zonesAfter, ZonesOf(ring.Ring.ReadRing));
    }

    [Fact]
    public void Table_survives_a_carrier_that_continues_from_an_outdated_record()
    {
        var ring = Unzoned(6);
        Configure(ring, "abcabc");
        var outdated = ring["node-01"];
        ring.ApplyChange(PlanStep(ring)!);
        ring.Put(ZonePlans.UpdateOwnZone(ring.All, ring["node-02"], "b")!);

        ring.Put(outdated.WithNextDiskGeneration());

        Assert.Equal("abcabc", ZonesOf(ring.Ring.ReadRing));
    }

    [Fact]
    public void Table_does_not_apply_to_a_member_that_has_joined_again()
    {
        var ring = WithUnadoptedTable();
        ring.Leave("node-06");

        ring.ApplyChange(RingPlans.Join(ring.Space, 3, ring.All, Newcomer("node-06", "d")));

        Assert.Equal("abcabd", ZonesOf(ring.Ring.ReadRing));
    }

    [Fact]
    public void Zones_are_not_applied_while_a_member_has_none()
    {
        var ring = Unzoned(6);
        Configure(ring, "abcab");

        Assert.Null(PlanStep(ring));
        Assert.Equal("node-06", Assert.Single(PendingZones.Of(ring.All).UnzonedIds));
    }

    [Fact]
    public void New_node_joins_a_ring_without_zones_with_its_fair_share_and_keeps_its_setting()
    {
        var ring = Unzoned(6);

        ring.ApplyChange(RingPlans.Join(ring.Space, 3, ring.All, Newcomer("node-07", "b")));

        Assert.Equal((Default, "b"), (ring["node-07"].Zone, ring["node-07"].ConfiguredZone));
        Assert.InRange(ring.Ring.ReadRing.Balance.ReplicasMaxToMean, 1, 1.10);
    }

    [Fact]
    public void Replacement_without_a_zone_takes_the_dead_members_and_moves_no_other_data()
    {
        var ring = WithUnadoptedTable();

        ring.Put(RingPlans.Replace(ring.All, Newcomer("node-07", Default), "node-05"));

        Assert.Equal("b", ring["node-07"].Zone);
        Assert.Equal("node-07", Assert.Single(ring.Ring.ReplicaMoves.NewOwners));
    }

    [Theory]
    [InlineData(Unlabelled, "zone-b", "zone-b")]
    [InlineData(Unlabelled, Default, null)]
    [InlineData(Default, Unlabelled, null)]
    public void Missing_label_of_the_chart_never_starts_a_second_zone(string ringZone, string setting, string? published)
    {
        var ring = SixInZone(ringZone);

        var joining = RingPlans.Join(ring.Space, 3, ring.All, Newcomer("node-07", setting));

        Assert.Equal(ringZone, joining.Zone);
        Assert.Equal(published, joining.ConfiguredZone);
    }

    [Theory]
    [InlineData(Default)]
    [InlineData(Unlabelled)]
    public void Zones_are_not_applied_while_a_machine_has_no_label(string ringZone)
    {
        var ring = SixInZone(ringZone);
        Configure(ring, "abcab");

        Assert.Null(ZonePlans.UpdateOwnZone(ring.All, ring["node-06"], Unlabelled));
        Assert.Null(PlanStep(ring));
        Assert.Equal("node-06", Assert.Single(PendingZones.Of(ring.All).UnzonedIds));
        Assert.Equal(["a", "b", "c", Default], ExposuresOf(ring).Select(zone => zone.Zone));
    }

    [Fact]
    public void Member_without_a_zone_counts_as_lost_with_each_zone()
    {
        var ring = Unzoned(3);
        Configure(ring, "ab");

        Assert.Equal([("a", 256), ("b", 256), (Default, 0)], ExposuresOf(ring).Select(zone => (zone.Zone, zone.PartitionsAtRisk)));
    }

    [Theory]
    [InlineData("abc", "")]
    [InlineData("abca", "a")]
    [InlineData("abcab", "")]
    [InlineData("abcbb", "b")]
    public void Zone_with_half_of_the_members_leaves_no_majority_of_them(string zones, string largeZone)
    {
        var ring = Unzoned(zones.Length);
        Configure(ring, zones);

        Assert.Equal(largeZone, string.Concat(ExposuresOf(ring).Where(zone => !zone.LeavesMemberMajority).Select(zone => zone.Zone)));
    }

    [Theory]
    [InlineData(Default, "b")]
    [InlineData("c", "c")]
    public void Replacement_of_a_removed_member_takes_its_zone_unless_it_has_one(string setting, string zone)
    {
        var ring = WithUnadoptedTable();
        ring.ApplyChange(RingPlans.Remove(ring.Space, 3, ring.All, ring["node-05"]));

        Assert.Equal(zone, RingPlans.Join(ring.Space, 3, ring.All, Newcomer("node-07", setting), ring["node-05"]).Zone);
    }

    [Fact]
    public void Two_zones_survive_the_loss_of_neither()
    {
        var ring = Unzoned(6);
        Configure(ring, "ababab");
        ring.ApplyChange(PlanStep(ring)!);

        Assert.All(ExposuresOf(ring), zone => Assert.True(zone.PartitionsAtRisk > 0));
        Assert.Equal(ring.Space.Count, ExposuresOf(ring).Sum(zone => zone.PartitionsAtRisk));
    }

    [Fact]
    public void Codec_preserves_the_zone_fields_in_a_format_that_the_previous_release_rejects()
    {
        var ring = WithUnadoptedTable();
        Assert.Equal(2, MemberRecordCodec.Encode(Unzoned(2)["node-02"])[0]);
        Configure(ring, "xbcabc");
        var record = PlanStep(ring)!;

        var encoded = MemberRecordCodec.Encode(record);
        var decoded = MemberRecordCodec.Decode(encoded);

        Assert.Equal(3, encoded[0]);
        Assert.Equal(("a", "x", 1UL), (decoded.Zone, decoded.ConfiguredZone, decoded.ZoneTableNumber));
        Assert.Equal((1UL, "abcabc"), (decoded.ZoneTable!.Number, string.Concat(decoded.ZoneTable.ZonesByNodeId.Values)));
        Assert.Equal(
            (2UL, "xbcabc"),
            (decoded.ZoneTableAfterRingChange!.Number, string.Concat(decoded.ZoneTableAfterRingChange.ZonesByNodeId.Values)));
    }

    [Theory]
    [InlineData("abca", 256)]
    [InlineData("abcabc", 256)]
    [InlineData("aabbcc", 256)]
    [InlineData("abcabcabc", 256)]
    [InlineData("aaaabbc", 256)]
    [InlineData("ababab", 256)]
    [InlineData("abcdabcd", 256)]
    [InlineData("abcabcabcabc", 256)]
    [InlineData("abcabcabcabcabcabcabcabc", 1024)]
    [Trait("Tier", "CI")]
    public void Rebalance_evens_out_the_replicas_within_each_zone(string zones, int partitions)
    {
        var ring = Unzoned(zones.Length, partitions);
        Configure(ring, zones);
        ring.ApplyChange(PlanStep(ring)!);
        var before = ring.Ring.ReadRing;

        var (steps, moves) = (0, 0);
        for (; PlanStep(ring) is { } step; steps++)
        {
            Assert.InRange(steps, 0, 2 * zones.Length);
            ring.Put(step);
            moves += ring.Ring.ReplicaMoves.MovedReplicaCount;
            ring.ApplyChange(step);
        }

        var after = ring.Ring.ReadRing;
        output.WriteLine(
            $"{zones}: {steps} steps, {moves} moves, {string.Join(' ', LoadsOf(before))} to {string.Join(' ', LoadsOf(after))}");
        Assert.All(LoadsOf(after).Zip(zones).GroupBy(pair => pair.Second, pair => pair.First), zone =>
            Assert.InRange(zone.Max() / zone.Average(), 1, 1.10));
        Assert.InRange(after.Balance.PrimariesMaxToMean, 1, 1.10);
    }

    [Theory]
    [InlineData(6)]
    [InlineData(9)]
    public void Three_zones_grow_to_nine_nodes_without_needing_a_rebalance(int members)
    {
        var ring = new MemberRecords(256);
        ring.Put(RingPlans.Bootstrap(ring.Space, 3, Newcomer("node-01", "a")));

        for (var index = 1; index < members; index++)
        {
            ring.ApplyChange(RingPlans.Join(ring.Space, 3, ring.All, Newcomer($"node-{index + 1:00}", $"{"abc"[index % 3]}")));
        }

        output.WriteLine(string.Join(' ', LoadsOf(ring.Ring.ReadRing)));
        Assert.InRange(ring.Ring.ReadRing.Balance.ReplicasMaxToMean, 1, 1.10);
    }

    [Fact]
    public void Incremental_replica_counts_match_the_placement_after_random_moves()
    {
        var random = new Random(TestSeed.Value);
        for (var round = 0; round < 200; round++)
        {
            var space = new PartitionSpace(1 << random.Next(0, 6));
            var (replicas, zones) = (random.Next(1, 6), random.Next(1, 6));
            var members = Ring.RingBuilder.Build(space, random.Next(1, 9), replicas)
                .ConvertAll(member => member with { Zone = $"{random.Next(zones)}" });
            var owners = new RingOwners(space, replicas, members);
            var counts = new ReplicaCounts(owners, replicas);
            for (var move = 0; move < 20; move++)
            {
                counts.Assign(random.Next(space.Count), random.Next(members.Count));
            }

            var indexes = Enumerable.Range(0, members.Count).ToList();
            var loads = LoadsOf(Placement.Of(space, replicas, indexes.Select(owners.MemberWithAssignedTokens)));
            Assert.Equal(loads, indexes.Select(counts.CountOf));
            Assert.Equal(loads.Sum(load => (long)load * load), counts.SumOfSquares);
        }
    }

    private static MemberRecord Newcomer(string nodeId, string zone) =>
        MemberRecords.NewMemberRecord(nodeId, zone) with { NewestSupportedFeature = Feature.Release9 };

    private static MemberRecords Unzoned(int members, int partitions = 256)
    {
        var ring = MemberRecords.Of(members, partitions);
        ring.All.ToList().ForEach(record => ring.Put(record with { NewestSupportedFeature = Feature.Release9 }));
        return ring;
    }

    private static MemberRecords SixInZone(string zone)
    {
        var ring = Unzoned(6);
        ring.All.ToList().ForEach(record => ring.Put(record with { Zone = zone }));
        return ring;
    }

    private static MemberRecords WithUnadoptedTable()
    {
        var ring = Unzoned(6);
        Configure(ring, "abcabc");
        ring.ApplyChange(PlanStep(ring)!);
        return ring;
    }

    /// <summary>Gives the first members the zones that the letters name.</summary>
    private static void Configure(MemberRecords ring, string zones)
    {
        foreach (var (nodeId, zone) in ring.Ready.ToList().Zip(zones))
        {
            ring.Put(ZonePlans.UpdateOwnZone(ring.All, ring[nodeId], $"{zone}") ?? ring[nodeId]);
        }
    }

    private static MemberRecord? PlanStep(MemberRecords ring) => RingPlans.Rebalance(ring.Space, ring.Replicas, ring.All);

    private static List<ZoneExposure> ExposuresOf(MemberRecords ring) => [.. ZoneExposure.Of(ring.Ring.ReadRing, ring.All)];

    private static string ZonesOf(Placement placement) => string.Concat(placement.Members.Select(member => member.Zone));

    private static List<int> LoadsOf(Placement placement) =>
    [
        .. placement.Members.Select(member => Enumerable.Range(0, placement.PartitionSpace.Count)
            .Count(partition => placement.PreferenceListOf(partition).ReplicaIds.Contains(member.NodeId))),
    ];
}
