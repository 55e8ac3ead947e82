using DaprDynamo.Client;
using DaprDynamo.DaprState.Keys;
using DaprDynamo.DaprState.Packing;
using DaprDynamo.DaprState.Reading;
using DaprDynamo.StateStore.Protocol;
using DaprDynamo.StateStore.State;
using Grpc.Core;

namespace DaprDynamo.StateStore.Workflows;

/// <summary>
/// Executes one call's transaction, and stores a workflow in the layout that its instance has. The metadata key decides that layout, so
/// every save is conditional on the version from which it was planned, even if Dapr has sent no ETag. A definite conflict then leads to
/// another attempt. An unknown outcome never does, because the save could be applied twice.
/// </summary>
/// <param name="packsNew">Whether a new instance is packed.</param>
/// <param name="sendAsync">Applies writes atomically, or throws an <see cref="RpcException"/>.</param>
internal sealed class TransactionRunner(
    DaprDynamoClient client, RecentMetadata recent, bool packsNew, Func<List<StateWrite>, Task> sendAsync)
{
    private const int MaxAttempts = 10;

    private UnpackingSource Source => new(new ClientStateSource(client));

    /// <summary>Rejects writes that are not a <see cref="WorkflowSave"/> if they would damage a packed instance, or be invisible.</summary>
    /// <exception cref="RpcException">A key belongs to a packed instance, or the layout cannot be read.</exception>
    internal static async Task ThrowIfPackedAsync(DaprDynamoClient client, IReadOnlyList<StateWrite> writes, CancellationToken stop)
    {
        if (writes.All(static write => PackableKey.Parse(write.Key) is null))
        {
            return;
        }

        var keys = writes.Select(static write => PackableKey.Parse(write.Key)?.Instance.MetadataKey).OfType<string>().Distinct().ToList();
        var reading = new ClientStateSource(client).ReadAsync(
            keys, static (_, stored) => StoredMetadata.Of(stored) is { Head: null, Entry.Problem: null }, stop);
        var areUnpacked = await StateErrors.TranslateAsync(reading);
        if (areUnpacked.Contains(false))
        {
            throw StateErrors.InvalidRequest($"The workflow is packed, and accepts only {WorkflowSave.Form}.");
        }
    }

    /// <returns>The instance for which the caller must run <see cref="WorkflowCleanup"/>; null for none.</returns>
    /// <exception cref="RpcException">A condition is false, or the transaction failed.</exception>
    internal async Task<WorkflowId?> ExecuteAsync(IReadOnlyList<TransactOperation> operations, CancellationToken cancellationToken)
    {
        if (WorkflowSave.Recognize(operations) is { } save)
        {
            return await SaveAsync(save, cancellationToken);
        }

        List<StateWrite> writes = [.. operations.Select(StateWrite.From)];
        await ThrowIfPackedAsync(client, writes, cancellationToken);
        await sendAsync(writes);
        return null;
    }

    private async Task<WorkflowId?> SaveAsync(WorkflowSave save, CancellationToken cancellationToken)
    {
        var key = save.Instance.MetadataKey;
        var guess = recent.Take(client, key);
        var current = guess is not null && save.Accepts(guess.Entry.ETag) ? guess : await ReadAsync(save, cancellationToken);
        for (var attempt = 0; attempt < MaxAttempts; attempt++)
        {
            var etag = current.Entry.ETag;
            var plan = await PlanAsync(save, current, cancellationToken);
            var isSaved = plan is not null && await TrySendAsync(save, plan, etag);
            if (isSaved)
            {
                return plan!.NeedsCleanup;
            }

            current = await ReadAsync(save, cancellationToken);
            if (plan is null && current.Entry.ETag == etag)
            {
                throw StateErrors.Unavailable($"A segment of the workflow in '{key}' is missing or corrupt.{StateTransaction.NoEffect}");
            }
        }

        throw StateErrors.Unavailable($"Other sidecars keep changing the workflow in '{key}'.{StateTransaction.NoEffect}");
    }

    /// <exception cref="RpcException">The metadata cannot be read, or Dapr's condition is false.</exception>
    private async Task<StoredMetadata> ReadAsync(WorkflowSave save, CancellationToken cancellationToken)
    {
        var key = save.Instance.MetadataKey;
        var current = await StateErrors.TranslateAsync(Source.ReadMetadataAsync(save.Instance, cancellationToken));
        StateReader.ThrowIfUnreadable(key, current.Entry);
        return save.Accepts(current.Entry.ETag) ? current : throw StateErrors.ETagMismatch(key, StateTransaction.NoEffect);
    }

    /// <returns>Null if the segments are not those that the head lists.</returns>
    private async Task<Plan?> PlanAsync(WorkflowSave save, StoredMetadata current, CancellationToken cancellationToken)
    {
        var isNew = current.Entry.ETag is null && !save.IsPurge;
        var isPacked = isNew ? packsNew : current.Head is not null;
        if (!isPacked)
        {
            var (atomic, needsCleanup) = WorkflowCleanup.Split(save);
            return new([.. atomic.Select(StateWrite.From)], needsCleanup);
        }

        var prefix = save.Instance.KeyPrefix;
        var records = await StateErrors.TranslateAsync(Source.PlanAsync(save.Instance, new(current.Head, save.Changes), cancellationToken));
        return records is null
            ? null
            : new([.. save.Others.Select(StateWrite.From), .. records.Select(each => StateWrite.From(prefix, each))], NeedsCleanup: null);
    }

    /// <returns>False if the metadata key has another version, and Dapr accepts any.</returns>
    private async Task<bool> TrySendAsync(WorkflowSave save, Plan plan, string? etag)
    {
        try
        {
            await sendAsync(plan.Writes.ConvertAll(write => write.Key == save.OfMetadata.Key ? write.OnlyIf(etag) : write));
        }
        catch (RpcException failure) when (!save.IsConditional && StateErrors.IsETagMismatch(failure))
        {
            return false;
        }

        return true;
    }

    private sealed record Plan(List<StateWrite> Writes, WorkflowId? NeedsCleanup);
}
