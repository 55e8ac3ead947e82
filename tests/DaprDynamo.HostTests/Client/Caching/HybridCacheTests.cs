using DaprDynamo.Client;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace DaprDynamo.HostTests.Client.Caching;

/// <summary>The cache as the second level of <see cref="HybridCache"/>, shared by several instances of an application.</summary>
public sealed class HybridCacheTests(CacheStore store) : IClassFixture<CacheStore>
{
    [Fact]
    public async Task Value_cached_by_one_application_instance_is_a_cache_hit_for_another()
    {
        var (first, second, third) = (Instance(), Instance(), Instance());
        var made = await first.GetOrCreateAsync("report", _ => ValueTask.FromResult(new Report("sales", 4711)));

        // Wait until the value is in the distributed cache, because HybridCache returns it before writing it there.
        var stored = store.Cache();
        await Poll.UntilAsync(async () => await stored.GetAsync("report") is not null, () => "The value is not stored.");

        var found = await second.GetOrCreateAsync<Report>(
            "report", _ => throw new InvalidOperationException("The value should come from the cache."));

        Assert.Equal(made, found);
        await second.RemoveAsync("report");
        Assert.Equal(1, (await third.GetOrCreateAsync("report", _ => ValueTask.FromResult(new Report("sales", 1)))).Sum);
    }

    private HybridCache Instance() => store.Application(services =>
    {
        services.AddDaprDynamoCache();
        services.AddHybridCache();
    }).GetRequiredService<HybridCache>();

    private sealed record Report(string Name, int Sum);
}
