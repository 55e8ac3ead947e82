using System.Net;
using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace DaprDynamo.HostTests.Portal.Access;

/// <summary>Tests the .NET client against a read-only portal: reads succeed, but methods whose purpose is to extend a TTL throw.</summary>
[Collection(AccessFixture.Name)]
public sealed class ReadOnlyClientTests(AccessFixture fixture)
{
    [Fact]
    public async Task TTL_renewal_on_a_read_only_portal_throws_unless_the_key_is_absent()
    {
        var key = await fixture.CreateKeyAsync();
        await using var services = CreateServices("read-only portal");
        var client = services.GetRequiredService<DaprDynamoClient>();

        var failure = await Assert.ThrowsAsync<DaprDynamoRequestException>(() => client.RenewAsync<object>(key, TimeSpan.FromDays(1)));

        Assert.Equal(
            (HttpStatusCode.Forbidden, ProblemTypes.Forbidden, OperationOutcome.NotApplied),
            (failure.Status, failure.ProblemType, failure.Outcome));
        Assert.False((await client.RenewAsync<object>("absent", TimeSpan.FromDays(1))).Exists);
    }

    [Fact]
    public async Task Cache_on_a_read_only_portal_returns_an_entry_but_cannot_refresh_it()
    {
        var key = Guid.NewGuid().ToString("N");
        await using var writer = CreateServices("program at node");
        await using var reader = CreateServices("read-only portal");
        var sliding = new DistributedCacheEntryOptions { SlidingExpiration = TimeSpan.FromHours(1) };
        await writer.GetRequiredService<IDistributedCache>().SetStringAsync(key, "text", sliding);
        var cache = reader.GetRequiredService<IDistributedCache>();

        Assert.Equal("text", await cache.GetStringAsync(key));
        await Assert.ThrowsAsync<DaprDynamoRequestException>(() => cache.RefreshAsync(key));
        await cache.RefreshAsync("absent");
    }

    private ServiceProvider CreateServices(string caller) => new ServiceCollection()
        .AddSingleton(new DaprDynamoClient(fixture.Http, LongTimeouts.Client with { BaseAddress = fixture[caller].Address }))
        .AddDaprDynamoCache()
        .BuildServiceProvider();
}
