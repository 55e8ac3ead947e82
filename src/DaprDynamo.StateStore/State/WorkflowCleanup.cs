using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.DaprState.Keys;
using DaprDynamo.DaprState.Values;
using DaprDynamo.StateStore.Protocol;
using Google.Protobuf;
using Grpc.Core;

namespace DaprDynamo.StateStore.State;

/// <summary>
/// Deletes a long workflow history in parts, because Dapr purges or restarts a workflow in one transaction, which no node could hold. Dapr
/// reads only as many numbered entries as the workflow's metadata counts, so the transaction still appears atomic:
/// <list type="number">
/// <item>The transaction commits without its deletes of entries. A purge leaves the metadata empty, which Dapr takes for absent.</item>
/// <item>Further transactions delete the entries. Each checks that the metadata is unchanged, so a late one deletes nothing new.</item>
/// <item>A purge deletes the metadata last. If it is interrupted, the next read of the empty metadata finishes it.</item>
/// </list>
/// </summary>
/// <param name="Instance">The workflow.</param>
/// <param name="Metadata">The metadata that counts none of the entries; empty after a purge.</param>
/// <param name="EntryKeys">The entries to delete.</param>
internal sealed record WorkflowCleanup(WorkflowId Instance, ByteString Metadata, IReadOnlyList<string> EntryKeys)
{
    /// <summary>The most operations that a workflow's transaction has without being divided.</summary>
    internal const int MaxOperations = KeyApi.MaxTransactionOperations / 2;

    // Each part locks the metadata, and so delays status queries.
    private const int DeletesPerPart = 1000;

    /// <summary>Takes the deletes of entries out of a workflow's large transaction.</summary>
    /// <returns>The operations that must be atomic, and the cleanup that follows them; null if there is none.</returns>
    internal static (IReadOnlyList<TransactOperation> Atomic, WorkflowCleanup? Cleanup) Split(IReadOnlyList<TransactOperation> operations)
    {
        if (operations.Count <= MaxOperations || FindWorkflowOf(operations) is not { } instance)
        {
            return (operations, null);
        }

        var isEntryDelete = operations.ToLookup(operation => operation.Delete is { Etag: null } delete && IsEntry(instance, delete.Key));
        if (!isEntryDelete[true].Any())
        {
            return (operations, null);
        }

        var ofMetadata = operations.Single(operation => KeyOf(operation) == instance.MetadataKey);
        var set = ofMetadata.Set ?? new() { Key = instance.MetadataKey, Etag = ofMetadata.Delete.Etag };
        return (
            [.. isEntryDelete[false].Select(operation => ReferenceEquals(operation, ofMetadata) ? new() { Set = set } : operation)],
            new(instance, set.Value, [.. isEntryDelete[true].Select(KeyOf)]));
    }

    /// <summary>Finishes an interrupted purge, if a read has found one.</summary>
    /// <returns>What the read returns.</returns>
    /// <exception cref="RpcException">The purge has failed again.</exception>
    internal static async Task<GetResponse> FinishPurgeAsync(DaprDynamoClient client, string key, GetResponse read)
    {
        if (read is not { Etag: not null, Value.IsEmpty: true } || WorkflowKey.InstanceOfMetadata(key) is not { } instance)
        {
            return read;
        }

        try
        {
            var entryKeys = await client.ListAsync(instance.KeyPrefix).Where(each => IsEntry(instance, each)).ToListAsync();
            await new WorkflowCleanup(instance, ByteString.Empty, entryKeys).DeleteAsync(client, StateETag.ToHttp(read.Etag)!);
            return new();
        }
        catch (DaprDynamoException failure)
        {
            throw StateErrors.Unavailable($"The workflow is purged, but its history is not yet deleted. {failure.Message}");
        }
    }

    /// <summary>Deletes the entries, after the rest of their transaction has committed.</summary>
    /// <exception cref="RpcException">Some entries remain.</exception>
    internal async Task RunAsync(DaprDynamoClient client)
    {
        try
        {
            var stored = await client.GetAsync<RawJson>(Instance.MetadataKey, ReadConsistency.Strong);
            if (stored is { Siblings: [var value], ETag: { } etag } && StateValue.Decode(value).Span.SequenceEqual(Metadata.Span))
            {
                await DeleteAsync(client, etag);
            }
        }
        catch (DaprDynamoException failure)
        {
            throw StateErrors.OutcomeUnknown($"The transaction took effect, but the old history is not yet deleted. {failure.Message}");
        }
    }

    /// <returns>Null unless the operations write one workflow's metadata, and no key twice, as those of Dapr's engine do.</returns>
    private static WorkflowId? FindWorkflowOf(IReadOnlyList<TransactOperation> operations)
    {
        var keys = operations.Select(KeyOf).ToHashSet(StringComparer.Ordinal);
        var instances = keys.Select(WorkflowKey.InstanceOfMetadata).OfType<WorkflowId>().ToList();
        return keys.Count == operations.Count && instances is [var only] ? only : null;
    }

    private static string KeyOf(TransactOperation operation) => operation.Set?.Key ?? operation.Delete?.Key ?? "";

    private static bool IsEntry(WorkflowId instance, string key) =>
        DaprKey.Parse(key) is WorkflowKey { IsNumbered: true } entry && entry.Instance == instance;

    private async Task DeleteAsync(DaprDynamoClient client, string metadataETag)
    {
        foreach (var keys in EntryKeys.Chunk(DeletesPerPart))
        {
            var transaction = new KeyTransaction();
            transaction.Check(Instance.MetadataKey, metadataETag);
            Array.ForEach(keys, key => transaction.Delete(key));
            var result = await client.TransactAsync(transaction);
            if (!result.Committed)
            {
                return;
            }
        }

        if (Metadata.IsEmpty)
        {
            await client.TryDeleteAsync(Instance.MetadataKey, metadataETag);
        }
    }
}
