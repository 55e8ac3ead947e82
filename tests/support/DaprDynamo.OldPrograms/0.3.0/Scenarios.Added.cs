using DaprDynamo.Client;
using Microsoft.Extensions.DependencyInjection;

namespace DaprDynamo.OldProgram;

// Scenarios for the features that 0.3.0 added.
public static partial class Scenarios
{
    /// <summary>Acquires and releases a lock through the client's interface.</summary>
    public static async Task<string> LeaseLock(Uri node, string key)
    {
        await using var services = Register(node).BuildServiceProvider();
        var store = services.GetRequiredService<IDaprDynamoClient>();
        var ttl = TimeSpan.FromMinutes(10);

        var lease = await store.AcquireLockAsync(key, ttl);
        var wasHeld = lease.IsHeld;
        await using var rival = await store.TryAcquireLockAsync(key, ttl);
        await lease.DisposeAsync();
        await using var successor = await store.TryAcquireLockAsync(key, ttl);
        return $"held {wasHeld}, rival {rival is not null}, successor {successor is not null}";
    }

    /// <summary>Copies a key with its siblings and their expiries, as a backup does, and merges the copy.</summary>
    public static async Task<string> CopySiblings(Uri node, string key)
    {
        await using var services = Register(node).BuildServiceProvider();
        var store = services.GetRequiredService<IDaprDynamoClient>();

        await store.OverwriteSiblingsAsync<int>(key, [new(1), new(2, DateTimeOffset.UtcNow.AddHours(1))]);
        var page = await store.ListPageAsync<int>(key, readsAllReplicas: true);
        var siblings = page.Entries.Single().Siblings;
        await store.TryCreateSiblingsAsync(key + "/copy", siblings);
        var merged = await store.MergeAsync<int>(key + "/copy", values => values.Sum());
        return $"coverage {page.Coverage is not null}, {siblings.Count(each => each.ExpiresAt is not null)} expiring, sum {merged.Value}";
    }

    /// <summary>Sets an absolute expiry, and keeps it in a later write.</summary>
    public static async Task<string> KeepExpiry(Uri node, string key)
    {
        await using var services = Register(node).BuildServiceProvider();
        var store = services.GetRequiredService<IDaprDynamoClient>();
        var expiry = DateTimeOffset.FromUnixTimeSeconds(DateTimeOffset.UtcNow.AddHours(1).ToUnixTimeSeconds());

        var first = await store.OverwriteAsync(key, 1, ValueExpiry.At(expiry));
        await store.TryReplaceAsync(key, 2, first.ETag!, ValueExpiry.Keep);
        var read = await store.GetAsync<int>(key, ReadConsistency.Strong);
        return $"read {read.Value}, kept {read.ExpiresAt == expiry}";
    }

    /// <summary>Reads the outcome of a rejected write.</summary>
    public static async Task<string> ReadOutcome(Uri node, string key)
    {
        await using var services = Register(node).BuildServiceProvider();
        try
        {
            return await services.GetRequiredService<IDaprDynamoClient>().PutAsync(key, 1, "not-a-clock");
        }
        catch (DaprDynamoException failure)
        {
            return failure.Outcome.ToString();
        }
    }

    /// <summary>Reads the diagnostics, the stop checks and the request events.</summary>
    public static async Task<string> ReadDiagnostics(Uri node, string key)
    {
        using var admin = NewAdminClient();
        var address = new NodeAddress(key, node);

        var diagnostics = await admin.ReadDiagnosticsAsync(address);
        var check = await admin.CheckOkToStopAsync(address);
        await admin.CheckStopOnlyAsync(address);
        await admin.ReadEventsByRequestAsync(address, 0, TimeSpan.Zero);
        return $"diagnosed {diagnostics.NodeId}, checked {check.NodeId}";
    }
}
