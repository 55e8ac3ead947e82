using Microsoft.Extensions.Caching.Distributed;
using Xunit;

namespace DaprDynamo.HostTests.Client.Caching;

/// <summary>Absolute and sliding expiration of cache entries.</summary>
public sealed class ExpiryTests(CacheStore store) : IClassFixture<CacheStore>
{
    private static readonly TimeSpan HalfAnHour = TimeSpan.FromMinutes(30);

    private readonly IDistributedCache _cache = store.Cache();

    [Fact]
    public async Task Cache_entry_with_sliding_expiration_stays_alive_while_it_is_used()
    {
        var sliding = new DistributedCacheEntryOptions { SlidingExpiration = TimeSpan.FromMinutes(40) };
        await _cache.SetAsync("read", [1], sliding);
        await _cache.SetAsync("refreshed", [2], sliding);
        await _cache.SetAsync("unused", [3], sliding);

        for (var i = 0; i < 3; i++)
        {
            await store.AdvanceAsync(HalfAnHour);
            Assert.Equal([1], await _cache.GetAsync("read"));
            await _cache.RefreshAsync("refreshed");
        }

        Assert.Equal([2], await _cache.GetAsync("refreshed"));
        Assert.Null(await _cache.GetAsync("unused"));
        await store.AdvanceAsync(HalfAnHour * 2);
        Assert.Null(await _cache.GetAsync("read"));
    }

    [Fact]
    public async Task Reads_do_not_extend_an_absolute_expiration()
    {
        await _cache.SetAsync("relative", [1], new() { AbsoluteExpirationRelativeToNow = HalfAnHour * 1.5 });
        await _cache.SetAsync("absolute", [2], new() { AbsoluteExpiration = store.Now + (HalfAnHour * 1.5) });
        await _cache.SetAsync(
            "both", [3], new() { AbsoluteExpirationRelativeToNow = HalfAnHour * 1.5, SlidingExpiration = HalfAnHour * 1.2 });
        await _cache.SetAsync(
            "slides too far", [4], new() { AbsoluteExpirationRelativeToNow = HalfAnHour * 1.5, SlidingExpiration = HalfAnHour * 10 });

        await store.AdvanceAsync(HalfAnHour);
        Assert.Equal([1], await _cache.GetAsync("relative"));
        Assert.Equal([2], await _cache.GetAsync("absolute"));
        Assert.Equal([3], await _cache.GetAsync("both"));
        Assert.Equal([4], await _cache.GetAsync("slides too far"));

        await store.AdvanceAsync(HalfAnHour);
        Assert.Null(await _cache.GetAsync("relative"));
        Assert.Null(await _cache.GetAsync("absolute"));
        Assert.Null(await _cache.GetAsync("both"));
        Assert.Null(await _cache.GetAsync("slides too far"));
    }

    [Fact]
    public async Task Entry_that_is_set_again_gets_the_new_expiration()
    {
        await _cache.SetAsync("longer", [1], new() { SlidingExpiration = HalfAnHour });
        await _cache.SetAsync("shorter", [1]);

        await _cache.SetAsync("longer", [2]);
        await _cache.SetAsync("shorter", [2], new() { AbsoluteExpirationRelativeToNow = HalfAnHour });
        await store.AdvanceAsync(HalfAnHour * 2);

        Assert.Equal([2], await _cache.GetAsync("longer"));
        Assert.Null(await _cache.GetAsync("shorter"));
    }

    [Fact]
    public async Task Expirations_outside_the_range_of_a_TTL_are_clamped()
    {
        await _cache.SetAsync("far", [1], new() { AbsoluteExpiration = DateTimeOffset.MaxValue, SlidingExpiration = TimeSpan.MaxValue });
        await _cache.SetAsync("long", [1], new() { AbsoluteExpirationRelativeToNow = TimeSpan.MaxValue });
        await _cache.SetAsync(
            "moment", [1], new() { SlidingExpiration = TimeSpan.FromTicks(1), AbsoluteExpiration = DateTimeOffset.MaxValue });

        Assert.NotNull(await _cache.GetAsync("far"));
        Assert.NotNull(await _cache.GetAsync("long"));
        await store.AdvanceAsync(TimeSpan.FromSeconds(5));
        Assert.Null(await _cache.GetAsync("moment"));
    }
}
