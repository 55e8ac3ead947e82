using System.Collections.Immutable;
using DaprDynamo.Core.Ring;
using FsCheck;
using FsCheck.Fluent;
using Xunit;

namespace DaprDynamo.UnitTests.Ring;

public class PlacementTests
{
    private static readonly PartitionSpace Space = new(64);

    [Fact]
    public void Replica_placement_is_independent_of_the_order_of_member_records() =>
        Prop.ForAll(Rings(), ring =>
        {
            var straight = Placement.Of(Space, 3, ring);
            var shuffled = Placement.Of(
                Space, 3, ring.OrderBy(member => member.NodeId.GetHashCode(StringComparison.Ordinal) % 7).Reverse());
            return straight.Digest == shuffled.Digest
                && Partitions().All(partition =>
                    straight.PreferenceListOf(partition).AllMemberIds.SequenceEqual(shuffled.PreferenceListOf(partition).AllMemberIds));
        }).CheckSeeded();

    [Fact]
    public void Preference_list_has_N_distinct_members() =>
        Prop.ForAll(Rings(), ArbMap.Default.GeneratorFor<PositiveInt>().Select(n => (n.Get % 5) + 1).ToArbitrary(), (ring, replicas) =>
        {
            var placement = Placement.Of(Space, replicas, ring);
            return Partitions().All(partition =>
            {
                var list = placement.PreferenceListOf(partition);
                return list.ReplicaIds.Length == Math.Min(replicas, ring.Count)
                    && list.AllMemberIds.Distinct().Count() == ring.Count
                    && list.ReplicaIds.Concat(list.FallbackIds).SequenceEqual(list.AllMemberIds);
            });
        }).CheckSeeded();

    [Fact]
    public void Replicas_are_spread_over_zones() =>
        Prop.ForAll(Rings(), ring =>
        {
            var zones = ring.ToDictionary(member => member.NodeId, member => member.Zone);
            var possible = Math.Min(3, zones.Values.Distinct().Count());
            var placement = Placement.Of(Space, 3, ring);
            return Partitions().All(partition =>
                placement.PreferenceListOf(partition).ReplicaIds.Select(nodeId => zones[nodeId]).Distinct().Count() == possible);
        }).CheckSeeded();

    [Fact]
    public void Placement_digests_are_equal_if_and_only_if_all_preference_lists_are_equal() =>
        Prop.ForAll(Rings(), Rings(), (left, right) =>
        {
            var one = Placement.Of(Space, 3, left);
            var other = Placement.Of(Space, 3, right);
            var same = Partitions().All(
                partition => one.PreferenceListOf(partition).AllMemberIds.SequenceEqual(other.PreferenceListOf(partition).AllMemberIds));
            return same == (one.Digest == other.Digest);
        }).CheckSeeded();

    [Fact]
    public void Partition_belongs_to_the_member_with_the_nearest_token_at_or_before_it()
    {
        var placement = Placement.Of(new PartitionSpace(8), 1, [Member("a", (2, 0)), Member("b", (5, 0))]);

        Assert.Equal(
            ["b", "b", "a", "a", "a", "b", "b", "b"],
            Enumerable.Range(0, 8).Select(partition => placement.PreferenceListOf(partition).ReplicaIds[0]));
    }

    [Fact]
    public void Token_claimed_by_two_members_goes_to_the_higher_claim_number_then_the_lower_ID()
    {
        var placement = Placement.Of(
            new PartitionSpace(4), 1, [Member("c", (0, 1), (1, 2), (2, 0)), Member("b", (0, 2), (1, 1), (2, 0)), Member("d", (3, 0))]);

        Assert.Equal(["b", "c", "b", "d"], Enumerable.Range(0, 4).Select(partition => placement.PreferenceListOf(partition).ReplicaIds[0]));
    }

    [Fact]
    public void Empty_ring_has_empty_preference_lists() =>
        Assert.Empty(Placement.Of(Space, 3, []).PreferenceListOf(0).AllMemberIds);

    [Fact]
    public void Duplicate_member_is_rejected() =>
        Assert.Throws<ArgumentException>(() => Placement.Of(Space, 3, [Member("a", (0, 0)), Member("a", (1, 0))]));

    [Fact]
    public void Placement_rejects_a_ring_token_outside_the_partition_range() =>
        Assert.Throws<ArgumentException>(() => Placement.Of(Space, 3, [Member("a", (64, 0))]));

    private static IEnumerable<int> Partitions() => Enumerable.Range(0, Space.Count);

    private static RingMember Member(string nodeId, params (int Partition, uint Claim)[] tokens) =>
        new(nodeId, "default", [.. tokens.Select(token => new Token(token.Partition, token.Claim))]);

    // Generates arbitrary tokens and zones, not only those that a valid join would produce, because gossip can deliver member records
    // halfway through a ring change.
    private static Arbitrary<List<RingMember>> Rings() => (
        from members in Gen.Choose(1, 9)
        from tokens in Gen.ListOf(
            Gen.ListOf(from partition in Gen.Choose(0, 63) from claim in Gen.Choose(0, 3) select new Token(partition, (uint)claim)),
            members)
        from zones in Gen.ListOf(Gen.Choose(1, 4), members)
        select Enumerable.Range(0, members)
            .Select(i => new RingMember(
                $"node-{i}", $"zone-{zones[i]}", tokens[i].DistinctBy(token => token.Partition).Order().ToImmutableArray()))
            .ToList()).ToArbitrary();
}
