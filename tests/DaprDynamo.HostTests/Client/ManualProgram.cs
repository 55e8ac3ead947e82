using DaprDynamo.Client;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace DaprDynamo.HostTests.Client;

/// <summary>
/// A program that is written from the manual of release 0.8.0, and compiled against the current client. Edit it only to take a step that
/// <c>upgrading.md</c> tells users to take.
/// </summary>
internal sealed class ManualProgram(DaprDynamoClient client, string prefix)
{
    internal static IReadOnlyList<string> ExpectedOutput { get; } =
    [
        "profile Anna 555, replaced True, again False",
        "cart milk tea, deleted True",
        "visits 2, stock 6, Moved., rate-limited True",
        "batch False True, balance 7, sign-up True False, published True",
        "inbox 3 2 then 1, deleted 2, watched orders/1",
        "offline devices/7, online 1",
        "follow Value CaughtUp Removed",
        "settings 7 items, currency EUR",
        "session signed in",
    ];

    /// <summary>Runs every recipe on keys of its own, and returns one line for each.</summary>
    internal static async Task<IReadOnlyList<string>> RunAsync(Uri node)
    {
        var prefix = $"{Guid.NewGuid():N}/";
        var services = new ServiceCollection();
        services.AddDaprDynamoClient(options =>
        {
            options.Nodes = [node.ToString()];
            options.CombineRequests = true;
            options.TimeoutMs = 120_000;
        });
        services.AddDaprDynamoCache(options => options.KeyPrefix = prefix + "cache/");
        await using var provider = services.BuildServiceProvider();
        var program = new ManualProgram(provider.GetRequiredService<DaprDynamoClient>(), prefix);
        var cache = provider.GetRequiredService<IDistributedCache>();
        await cache.SetStringAsync("ann", "signed in", new DistributedCacheEntryOptions { SlidingExpiration = TimeSpan.FromMinutes(20) });
        return
        [
            await program.UpdateAsync(), await program.MergeAsync(), await program.PatchAsync(), await program.TransactAsync(),
            await program.ListAndWatchAsync(), await program.FindAsync(), await program.FollowAsync(),
            await program.LoadSettingsAsync(node), $"session {await cache.GetStringAsync("ann")}",
        ];
    }

    private async Task<string> UpdateAsync()
    {
        var key = prefix + "users/ann";
        await client.OverwriteAsync(key, new { name = "Ann", phone = "555" });
        await client.UpdateAsync<Profile>(key, old => old[0] with { Name = "Anna" });
        var read = await client.GetAsync<Contact>(key, ReadConsistency.Strong);
        var first = await client.TryReplaceAsync(key, new Profile("Bo"), read.ETag!);
        var second = await client.TryReplaceAsync(key, new Profile("Cy"), read.ETag!);
        return $"profile {read.Value.Name} {read.Value.Phone}, replaced {first.Replaced}, again {second.Replaced}";
    }

    private async Task<string> MergeAsync()
    {
        var key = prefix + "carts/ann";
        foreach (var item in (string[])["milk", "tea"])
        {
            await client.MergeAsync<string[]>(
                key, carts => [.. carts.SelectMany(items => items).Append(item).Distinct()], ttl: TimeSpan.FromDays(30));
        }

        var cart = await client.GetAsync<string[]>(key);
        return $"cart {string.Join(' ', cart.Siblings.SelectMany(items => items).Distinct())}, deleted {await client.DeleteAsync(key)}";
    }

    private async Task<string> PatchAsync()
    {
        await client.IncrementAsync(prefix + "visits");
        var visits = await client.IncrementAsync(prefix + "visits");

        var tea = prefix + "stock/tea";
        await client.TryCreateAsync(tea, new Stock(Left: 8, Sold: 0));
        var sale = await client.PatchAsync(tea, new KeyPatch<Stock>().Increment(x => x.Left, -2, min: 0).Increment(x => x.Sold, 2));
        var transfer = new KeyTransaction();
        transfer.Increment<Stock>(tea, x => x.Left, -5, min: 0);
        transfer.Increment<Stock>(prefix + "stock/outlet/tea", x => x.Left, 5);
        var moved = (await client.TransactAsync(transfer)).Reason ?? "Moved.";

        var window = new PatchOptions { InitialTtl = TimeSpan.FromMinutes(10), SkipReceipt = true };
        await client.IncrementAsync(prefix + "limits/ann", max: 1, options: window);
        var hit = await client.IncrementAsync(prefix + "limits/ann", max: 1, options: window);
        return $"visits {visits.GetInt64()}, stock {sale.GetInt64()}, {moved}, rate-limited {!hit.Applied}";
    }

