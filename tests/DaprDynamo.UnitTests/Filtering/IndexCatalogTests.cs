using DaprDynamo.Core.Filtering;
using DaprDynamo.Core.Ring;
using DaprDynamo.TestKit;
using Xunit;

namespace DaprDynamo.UnitTests.Filtering;

public sealed class IndexCatalogTests
{
    [Fact]
    public void Catalogs_merge_to_the_same_result_in_any_order()
    {
        var random = new Random(TestSeed.Value);
        for (var trial = 0; trial < 30; trial++)
        {
            var catalogs = Enumerable.Range(0, 4).Select(_ => Enumerable.Range(0, 10).Aggregate(
                IndexCatalog.Empty, (catalog, _) => catalog.With(Index(random.Next(8)), random.Next(2) == 0, random.Next(20)))).ToArray();
            var merged = MergeAll(catalogs);
            random.Shuffle(catalogs);

            Assert.Equal(merged.Changes, MergeAll(catalogs).Changes.AsEnumerable());
            Assert.Equal(merged.Digest, MergeAll([.. catalogs, merged]).Digest);
        }
    }

    [Fact]
    public void Concurrent_additions_both_stay_and_a_later_removal_wins_with_a_slow_clock()
    {
        var both = MergeAll([IndexCatalog.Empty.With(Index(1), false, 900), IndexCatalog.Empty.With(Index(2), false, 900)]);
        var removed = both.With(Index(1), isRemoval: true, nowMs: 5);

        Assert.Equal([Index(1), Index(2)], both.Indexes.AsEnumerable());
        Assert.Equal([Index(2)], MergeAll([removed, both]).Indexes.AsEnumerable());
        Assert.NotEqual(both.Digest, removed.Digest);
    }

    [Fact]
    public void Old_removals_are_forgotten() => Assert.InRange(
        Enumerable.Range(0, 200).Aggregate(IndexCatalog.Empty, (catalog, i) => catalog.With(Index(i), isRemoval: true, i)).Changes.Length,
        1,
        64);

    [Theory]
    [InlineData("a/", null, null, true)]
    [InlineData("a/b", null, null, true)]
    [InlineData("a", null, null, false)]
    [InlineData(null, "a/1", "a/5", true)]
    [InlineData(null, "a/1", "b", false)]
    [InlineData(null, "a/1", null, false)]
    [InlineData(null, null, "a/5", false)]
    public void Index_covers_only_ranges_within_its_prefix(string? prefix, string? start, string? end, bool isCovered)
    {
        Assert.Equal(isCovered, Index(1).Covers(new ScanRange(KeyOf(prefix)) { Start = KeyOf(start), End = KeyOf(end) }));

        static Key? KeyOf(string? text) => text is null ? null : Key.FromText(text);
    }

    private static IndexDefinition Index(int number) => new(Key.FromText("a/"), IndexedPath.Parse($"@.m{number}"));

    private static IndexCatalog MergeAll(IndexCatalog[] catalogs) =>
        catalogs.Aggregate(IndexCatalog.Empty, static (merged, next) => merged.Merge(next.Changes));
}
