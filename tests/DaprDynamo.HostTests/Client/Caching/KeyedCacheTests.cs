using DaprDynamo.Client;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Hosting.Internal;
using Xunit;

namespace DaprDynamo.HostTests.Client.Caching;

/// <summary>Several caches in one application.</summary>
public sealed class KeyedCacheTests(CacheStore store) : IClassFixture<CacheStore>
{
    [Fact]
    public async Task Each_cache_has_its_own_prefix_and_client()
    {
        var application = store.Application(services =>
        {
            services.AddKeyedDaprDynamoClient(
                "other", options => (options.BaseAddress, options.TimeoutMs) = (store.Address, LongTimeouts.ClientTimeoutMs));
            services.AddKeyedDaprDynamoCache("first", options => options.KeyPrefix = "own-first-");
            services.AddDaprDynamoCache(options => options.KeyPrefix = "own-default-");
            services.AddKeyedDaprDynamoCache("second", options => (options.KeyPrefix, options.ClientKey) = ("own-second-", "other"));
        });

        await application.GetRequiredService<IDistributedCache>().SetAsync("a", [1]);
        await application.GetRequiredKeyedService<IDistributedCache>("first").SetAsync("b", [1]);
        await application.GetRequiredKeyedService<IDistributedCache>("second").SetAsync("c", [1]);

        Assert.Equal(["own-default-a", "own-first-b", "own-second-c"], await store.Client().ListAsync("own-").ToListAsync());

        // Only the default client records its requests.
        Assert.Contains("PUT /v1/own-first-b", store.Sent);
        Assert.DoesNotContain("PUT /v1/own-second-c", store.Sent);
    }

    [Fact]
    public async Task Caches_without_a_prefix_keep_their_entries_apart()
    {
        var application = store.Application(
            services => services.AddDaprDynamoCache().AddKeyedDaprDynamoCache("a").AddKeyedDaprDynamoCache("a/b"));
        var (unkeyed, nested) = (application.GetRequiredService<IDistributedCache>(), Keyed("a/b"));

        await Keyed("a").SetAsync("b/apart", [1]);

        Assert.Equal([1], await Keyed("a").GetAsync("b/apart"));
        Assert.Null(await nested.GetAsync("apart"));
        Assert.Null(await nested.GetAsync("b/apart"));
        Assert.Null(await unkeyed.GetAsync("b/apart"));
        Assert.Null(await unkeyed.GetAsync("a/b/apart"));

        IDistributedCache Keyed(string key) => application.GetRequiredKeyedService<IDistributedCache>(key);
    }

    [Fact]
    public async Task Applications_without_a_prefix_share_entries_only_with_their_own_instances()
    {
        var (shop, secondShop, blog) = (Start("Shop"), Start("Shop"), Start("Shop/blog"));

        await shop.GetRequiredService<IDistributedCache>().SetAsync("blog/user", [1]);
        await shop.GetRequiredKeyedService<IDistributedCache>("a").SetAsync("user", [2]);

        Assert.Null(await blog.GetRequiredService<IDistributedCache>().GetAsync("user"));
        Assert.Null(await blog.GetRequiredService<IDistributedCache>().GetAsync("blog/user"));
        Assert.Null(await blog.GetRequiredKeyedService<IDistributedCache>("a").GetAsync("user"));
        Assert.Equal([1], await secondShop.GetRequiredService<IDistributedCache>().GetAsync("blog/user"));
        Assert.Equal(["cache/Shop/blog/user", "cache/Shop:a/user"], await store.Client().ListAsync("cache/Shop").ToListAsync());

        IServiceProvider Start(string name) => store.Application(services => services
            .AddSingleton<IHostEnvironment>(new HostingEnvironment { ApplicationName = name })
            .AddDaprDynamoCache()
            .AddKeyedDaprDynamoCache("a"));
    }

    [Fact]
    public async Task HybridCache_uses_the_cache_that_its_options_name()
    {
        var application = store.Application(services =>
        {
            services.AddDaprDynamoCache(options => options.KeyPrefix = "hybrid/sessions/");
            services.AddKeyedDaprDynamoCache("catalog", options => options.KeyPrefix = "hybrid/catalog/");
            services.AddHybridCache(options => options.DistributedCacheServiceKey = "catalog");
        });

        await application.GetRequiredService<HybridCache>().SetAsync("tea", 1);

        await Poll.ForValueAsync(
            async () => string.Join(' ', await store.Client().ListAsync("hybrid/").ToListAsync()),
            static keys => keys == "hybrid/catalog/tea",
            "The entry is not in the keyed cache.");
    }

    [Fact]
    public async Task Second_unkeyed_registration_reconfigures_the_cache()
    {
        var application = store.Application(services => services
            .AddDaprDynamoCache(options => options.KeyPrefix = "twice/first/")
            .AddDaprDynamoCache(options => options.KeyPrefix = "twice/second/"));

        await application.GetServices<IDistributedCache>().First().SetAsync("a", [1]);

        Assert.Equal(["twice/second/a"], await store.Client().ListAsync("twice/").ToListAsync());
    }

    [Fact]
    public void Empty_or_repeated_service_key_is_rejected()
    {
        var services = new ServiceCollection().AddKeyedDaprDynamoCache("catalog");

        Assert.Throws<InvalidOperationException>(() => services.AddKeyedDaprDynamoCache("catalog"));
        Assert.Throws<ArgumentException>(() => services.AddKeyedDaprDynamoCache(""));
    }
}
