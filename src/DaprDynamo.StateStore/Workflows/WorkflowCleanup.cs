using DaprDynamo.Client;
using DaprDynamo.DaprState.Keys;
using DaprDynamo.DaprState.Purging;
using DaprDynamo.StateStore.Protocol;
using DaprDynamo.StateStore.State;
using Grpc.Core;
using static DaprDynamo.DaprState.Purging.StaleEntries;

namespace DaprDynamo.StateStore.Workflows;

/// <summary>
/// Deletes a long unpacked history in parts, because Dapr purges or restarts a workflow in one transaction, which no node could hold. Dapr
/// reads only as many numbered entries as the workflow's metadata counts, so the transaction still appears atomic:
/// <list type="number">
/// <item>The transaction commits without its deletes of entries, and leaves a <see cref="CleanupMark"/> in the metadata.</item>
/// <item>Further transactions delete the entries; see <see cref="StaleEntries"/>.</item>
/// <item>A purge deletes the metadata last.</item>
/// </list>
/// Every read of marked metadata repeats the last two steps. Dapr reads it again after a failure, so an interrupted cleanup resumes.
/// </summary>
internal static class WorkflowCleanup
{
    /// <summary>Takes the deletes of entries out of a workflow's large transaction.</summary>
    /// <returns>The operations that must be atomic, and the workflow to pass to <see cref="RunAsync"/>; null if there is none.</returns>
    internal static (IReadOnlyList<TransactOperation> Atomic, WorkflowId? Instance) Split(WorkflowSave save)
    {
        var (instance, operations, ofMetadata, _, _) = save;
        if (operations.Count <= StateTransaction.MaxOperations)
        {
            return (operations, null);
        }

        var isEntryDelete = operations.ToLookup(each => each.Delete is { Etag: null } delete && EntryOf(instance, delete.Key) is not null);
        if (!isEntryDelete[true].Any())
        {
            return (operations, null);
        }

        var set = ofMetadata.Set?.Clone() ?? new() { Key = instance.MetadataKey, Etag = ofMetadata.Delete.Etag };
        set.Value = CleanupMark.Write(set.Value, isEntryDelete[true].Select(delete => EntryOf(instance, delete.Key)!.Value));
        return ([.. isEntryDelete[false].Select(each => ReferenceEquals(each, ofMetadata) ? new() { Set = set } : each)], instance);
    }

    /// <summary>Deletes the entries, after the rest of their transaction has committed.</summary>
    /// <exception cref="RpcException">Some entries remain.</exception>
    internal static async Task RunAsync(DaprDynamoClient client, WorkflowId instance)
    {
        try
        {
            var read = await StateReader.GetAsync(client, new GetRequest { Key = instance.MetadataKey }, CancellationToken.None);
            await ResumeAsync(client, instance.MetadataKey, read);
        }
        catch (RpcException failure)
        {
            throw StateErrors.OutcomeUnknown($"The transaction took effect. {failure.Status.Detail}");
        }
    }

    /// <summary>Finishes a cleanup, if a read has found its mark.</summary>
    /// <returns>What the read returns to Dapr.</returns>
    /// <exception cref="RpcException">Some entries remain.</exception>
    internal static async Task<GetResponse> ResumeAsync(DaprDynamoClient client, string key, GetResponse read)
    {
        if (read.Etag is null || CleanupMark.Read(read.Value) is not { } mark || WorkflowKey.InstanceOfMetadata(key) is not { } instance)
        {
            return read;
        }

        try
        {
            var etag = StateETag.ToHttp(read.Etag)!;
            await (mark.IsPurge
                ? FinishPurgeAsync(client, instance, etag, CancellationToken.None)
                : DeleteAsync(client, instance, mark.IsStale, etag, CancellationToken.None));
        }
        catch (DaprDynamoException failure)
        {
            throw StateErrors.Unavailable($"The workflow's old history is not yet deleted. {failure.Message}");
        }

        return mark.IsPurge ? new() : new(read) { Value = mark.Metadata };
    }
}
