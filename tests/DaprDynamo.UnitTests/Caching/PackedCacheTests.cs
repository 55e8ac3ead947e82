using DaprDynamo.Core.Caching;
using DaprDynamo.Core.Ring;
using Xunit;

namespace DaprDynamo.UnitTests.Caching;

public sealed class PackedCacheTests
{
    private const int MiB = 1024 * 1024;

    private static readonly Key[] Keys =
        [.. Enumerable.Range(0, 2_000).Select(number => Key.FromText(new string('k', number % 90) + number))];

    [Theory]
    [InlineData(1, 0)]
    [InlineData(2, 1_000)]
    [InlineData(3, 50_000)]
    [InlineData(4, MiB)]
    [InlineData(5, 100 * MiB)]
    public void Cache_returns_the_latest_entry_or_none_within_its_limit(int seed, int maxSizeBytes)
    {
        var random = new Random(seed);
        var cache = new PackedCache(maxSizeBytes);
        var latest = new Dictionary<Key, (byte[] Value, object? Attachment)>();
        var evictedCount = 0;
        for (var step = 0; step < 30_000; step++)
        {
            var key = Keys[random.Next(1 + random.Next(Keys.Length))];
            var isCached = cache.TryGet(key, out var value, out var attachment);
            var exists = latest.Remove(key, out var expected);
            Assert.True(!isCached || (exists && value.SequenceEqual(expected.Value) && attachment == expected.Attachment));
            evictedCount += exists && !isCached ? 1 : 0;
            if (random.Next(5) == 0)
            {
                cache.Remove(key);
                continue;
            }

            var bytes = new byte[random.Next(20) == 0 ? random.Next(PackedCache.MaxValueSizeBytes + 1) : random.Next(300)];
            random.NextBytes(bytes);
            latest[key] = (bytes, random.Next(20) == 0 ? new object() : null);
            cache.TrySet(key, bytes, latest[key].Attachment is { } attached ? (attached, 20_000) : null);
            Assert.InRange(cache.SizeBytes, 0, maxSizeBytes);
        }

        Assert.Equal(maxSizeBytes <= MiB, evictedCount > 0);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2_000)]
    public void Changes_neither_grow_the_cache_nor_allocate(int changedKeyCount)
    {
        var cache = new PackedCache(1024 * MiB);
        var value = new byte[500];
        Array.ForEach(Keys, key => cache.TrySet(key, value));
        var sizeBytes = cache.SizeBytes;
        var allocatedBefore = GC.GetAllocatedBytesForCurrentThread();

        for (var step = 0; step < 100_000; step++)
        {
            cache.TrySet(Keys[step * 7 % changedKeyCount], value);
        }

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - allocatedBefore, 0, 100_000 * value.Length / 5);
        Assert.InRange(cache.SizeBytes, sizeBytes, sizeBytes * 3 / 2);
        Assert.All(Keys, key => Assert.True(cache.TryGet(key, out _, out _)));
    }

    [Fact]
    public void Entries_that_are_read_outlast_those_that_are_not()
    {
        var cache = new PackedCache(100_000);
        var used = Keys[..20];
        Array.ForEach(used, key => cache.TrySet(key, new byte[100]));

        foreach (var other in Keys[20..])
        {
            cache.TrySet(other, new byte[300]);
            Assert.All(used, key => Assert.True(cache.TryGet(key, out _, out _)));
        }

        Assert.False(cache.TryGet(Keys[20], out _, out _));
    }
}