    private async Task<string> TransactAsync()
    {
        var (ann, bo) = (prefix + "accounts/ann", prefix + "accounts/bo");
        var batch = new KeyBatch();
        var missing = batch.Get<int>(bo);
        var account = batch.TryCreate(ann, 7);
        await client.BatchAsync(batch);
        await client.TransactAsync([ann], (read, write) =>
        {
            write.Increment(bo, read.Get<int>(ann).Siblings.SingleOrDefault());
            write.Overwrite(ann, 0);
        });
        var balance = await client.GetAsync<int>(bo, ReadConsistency.Strong);

        await using var lease = await client.AcquireLockAsync(prefix + "locks/report", TimeSpan.FromMinutes(5));
        var publish = new KeyTransaction();
        publish.Check(lease.Name, lease.ETag);
        publish.Overwrite(prefix + "reports/latest", "All is well.");
        return $"batch {missing.Result.Exists} {account.Result.Created}, balance {balance.Value}, "
            + $"sign-up {await SignUpAsync(17)} {await SignUpAsync(18)}, published {(await client.TransactAsync(publish)).Committed}";

        async Task<bool> SignUpAsync(int id)
        {
            var signUp = new KeyTransaction();
            signUp.TryCreate($"{prefix}users/{id}", "ann@example.com");
            signUp.TryCreate(prefix + "emails/ann@example.com", id);
            return (await client.TransactAsync(signUp)).Committed;
        }
    }

    private async Task<string> ListAndWatchAsync()
    {
        var inbox = new KeyRange(prefix + "inbox/");
        foreach (var number in Enumerable.Range(1, 3))
        {
            await client.TryCreateAsync($"{prefix}inbox/{number}", number);
        }

        var newest = new ListOptions { IsReversed = true, Limit = 2 };
        var page = await client.ListRangePageAsync<int>(inbox, newest);
        var older = await client.ListRangePageAsync<int>(inbox, newest with { After = page.Next });
        var deleted = await client.DeleteRangeAsync(new KeyRange(prefix + "inbox/") { End = prefix + "inbox/3" });

        var position = await client.GetWatchPositionAsync();
        await client.OverwriteAsync(prefix + "orders/1", "tea");
        var change = await client.WatchAsync(prefix + "orders/", position).FirstAsync();
        return $"inbox {string.Join(' ', page.Items.Select(item => item.Value.Value))} then {older.Items[0].Value.Value}, "
            + $"deleted {deleted}, watched {change.Key[prefix.Length..]}";
    }

    private async Task<string> FindAsync()
    {
        await client.OverwriteAsync(prefix + "devices/7", new Device("berlin", LastSeen: DateTimeOffset.UtcNow.AddHours(-1)));
        await client.OverwriteAsync(prefix + "devices/8", new Device("berlin", LastSeen: DateTimeOffset.UtcNow));

        var (devices, cutoff) = (new KeyRange(prefix + "devices/"), DateTimeOffset.UtcNow.AddMinutes(-5));
        var offline = await client.FindAsync<Device>(devices, d => d.Site == "berlin" && d.LastSeen < cutoff).SingleAsync();
        return $"offline {offline.Key[prefix.Length..]}, online {await client.CountAsync<Device>(devices, d => d.LastSeen >= cutoff)}";
    }

    private async Task<string> FollowAsync()
    {
        await client.OverwriteAsync(prefix + "followed/1", "tea");
        List<FollowItemKind> kinds = [];
        await foreach (var item in client.FollowAsync<string>(prefix + "followed/").Take(3))
        {
            kinds.Add(item.Kind);
            if (item.Kind == FollowItemKind.CaughtUp)
            {
                await client.DeleteAsync(prefix + "followed/1");
            }
        }

        return $"follow {string.Join(' ', kinds)}";
    }

    private async Task<string> LoadSettingsAsync(Uri node)
    {
        await client.OverwriteAsync(prefix + "settings", new { Checkout = new { MaxItems = 5, Currency = "EUR" } });
        await client.OverwriteAsync(prefix + "settings/production", new { Checkout = new { MaxItems = 7 } });
        var builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Configuration.AddInMemoryCollection([new("ConnectionStrings:store", node.ToString())]);
        builder.AddDaprDynamoConfiguration("store", prefix + "settings");
        builder.AddDaprDynamoConfiguration("store", prefix + "settings/production", options => options.IsOptional = true);
        using var configuration = builder.Configuration;
        return $"settings {configuration["Checkout:MaxItems"]} items, currency {configuration["Checkout:Currency"]}";
    }

    private sealed record Profile(string Name);

    private sealed record Contact(string Name, string Phone);

    private sealed record Device(string Site, DateTimeOffset LastSeen);

    private sealed record Stock(int Left, int Sold);
}
