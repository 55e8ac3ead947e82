using System.Net;
using System.Xml.Linq;
using DaprDynamo.Client;
using DaprDynamo.Client.Caching;
using DaprDynamo.HostTests.Client;
using DaprDynamo.TestKit.Processes;
using Microsoft.Extensions.Caching.Distributed;
using Xunit;

namespace DaprDynamo.IntegrationTests.Client;

/// <summary>
/// Checks that every client feature that depends on ETags works behind a real nginx, whose gzip module turns strong ETags into weak ones.
/// </summary>
public sealed class CompressingProxyTests(RunningStore store) : IClassFixture<RunningStore>
{
    private readonly string _key = Guid.NewGuid().ToString("N");

    [Theory]
    [InlineData("weakened header")]
    [InlineData("removed header")]
    public async Task Conditional_operations_succeed_behind_nginx_with_gzip(string scenario)
    {
        var removesHeader = scenario == "removed header";
        await using var nginx = await NginxProcess.StartAsync(port => $$"""
            server {
                listen 127.0.0.1:{{port}};
                gzip on; gzip_types *; gzip_min_length 1;
                location / { proxy_pass {{store.Address}}; {{(removesHeader ? "proxy_hide_header ETag;" : "")}} }
            }
            """);
        var address = new Uri($"http://127.0.0.1:{nginx.Port}");
        using var http = new HttpClient(new SocketsHttpHandler { AutomaticDecompression = DecompressionMethods.GZip });
        var client = new DaprDynamoClient(http, LongTimeouts.Client with { BaseAddress = address });

        await AssertUpdatesWorkAsync(client);
        await AssertLongPollWorksAsync(client);
        await AssertLockWorksAsync(client);
        await AssertCachingWorksAsync(client);

        // Check that nginx really weakened or removed the ETag header. Otherwise, the assertions above would prove nothing.
        await client.OverwriteAsync(_key, 1);
        using var response = await http.GetAsync(new Uri(address, $"/v1/{_key}"));
        Assert.Equal(removesHeader ? null : true, response.Headers.ETag?.IsWeak);
    }

    [Fact]
    public async Task Weak_ETag_matches_the_current_value()
    {
        var written = await store.Client().OverwriteAsync(_key, 1);

        Assert.True((await store.Client().TryReplaceAsync(_key, 2, $"W/{written.ETag}")).Replaced);
    }

    private async Task AssertUpdatesWorkAsync(DaprDynamoClient client)
    {
        await client.UpdateAsync<int>(_key, values => values.Sum() + 1, maxTries: 1);
        var updated = await client.UpdateAsync<int>(_key, values => values.Sum() + 1, maxTries: 1);
        var direct = await store.Client().GetAsync<int>(_key);
        Assert.Equal((2, direct.ETag, direct.ETag), (direct.Value, updated.ETag, (await client.GetAsync<int>(_key)).ETag));

        var rejected = await client.TryReplaceAsync(_key, 3, "\"stale\"");
        var replaced = await client.TryReplaceAsync(_key, 3, rejected.Current.ETag!);
        Assert.True(await client.TryDeleteAsync(_key, replaced.Current.ETag!));
    }

    private async Task AssertLongPollWorksAsync(DaprDynamoClient client)
    {
        await client.OverwriteAsync(_key, 1);
        var waiting = client.WaitForChangeAsync<int>(_key, (await client.GetAsync<int>(_key)).ETag);
        var written = await store.Client().OverwriteAsync(_key, 2);

        var changed = await waiting.WithTimeoutAsync(() => "The long poll missed the change.");
        Assert.Equal((2, written.ETag), (changed.Value, changed.ETag));
    }

    private async Task AssertLockWorksAsync(DaprDynamoClient client)
    {
        var name = $"{_key}-lock";
        await using (await client.AcquireLockAsync(name, TimeSpan.FromHours(1)))
        {
            Assert.Null(await client.TryAcquireLockAsync(name, TimeSpan.FromHours(1)));
        }

        Assert.False((await client.GetAsync<string>(name)).Exists);
    }

    private async Task AssertCachingWorksAsync(DaprDynamoClient client)
    {
        var cache = new DaprDynamoCache(client, "cache/", TimeProvider.System);
        await cache.SetAsync(_key, [1], new DistributedCacheEntryOptions { SlidingExpiration = TimeSpan.FromHours(1) });
        await cache.RefreshAsync(_key);
        Assert.Equal([1], await cache.GetAsync(_key));

        var keyRing = new KeyRingRepository(client, $"{_key}-ring");
        keyRing.StoreElement(new XElement("first"), "name");
        keyRing.StoreElement(new XElement("second"), "name");
        Assert.Equal(2, keyRing.GetAllElements().Count);
    }
}
