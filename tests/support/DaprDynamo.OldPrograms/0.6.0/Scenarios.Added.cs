using DaprDynamo.Client;
using Microsoft.Extensions.DependencyInjection;

namespace DaprDynamo.OldProgram;

// Scenarios for the features that 0.6.0 added.
public static partial class Scenarios
{
    /// <summary>Increments a member alone, in a batch and in a transaction, and then exceeds its bound with a patch.</summary>
    public static async Task<string> IncrementAndPatch(Uri node, string key)
    {
        await using var services = Register(node).BuildServiceProvider();
        var store = services.GetRequiredService<IDaprDynamoClient>();

        var first = await store.IncrementAsync(key, path: "/count", options: new PatchOptions { InitialTtl = TimeSpan.FromHours(1) });
        var batch = new KeyBatch();
        var second = batch.Increment(key, path: "/count");
        await store.BatchAsync(batch);
        var transaction = new KeyTransaction();
        var third = transaction.Increment(key, path: "/count");
        transaction.Increment(key + "/other");
        await store.TransactAsync(transaction);
        var rejected = await store.PatchAsync(key, new KeyPatch().Add("/name", "tea").Increment("/count", max: 3));
        return $"{first.GetInt64()} {second.Result.GetInt64()} {third.Result.GetInt64()}, {rejected.Reason} at {rejected.PatchOperation}";
    }
}
