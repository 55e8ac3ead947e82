using System.Collections.Immutable;
using System.Numerics;
using DaprDynamo.Core.Membership;
using Xunit;

namespace DaprDynamo.UnitTests.Membership;

/// <summary>
/// Checks that a copy of a partition counts as complete only when the nodes that it was copied from overlap every majority of the former
/// owners. The copy then includes every write that a majority acknowledged.
/// </summary>
public class CopySourcesTests
{
    private const int MaxOwners = 7;

    private static readonly MemberRecords Ring = MemberRecords.Of(MaxOwners);

    private static readonly Dictionary<string, MemberRecord> Members = Ring.All.ToDictionary(member => member.NodeId);

    /// <summary>The number of former owners, and whether the copying node is one of them and has lost its disk.</summary>
    public static TheoryData<int, bool> Groups
    {
        get
        {
            var groups = new TheoryData<int, bool>();
            foreach (var owners in Enumerable.Range(1, MaxOwners))
            {
                groups.Add(owners, false);
                groups.Add(owners, true);
            }

            return groups;
        }
    }

    [Theory]
    [MemberData(nameof(Groups))]
    public void Copy_is_complete_only_if_its_source_nodes_overlap_every_majority_of_owners(int count, bool hasLostDisk)
    {
        ImmutableArray<string> owners = [.. Members.Keys.Order().Take(count)];
        var selfId = hasLostDisk ? owners[0] : "newcomer";
        var all = CopySources.Create(Members, owners, selfId);
        var majorities = Enumerable.Range(0, 1 << count)
            .Where(set => BitOperations.PopCount((uint)set) * 2 > count)
            .Select(NamesIn)
            .Where(majority => majority.Any(nodeId => nodeId != selfId))
            .ToList();
        foreach (var transferred in Enumerable.Range(0, 1 << count).Select(NamesIn).Where(transferred => !transferred.Contains(selfId)))
        {
            Assert.True(!all.WithCompletedTransfersFrom(transferred).HasEnoughCompletedTransfers
                || majorities.TrueForAll(majority => majority.Overlaps(transferred)));
        }

        Assert.True(all.WithCompletedTransfersFrom(owners).HasEnoughCompletedTransfers);

        HashSet<string> NamesIn(int set) => [.. owners.Where((_, index) => (set >> index & 1) == 1)];
    }

    [Fact]
    public void Partition_copy_does_not_wait_for_source_nodes_that_left_or_lost_their_disk()
    {
        var sources =
            CopySources.Create(Members, ["node-01", "node-02", "node-03", "node-04"], "newcomer").WithCompletedTransfersFrom("node-01");
        var later = new Dictionary<string, MemberRecord>(Members)
        {
            ["node-02"] = Members["node-02"].WithNextDiskGeneration(),
            ["node-03"] = Members["node-03"] with { State = MemberState.Left },
            ["node-04"] = Members["node-04"].WithNextRingChangeStep(),
        };

        Assert.Equal(["node-02", "node-03", "node-04"], sources.PendingSourceIds(Members));
        Assert.Equal(["node-04"], sources.PendingSourceIds(later));
    }
}
