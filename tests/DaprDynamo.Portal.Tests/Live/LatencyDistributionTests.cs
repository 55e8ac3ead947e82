using DaprDynamo.Portal.Live;
using Xunit;

namespace DaprDynamo.Portal.Tests.Live;

public sealed class LatencyDistributionTests
{
    [Fact]
    public void Empty_distribution_has_no_percentile()
    {
        Assert.Null(LatencyDistribution.Empty.PercentileMs(0.99));
        Assert.Null(LatencyDistribution.Of([(1, 0)]).PercentileMs(0.5));
    }

    [Theory]
    [InlineData(1, 7)]
    [InlineData(2, 90)]
    [InlineData(3, 1000)]
    [InlineData(4, 3)]
    public void Merged_distribution_has_the_percentiles_of_all_durations(int seed, int count)
    {
        var random = new Random(seed);
        var durations = Enumerable.Range(0, count).Select(_ => (double)random.Next(1, 50)).ToList();
        var parts = durations.Chunk(17).Select(chunk => LatencyDistribution.Of(chunk.Select(ms => (ms, 1L))));
        var merged = LatencyDistribution.Sum(parts);
        durations.Sort();
        Assert.Equal(count, merged.Count);
        foreach (var share in new[] { 0, 0.01, 0.5, 0.95, 0.99, 1 })
        {
            Assert.Equal(durations[Math.Max(0, (int)Math.Ceiling(count * share) - 1)], merged.PercentileMs(share));
        }
    }

    [Fact]
    public void Subtracting_an_earlier_histogram_leaves_only_the_latencies_recorded_since()
    {
        var earlier = LatencyDistribution.Of([(1, 10), (4, 2)]);
        var later = LatencyDistribution.Of([(1, 10), (4, 3), (8, 1)]);
        var between = later.Since(earlier);
        Assert.Equal(2, between.Count);
        Assert.Equal(4, between.PercentileMs(0.5));
        Assert.Equal(8, between.PercentileMs(1));
    }

    [Fact]
    public void Difference_omits_buckets_that_have_shrunk_or_disappeared()
    {
        var later = LatencyDistribution.Of([(8, 2), (2, 1), (4, 5), (8, 1)]);
        Assert.Equal([(4, 2), (8, 3)], later.Since(LatencyDistribution.Of([(1, 9), (2, 6), (4, 3), (16, 1)])).Buckets);
    }

    [Fact]
    public void Sum_allocates_only_a_few_times_the_size_of_its_result()
    {
        const int BucketCount = 200;
        const int BucketSizeBytes = sizeof(double) + sizeof(long);
        var part = LatencyDistribution.Of(Enumerable.Range(1, BucketCount).Select(ms => ((double)ms, 1L)));
        var parts = Enumerable.Repeat(part, 100).ToList();
        LatencyDistribution.Sum(parts);

        var allocatedBefore = GC.GetAllocatedBytesForCurrentThread();
        var sum = LatencyDistribution.Sum(parts);

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - allocatedBefore, 0, 6 * BucketCount * BucketSizeBytes);
        Assert.Equal(100 * BucketCount, sum.Count);
    }
}
