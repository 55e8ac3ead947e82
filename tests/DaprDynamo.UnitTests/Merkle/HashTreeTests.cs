using DaprDynamo.Core.Merkle;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using FsCheck;
using FsCheck.Fluent;
using Xunit;

namespace DaprDynamo.UnitTests.Merkle;

public class HashTreeTests
{
    [Fact]
    public void Tree_is_independent_of_the_order_of_changes() =>
        Prop.ForAll(Contents(), contents =>
        {
            var forward = TreeOf(contents).Snapshot;
            var backward = TreeOf(contents.Reverse()).Snapshot;
            return forward.Root == backward.Root && HashTree.DifferingLeavesMask(forward, backward) == 0;
        }).CheckSeeded();

    [Fact]
    public void Reverting_a_record_change_restores_the_root_hash() =>
        Prop.ForAll(Contents(), contents =>
        {
            var tree = TreeOf(contents);
            var before = tree.Snapshot;
            var key = Key.FromText("another");
            tree.ApplyRecordChange(key, 0, 5);
            tree.ApplyRecordChange(key, 5, 7);
            tree.ApplyRecordChange(key, 7, 0);
            return tree.Snapshot.Root == before.Root;
        }).CheckSeeded();

    [Fact]
    public void Changing_one_key_changes_the_root_hash_and_exactly_one_leaf() =>
        Prop.ForAll(Contents(), contents => contents.All(pair =>
        {
            var tree = TreeOf(contents);
            var before = tree.Snapshot;
            tree.ApplyRecordChange(pair.Key, pair.Value, pair.Value ^ 1);
            var after = tree.Snapshot;
            return after.Root != before.Root && HashTree.DifferingLeavesMask(before, after) == 1UL << HashTree.LeafIndexOf(pair.Key);
        })).CheckSeeded();

    [Fact]
    public void Root_of_an_empty_tree_is_zero() => Assert.Equal(0UL, new MutableHashTree().Snapshot.Root);

    [Fact]
    public void Tree_can_be_rebuilt_from_its_leaves()
    {
        var tree = TreeOf([new(Key.FromText("a"), 1), new(Key.FromText("b"), 2)]).Snapshot;

        Assert.Equal(tree.Root, HashTree.FromLeaves(tree.Leaves).Root);
        Assert.Throws<ArgumentException>(() => HashTree.FromLeaves([1, 2, 3]));
    }

    [Fact]
    public void Record_digest_depends_only_on_the_key_the_causal_context_and_the_siblings()
    {
        var key = Key.FromText("key");
        var one = DottedVersionVectorSet.Empty.Write(VersionVector.Empty, new Actor("a", 1, 1), "1"u8.ToArray(), out _);
        var replaced = one.Write(one.Context, new Actor("a", 1, 1), "2"u8.ToArray(), out _);
        var both = one.Write(VersionVector.Empty, new Actor("a", 1, 1), "2"u8.ToArray(), out _);
        var deleted = replaced.Delete(replaced.Context);

        ulong[] digests =
        [
            RecordDigest.Of(key, one),
            RecordDigest.Of(Key.FromText("other"), one),
            RecordDigest.Of(key, replaced),
            RecordDigest.Of(key, both),
            RecordDigest.Of(key, deleted),
        ];

        Assert.Equal(digests.Length, digests.Distinct().Count());
        Assert.Equal(RecordDigest.Of(key, replaced), RecordDigest.Of(key, one.Merge(replaced)));
        Assert.Equal(0UL, RecordDigest.Of(key, DottedVersionVectorSet.Empty));
    }

    private static MutableHashTree TreeOf(IEnumerable<KeyValuePair<Key, ulong>> digests)
    {
        var tree = new MutableHashTree();
        foreach (var (key, digest) in digests)
        {
            tree.ApplyRecordChange(key, before: 0, digest);
        }

        return tree;
    }

    private static Arbitrary<KeyValuePair<Key, ulong>[]> Contents() => (
        from count in Gen.Choose(0, 40)
        from digests in Gen.ArrayOf(Gen.Choose(1, int.MaxValue), count)
        select digests.Select((digest, i) => KeyValuePair.Create(Key.FromText($"key {i}"), (ulong)digest)).ToArray()).ToArbitrary();
}
