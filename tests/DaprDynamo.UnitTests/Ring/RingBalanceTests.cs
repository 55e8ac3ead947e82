using DaprDynamo.Core.Ring;
using Xunit;

namespace DaprDynamo.UnitTests.Ring;

public class RingBalanceTests(ITestOutputHelper output)
{
    private const double MaxBalance = 1.10;
    private const double MaxBalanceAfterLeaves = 1.30;
    private const double MaxMovement = 1.25;

    [Theory]
    [InlineData(1024, 64)]
    [InlineData(256, 12)]
    [Trait("Tier", "CI")]
    public void Joins_keep_the_balance_and_move_little_data(int partitions, int maxMembers)
    {
        var space = new PartitionSpace(partitions);
        var ring = RingBuilder.Build(space, 2);
        var before = Placement.Of(space, 3, ring);
        output.WriteLine($"Q = {partitions}, N = 3");
        output.WriteLine("members  tokens  primaries max/mean  replicas max/mean  moved/unavoidable");
        for (var number = 3; number <= maxMembers; number++)
        {
            RingBuilder.Join(space, ring, number);
            var after = Placement.Of(space, 3, ring);
            var moved = PlacementChange.Between(before, after).MovedReplicaCount / PlacementChange.MinMovesForJoin(after);
            output.WriteLine(
                $"{number,7}  {ring[^1].Tokens.Length,6}  {after.Balance.PrimariesMaxToMean,18:F3}  "
                + $"{after.Balance.ReplicasMaxToMean,17:F3}  {moved,17:F3}");

            Assert.InRange(after.Balance.PrimariesMaxToMean, 1, MaxBalance);
            Assert.InRange(after.Balance.ReplicasMaxToMean, 1, MaxBalance);
            Assert.InRange(moved, 0, MaxMovement);
            before = after;
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [Trait("Tier", "CI")]
    public void Ring_stays_balanced_and_moves_little_data_when_members_leave(int seed)
    {
        var space = new PartitionSpace(1024);
        var random = new Random(seed);
        var ring = RingBuilder.Build(space, 64);
        var primaries = 1.0;
        var replicas = 1.0;
        var movement = 1.0;
        while (ring.Count > 3)
        {
            var leaver = ring[random.Next(ring.Count)].NodeId;
            var before = Placement.Of(space, 3, ring);
            ring = [.. LeavePlan.AssignPartitionsToSuccessors(space, 3, ring, leaver)];
            var after = Placement.Of(space, 3, ring);
            var moved = PlacementChange.Between(before, after).MovedReplicaCount / (double)PlacementChange.MinMovesForLeave(before, leaver);

            Assert.InRange(after.Balance.PrimariesMaxToMean, 1, MaxBalanceAfterLeaves);
            Assert.InRange(after.Balance.ReplicasMaxToMean, 1, MaxBalanceAfterLeaves);
            Assert.InRange(moved, 0, MaxMovement);
            primaries = Math.Max(primaries, after.Balance.PrimariesMaxToMean);
            replicas = Math.Max(replicas, after.Balance.ReplicasMaxToMean);
            movement = Math.Max(movement, moved);
        }

        output.WriteLine(
            $"seed {seed}, 64 members down to 3, worst: primaries {primaries:F3}, replicas {replicas:F3}, "
            + $"moved/unavoidable {movement:F3}");
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [Trait("Tier", "CI")]
    public void Ring_stays_balanced_when_members_both_join_and_leave(int seed)
    {
        var space = new PartitionSpace(1024);
        var random = new Random(seed);
        var ring = RingBuilder.Build(space, 8);
        var worst = 1.0;
        for (var change = 0; change < 60; change++)
        {
            if (ring.Count > 4 && random.Next(2) == 0)
            {
                ring = [.. LeavePlan.AssignPartitionsToSuccessors(space, 3, ring, ring[random.Next(ring.Count)].NodeId)];
            }
            else
            {
                RingBuilder.Join(space, ring, number: 100 + change);
            }

            var balance = Placement.Of(space, 3, ring).Balance;
            worst = Math.Max(worst, Math.Max(balance.PrimariesMaxToMean, balance.ReplicasMaxToMean));
            Assert.InRange(worst, 1, MaxBalanceAfterLeaves);
        }

        output.WriteLine($"seed {seed}, 60 changes, worst balance {worst:F3}");
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [Trait("Tier", "CI")]
    public void Rebalance_restores_the_balance_after_members_fail(int seed)
    {
        var space = new PartitionSpace(1024);
        var random = new Random(seed);
        var ring = RingBuilder.Build(space, 24);
        for (var gone = 0; gone < 12; gone++)
        {
            // Remove the member without reassigning its tokens, so each of its arcs goes to the preceding member on the ring.
            ring.RemoveAt(random.Next(ring.Count));
        }

        var unbalanced = Placement.Of(space, 3, ring);
        var steps = 0;
        while (Rebalance.FindBestTokenMove(space, 3, ring) is { } step)
        {
            steps++;
            Assert.True(steps <= space.Count, "Rebalancing does not terminate.");
            ring[ring.FindIndex(member => member.NodeId == step.NodeId)] = step;
        }

        var balanced = Placement.Of(space, 3, ring);
        output.WriteLine(
            $"seed {seed}: {steps} steps from {unbalanced.Balance.PrimariesMaxToMean:F3}/{unbalanced.Balance.ReplicasMaxToMean:F3} "
            + $"to {balanced.Balance.PrimariesMaxToMean:F3}/{balanced.Balance.ReplicasMaxToMean:F3}, "
            + $"{PlacementChange.Between(unbalanced, balanced).MovedReplicaCount} replicas moved");
        Assert.InRange(balanced.Balance.PrimariesMaxToMean, 1, MaxBalance);
        Assert.InRange(balanced.Balance.ReplicasMaxToMean, 1, MaxBalance);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public void Every_partition_has_one_replica_in_each_of_three_equally_sized_zones()
    {
        var space = new PartitionSpace(1024);
        var ring = RingBuilder.Build(space, 9, zones: 3);
        var zones = ring.ToDictionary(member => member.NodeId, member => member.Zone);
        var placement = Placement.Of(space, 3, ring);

        Assert.All(Enumerable.Range(0, 1024), partition =>
            Assert.Equal(3, placement.PreferenceListOf(partition).ReplicaIds.Select(nodeId => zones[nodeId]).Distinct().Count()));
        Assert.InRange(placement.Balance.ReplicasMaxToMean, 1, MaxBalance);
    }

    [Fact]
    public void Nodes_agree_on_the_tokens_of_a_new_member()
    {
        var space = new PartitionSpace(256);
        var ring = RingBuilder.Build(space, 7);

        Assert.Equal(
            TokenClaim.ChooseTokensForJoin(space, 3, ring, "node-8", "zone-0").AsEnumerable(),
            TokenClaim.ChooseTokensForJoin(space, 3, [.. ring.AsEnumerable().Reverse()], "node-8", "zone-0").AsEnumerable());
    }
}
