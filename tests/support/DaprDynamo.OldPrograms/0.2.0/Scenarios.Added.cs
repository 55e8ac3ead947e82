using System.Text;
using DaprDynamo.Client;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;

namespace DaprDynamo.OldProgram;

// Scenarios for the features that 0.2.0 added.
public static partial class Scenarios
{
    /// <summary>Takes, renews and releases a lock with conditional writes.</summary>
    public static async Task<string> HoldLock(Uri node, string key)
    {
        await using var services = Register(node).BuildServiceProvider();
        var store = services.GetRequiredService<DaprDynamoClient>();

        var taken = await store.TryCreateAsync(key, "mine", ttl: TimeSpan.FromHours(1));
        var rival = await store.TryCreateAsync(key, "theirs");
        var renewed = await store.TryReplaceAsync(key, "mine", taken.Current.ETag!, ttl: TimeSpan.FromHours(2));
        var held = await store.GetAsync<string>(key, ReadConsistency.Strong);
        var isReleasedByStale = await store.TryDeleteAsync(key, taken.Current.ETag!);
        var isReleased = await store.TryDeleteAsync(key, renewed.Current.ETag!);
        return $"rival {rival.Created}, {held.Value}, expires {held.ExpiresAt is not null}, "
            + $"stale {isReleasedByStale}, released {isReleased}";
    }

    /// <summary>Increments a counter concurrently, relying on atomic updates.</summary>
    public static async Task<string> CountConcurrently(Uri node, string key)
    {
        await using var services = Register(node).BuildServiceProvider();
        var store = services.GetRequiredService<DaprDynamoClient>();

        await store.OverwriteAsync(key, 0);
        await Task.WhenAll(Enumerable.Range(0, 5).Select(_ => store.UpdateAsync<int>(key, counts => counts.Single() + 1)));
        return $"counted {(await store.GetAsync<int>(key, ReadConsistency.Strong)).Value}";
    }

    /// <summary>Writes keys in a batch, then lists, watches and deletes them by prefix.</summary>
    public static async Task<string> BatchListWatch(Uri node, string key)
    {
        await using var services = Register(node).BuildServiceProvider();
        var store = services.GetRequiredService<DaprDynamoClient>();
        using var timeout = new CancellationTokenSource(TimeoutMs);

        var position = await store.GetWatchPositionAsync();
        var batch = new KeyBatch();
        var created = batch.Create(key + "/a", 1);
        batch.Create(key + "/b", 2);
        await store.BatchAsync(batch);
        var sum = (await store.ListAsync<int>(key + "/").ToListAsync()).Sum(entry => entry.Value.Value);
        var change = await store.WatchAsync(key + "/a", position).FirstAsync(timeout.Token);
        var deleted = await store.DeleteAllAsync(key + "/");
        return $"created {created.Result.Created}, sum {sum}, watched {change.Key[key.Length..]}, deleted {deleted}";
    }

    /// <summary>Watches a key with a client that discovers the other nodes.</summary>
    public static async Task<string> WatchWithDiscovery(Uri node, string key)
    {
        using var http = new HttpClient();
        var store = new DaprDynamoClient(http, new DaprDynamoClientOptions { Nodes = [node.ToString()], TimeoutMs = TimeoutMs });
        using var timeout = new CancellationTokenSource(TimeoutMs);

        var position = await store.GetWatchPositionAsync(timeout.Token);
        await store.CreateAsync(key + "/Århus", 1);
        var change = await store.WatchAsync(key, position).FirstAsync(timeout.Token);
        return $"{change.Kind} {change.Key[key.Length..]}";
    }

    /// <summary>Uses the store as a distributed cache.</summary>
    public static async Task<string> Cache(Uri node, string key)
    {
        await using var services = Register(node).AddDaprDynamoCache().BuildServiceProvider();
        var cache = services.GetRequiredService<IDistributedCache>();

        await cache.SetAsync(key, "page"u8.ToArray(), new DistributedCacheEntryOptions { SlidingExpiration = TimeSpan.FromHours(1) });
        return $"cached {Encoding.UTF8.GetString(await cache.GetAsync(key) ?? [])}";
    }
}
