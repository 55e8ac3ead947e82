using System.Buffers;
using System.Text.Json;
using DaprDynamo.Client;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace DaprDynamo.HostTests.Client.Caching;

/// <summary>The cache meets the contract of <see cref="IDistributedCache"/>.</summary>
public sealed class DistributedCacheTests(CacheStore store) : IClassFixture<CacheStore>
{
    private const int MaxSizeBytes = 1024 * 1024;

    private readonly IDistributedCache _cache = store.Cache(options => options.KeyPrefix = "cache/");

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(256)]
    [InlineData(MaxSizeBytes)]
    public async Task Binary_value_comes_back_as_it_was_set(int sizeBytes)
    {
        var value = Enumerable.Range(0, sizeBytes).Select(i => (byte)(i * 7)).ToArray();

        // Set both expirations, so that the stored cache entry has the largest possible metadata.
        await _cache.SetAsync(
            $"size {sizeBytes}",
            value,
            new() { SlidingExpiration = TimeSpan.FromHours(1), AbsoluteExpirationRelativeToNow = TimeSpan.FromHours(2) });

        Assert.Equal(value, await _cache.GetAsync($"size {sizeBytes}"));
    }

    [Theory]
    [InlineData("")]
    [InlineData("a/b c")]
    [InlineData("..")]
    [InlineData("https://example.org/?a=b%2F&c=d#e+f")]
    [InlineData("日本語 😀")]
    [InlineData("\r\n\t\0")]
    public async Task Key_may_have_any_characters(string key)
    {
        await _cache.SetStringAsync(key, $"value of {key}");

        Assert.Equal($"value of {key}", await _cache.GetStringAsync(key));
    }

    [Fact]
    public async Task Long_keys_are_hashed_and_stay_distinct()
    {
        var (one, other) = (new string('語', 400) + "1", new string('語', 400) + "2");
        await _cache.SetStringAsync(one, "one");
        await _cache.SetStringAsync(other, "other");
        await _cache.RefreshAsync(one);
        await _cache.RemoveAsync(other);

        Assert.Equal(("one", null), (await _cache.GetStringAsync(one), await _cache.GetStringAsync(other)));
    }

    [Fact]
    public async Task Cache_key_at_the_length_limit_is_stored_as_is_and_a_longer_one_is_hashed()
    {
        var cache = store.Cache(static options => options.KeyPrefix = "names/");
        await cache.SetStringAsync(new string('k', 1018), "fits");
        await cache.SetStringAsync(new string('k', 1019), "hashed");

        Assert.Equal(
            ["names/" + new string('k', 1018), "names/sha256/d95a1f3e5d1494de5edd47215496d04264bba595ac538b90355477ffa650e397"],
            await store.Client().ListAsync("names/").ToListAsync());
    }

    [Fact]
    public async Task Invalid_keys_values_and_expirations_are_rejected()
    {
        await Assert.ThrowsAsync<ArgumentException>(() => _cache.SetAsync("large", new byte[MaxSizeBytes + 1]));
        await Assert.ThrowsAsync<ArgumentException>(() => _cache.GetAsync("\ud800"));
        await Assert.ThrowsAsync<ArgumentNullException>(() => _cache.GetAsync(null!));
        await Assert.ThrowsAsync<ArgumentNullException>(() => _cache.SetAsync("null", null!));
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(
            () => _cache.SetAsync("ended", [1], new() { AbsoluteExpiration = store.Now.AddSeconds(-1) }));
    }

    [Fact]
    public async Task Removed_entry_is_gone_and_operations_on_a_missing_entry_do_not_throw()
    {
        await _cache.SetAsync("removed", [1]);
        await _cache.RemoveAsync("removed");

        Assert.Null(await _cache.GetAsync("removed"));
        await _cache.RemoveAsync("removed");
        await _cache.RefreshAsync("removed");
    }

    [Fact]
    public async Task Each_cache_operation_sends_exactly_one_HTTP_request()
    {
        var (cache, value) = (store.Cache(options => options.KeyPrefix = "one-"), new byte[] { 1 });
        await cache.SetAsync("a", value, new() { SlidingExpiration = TimeSpan.FromMinutes(20) });
        await cache.GetAsync("a");
        await cache.RefreshAsync("a");
        await cache.RemoveAsync("a");
        cache.Set("b", value, new());
        cache.Get("b");
        cache.Refresh("b");
        cache.Remove("b");

        Assert.Equal(
            [
                "PUT /v1/one-a",
                "GET /v1/one-a",
                "GET /v1/one-a",
                "DELETE /v1/one-a",
                "PUT /v1/one-b",
                "GET /v1/one-b",
                "GET /v1/one-b",
                "DELETE /v1/one-b",
            ],
            store.Sent.Where(sent => sent.Contains("/one-", StringComparison.Ordinal)));
    }

    [Fact]
    public void Synchronous_calls_do_not_deadlock_on_a_single_threaded_context()
    {
        var before = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(new BlockedSynchronizationContext());
        try
        {
            _cache.Set("synchronous", [1, 2], new());
            _cache.Refresh("synchronous");
            Assert.Equal([1, 2], _cache.Get("synchronous"));
            _cache.Remove("synchronous");
            Assert.Null(_cache.Get("synchronous"));
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(before);
        }
    }

    [Fact]
    public async Task Buffer_overloads_write_a_segmented_value_and_read_it_into_a_buffer_writer()
    {
        var cache = (IBufferDistributedCache)_cache;
        var first = new Segment([1, 2], null);
        var last = new Segment([3], first);
        var read = new ArrayBufferWriter<byte>();

        await cache.SetAsync("buffer", new ReadOnlySequence<byte>(first, 0, last, 1), new());

        Assert.True(await cache.TryGetAsync("buffer", read));
        Assert.Equal([1, 2, 3], read.WrittenSpan.ToArray());
        Assert.False(cache.TryGet("no buffer", read));
        Assert.Equal(3, read.WrittenCount);
    }

    [Fact]
    public async Task Value_not_in_the_cache_entry_format_is_a_cache_miss_and_can_be_overwritten()
    {
        await store.Client().OverwriteAsync("cache/foreign", new { data = 5 });
        Assert.Null(await _cache.GetAsync("foreign"));
        await _cache.RefreshAsync("foreign");

        await _cache.SetAsync("foreign", [1]);

        Assert.Equal([1], await _cache.GetAsync("foreign"));
    }

    [Fact]
    public async Task Caches_with_different_key_prefixes_or_clients_share_no_entries()
    {
        var provider = store.Application(services =>
        {
            services.AddKeyedDaprDynamoClient("sessions", options => options.BaseAddress = new Uri("http://127.0.0.1:1"));
            services.AddDaprDynamoCache(options => options.ClientKey = "sessions");
        });
        await _cache.SetAsync("shared", [1]);

        Assert.Null(await store.Cache(options => options.KeyPrefix = "other/").GetAsync("shared"));

        // The call must fail, because this cache uses the client that is registered as "sessions", and no server listens at that client's
        // address.
        await Assert.ThrowsAsync<DaprDynamoUnavailableException>(() => provider.GetRequiredService<IDistributedCache>().GetAsync("shared"));
    }

    [Fact]
    public async Task Cache_entry_is_stored_in_the_JSON_format_that_later_releases_must_read()
    {
        var end = store.Now.AddHours(1);
        await _cache.SetAsync("form", [0, 1, 255], new() { SlidingExpiration = TimeSpan.FromSeconds(90.5), AbsoluteExpiration = end });

        var stored = (await store.Client().GetAsync<JsonElement>("cache/form")).Value;

        var endsAt = JsonSerializer.Serialize(end.UtcDateTime);
        Assert.Equal(
            $$"""{"slidingSeconds":91,"endsAt":{{endsAt}},"data":"data:application/octet-stream;base64,AAH/"}""",
            stored.GetRawText());
    }

    /// <summary>A single-threaded synchronization context whose thread is blocked.</summary>
    private sealed class BlockedSynchronizationContext : SynchronizationContext
    {
        public override void Post(SendOrPostCallback d, object? state)
        {
            // Drop the callback, as a blocked thread would never run it.
        }
    }

    private sealed class Segment : ReadOnlySequenceSegment<byte>
    {
        internal Segment(byte[] data, Segment? before)
        {
            Memory = data;
            if (before is not null)
            {
                (before.Next, RunningIndex) = (this, before.RunningIndex + before.Memory.Length);
            }
        }
    }
}
