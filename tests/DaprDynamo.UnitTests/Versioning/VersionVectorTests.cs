using DaprDynamo.Core.Versioning;
using FsCheck;
using FsCheck.Fluent;
using Xunit;

namespace DaprDynamo.UnitTests.Versioning;

public class VersionVectorTests
{
    [Fact]
    public void Merge_is_the_union_of_both_vectors() =>
        Prop.ForAll(Vectors(), Vectors(), (left, right) =>
        {
            var merged = left.Merge(right);
            return AllDots().All(dot => merged.Contains(dot) == (left.Contains(dot) || right.Contains(dot)));
        }).CheckSeeded();

    [Fact]
    public void Vector_descends_from_another_if_and_only_if_it_contains_all_its_dots() =>
        Prop.ForAll(Vectors(), Vectors(), (left, right) =>
            left.Descends(right) == AllDots().All(dot => left.Contains(dot) || !right.Contains(dot))).CheckSeeded();

    [Fact]
    public void Vectors_with_the_same_dots_are_equal() =>
        Prop.ForAll(Vectors(), vector =>
            AllDots().Where(vector.Contains).Reverse().Aggregate(VersionVector.Empty, (sofar, dot) => sofar.With(dot))
                .Equals(vector)).CheckSeeded();

    [Fact]
    public void Vectors_that_descend_from_each_other_are_equal() =>
        Prop.ForAll(Vectors(), Vectors(), (left, right) =>
            (left.Descends(right) && right.Descends(left)) == left.Equals(right)
            && (!left.Equals(right) || left.GetHashCode() == right.GetHashCode())).CheckSeeded();

    [Fact]
    public void Vector_contains_the_dots_up_to_its_counter()
    {
        var actor = new Actor("a", 1, 1);
        var vector = VersionVector.Of(new Dot(actor, 3));

        Assert.True(vector.Contains(new Dot(actor, 3)));
        Assert.True(vector.Contains(new Dot(actor, 1)));
        Assert.False(vector.Contains(new Dot(actor, 4)));
        Assert.False(vector.Contains(new Dot(actor with { Epoch = 2 }, 1)));
    }

    [Fact]
    public void Version_vector_rejects_a_dot_whose_counter_is_zero() =>
        Assert.Throws<ArgumentOutOfRangeException>(() => VersionVector.Of(new Dot(new Actor("a", 1, 1), 0)));

    [Fact]
    public void Removing_dots_from_a_version_vector_keeps_all_other_dots() =>
        Prop.ForAll(Vectors(), Vectors(), (vector, other) =>
        {
            var removed = AllDots().Where(other.Contains).ToHashSet();
            var left = vector.Without(removed);
            return AllDots().All(dot => left.Contains(dot) == (vector.Contains(dot) && !removed.Contains(dot)));
        }).CheckSeeded();

    [Fact]
    public void Adding_a_dot_to_a_vector_does_not_add_the_earlier_dots_of_its_actor()
    {
        var actor = new Actor("a", 1, 1);
        var vector = VersionVector.Of(new Dot(actor, 1)).With(new Dot(actor, 3));

        Assert.False(vector.Contains(new Dot(actor, 2)));
        Assert.True(vector.Contains(new Dot(actor, 3)));
        Assert.Equal(VersionVector.Of(new Dot(actor, 3)), vector.With(new Dot(actor, 2)));
    }

    internal static Arbitrary<VersionVector> Vectors() => (
        from entries in Gen.ListOf(Dots())
        from singles in Gen.ListOf(Dots())
        select VersionVector.Of(entries).Merge(VersionVector.FromRanges(singles.Select(dot => new DotRange(dot))))).ToArbitrary();

    private const int MaxNodes = 3;
    private const int MaxEpochs = 2;
    private const int MaxCounters = 6;

    private static Gen<Dot> Dots() =>
        from node in Gen.Choose(0, MaxNodes)
        from epoch in Gen.Choose(1, MaxEpochs)
        from counter in Gen.Choose(1, MaxCounters)
        select DotOf(node, epoch, counter);

    private static IEnumerable<Dot> AllDots() =>
        from node in Enumerable.Range(0, MaxNodes + 1)
        from epoch in Enumerable.Range(1, MaxEpochs)
        from counter in Enumerable.Range(1, MaxCounters)
        select DotOf(node, epoch, counter);

    private static Dot DotOf(int node, int epoch, int counter) =>
        new(new Actor($"node-{node}", ulong.MaxValue, (ulong)epoch), (ulong)counter);
}
