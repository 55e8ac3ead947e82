using DaprDynamo.Client;
using DaprDynamo.DaprState.Keys;
using DaprDynamo.DaprState.Packing;

namespace DaprDynamo.DaprState.Purging;

/// <summary>
/// Deletes, in parts, the numbered keys that an instance's metadata no longer counts. Each part checks that the metadata is unchanged, so
/// a late one deletes nothing new. Failed requests throw a <see cref="DaprDynamoException"/>.
/// </summary>
public static class StaleEntries
{
    /// <summary>Each part locks the metadata, and so delays status queries.</summary>
    internal const int DeletesPerPart = 1000;

    /// <returns>Null unless the key is a numbered one of this instance. The IDs of other instances can extend its prefix.</returns>
    public static Slot? EntryOf(WorkflowId instance, string key) =>
        PackableKey.Parse(key) is { Slot.IsNumbered: true } parsed && parsed.Instance == instance ? parsed.Slot : null;

    /// <summary>Deletes what remains of an instance whose metadata is empty, which Dapr takes for absent.</summary>
    public static async Task FinishPurgeAsync(IDaprDynamoClient client, WorkflowId instance, string metadataETag, CancellationToken stop)
    {
        await DeleteAsync(client, instance, static _ => true, metadataETag, stop);
        await client.TryDeleteAsync(instance.MetadataKey, metadataETag, cancellationToken: stop);
    }

    public static async Task DeleteAsync(
        IDaprDynamoClient client, WorkflowId instance, Predicate<Slot> isStale, string metadataETag, CancellationToken stop)
    {
        var staleKeys = client.ListAsync(instance.KeyPrefix, cancellationToken: stop)
            .Where(key => EntryOf(instance, key) is { } entry && isStale(entry));
        await foreach (var keys in staleKeys.Chunk(DeletesPerPart))
        {
            var transaction = new KeyTransaction();
            transaction.Check(instance.MetadataKey, metadataETag);
            Array.ForEach(keys, key => transaction.Delete(key));
            var result = await client.TransactAsync(transaction, stop);
            if (!result.Committed)
            {
                return;
            }
        }
    }
}
