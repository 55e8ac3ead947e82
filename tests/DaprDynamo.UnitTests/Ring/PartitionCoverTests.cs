using DaprDynamo.Core.Ring;
using FsCheck.Fluent;
using Xunit;

namespace DaprDynamo.UnitTests.Ring;

public sealed class PartitionCoverTests
{
    [Fact]
    public void Partition_assignment_prefers_members_that_own_the_most_unassigned_partitions()
    {
        string[][] owners = [["a", "b"], ["a", "c"], ["b", "d"], ["b", "e"]];
        var cover =
            PartitionCover.AssignPartitionsToMembers(Enumerable.Range(0, 4), partition => owners[partition], ["e", "d", "c", "b", "a"]);
        Assert.Equal(["b", "c"], cover.Keys.Order());
    }

    [Fact]
    public void Partitions_are_assigned_to_the_first_listed_member_when_members_own_equally_many()
    {
        var cover = PartitionCover.AssignPartitionsToMembers([0, 1], _ => ["a", "b"], ["b", "a"]);
        Assert.Equal("b", Assert.Single(cover).Key);
    }

    [Fact]
    public void Each_partition_is_assigned_to_exactly_one_of_its_available_owners() => Prop.ForAll(
        Gen.Choose(0, 15).ListOf().ListOf().ToArbitrary(),
        owners =>
        {
            string[] candidates = [.. Enumerable.Range(0, 12).Select(number => $"n{number}")];
            var cover = PartitionCover.AssignPartitionsToMembers(
                Enumerable.Range(0, owners.Count), partition => owners[partition].Select(number => $"n{number}").Distinct(), candidates);
            var assignments = cover.SelectMany(part => part.Value.Select(partition => (part.Key, Partition: partition))).ToList();
            Assert.All(
                assignments,
                part =>
                    Assert.Contains(int.Parse(part.Key[1..], System.Globalization.CultureInfo.InvariantCulture), owners[part.Partition]));
            Assert.Equal(
                Enumerable.Range(0, owners.Count).Where(partition => owners[partition].Any(number => number < 12)),
                assignments.Select(part => part.Partition).Order());
        }).CheckSeeded();
}
