using DaprDynamo.Client;
using DaprDynamo.DaprState.Keys;
using DaprDynamo.DaprState.Reading;
using DaprDynamo.DaprState.Values;
using DaprDynamo.DaprState.Workflows;

namespace DaprDynamo.DaprState.Purging;

/// <summary>
/// Removes instances of either layout and of any size, while sidecars run. Every save changes the metadata key, and a removal is
/// conditional on the ETag that it had when the status was read, so a restarted instance is safe. Failed requests throw a
/// <see cref="DaprDynamoException"/>. Thread-safe.
/// </summary>
public sealed class WorkflowPurger(IDaprDynamoClient client, PurgeRule rule)
{
    private readonly ClientStateSource _source = new(client);

    /// <summary>Decides about an instance, and changes nothing.</summary>
    public async Task<PurgeVerdict> JudgeAsync(WorkflowSummary summary, DateTimeOffset now, CancellationToken cancellationToken)
    {
        var verdict = await ApplyRuleAsync(summary, now, cancellationToken);
        return verdict == PurgeVerdict.Remove ? await new DescendantCheck(new(_source)).JudgeAsync(summary, cancellationToken) : verdict;
    }

    /// <summary>Removes an instance if the rule selects it, and its descendants have ended.</summary>
    public async Task<PurgeVerdict> PurgeAsync(WorkflowSummary summary, DateTimeOffset now, CancellationToken cancellationToken)
    {
        var verdict = await JudgeAsync(summary, now, cancellationToken);
        if (verdict != PurgeVerdict.Remove)
        {
            return verdict;
        }

        return summary.MetadataETag is { } etag ? await RemoveAsync(summary.Id, etag, cancellationToken) : PurgeVerdict.Changed;
    }

    /// <summary>Deletes the keys that an interrupted purge has left. Does nothing for any other instance.</summary>
    public async Task FinishAsync(WorkflowId id, CancellationToken cancellationToken)
    {
        var metadata = await new UnpackingSource(_source).ReadMetadataAsync(id, cancellationToken);
        if (metadata is { Head: null, Entry: { Value.IsEmpty: true, Problem: null, ETag: { } etag } })
        {
            await StaleEntries.FinishPurgeAsync(client, id, etag, cancellationToken);
        }
    }

    private async Task<PurgeVerdict> ApplyRuleAsync(WorkflowSummary summary, DateTimeOffset now, CancellationToken cancellationToken)
    {
        var verdict = rule.Judge(summary, exceedsLoadLimit: false, now);
        if (verdict != PurgeVerdict.NotEnded || !rule.SelectsTooLarge)
        {
            return verdict;
        }

        // If the follower measures a later version than the summary's, the removal's condition fails.
        var instance = new WorkflowFollower(new(_source), summary.Id, maxTextLength: 0);
        await instance.RefreshAsync(onProgress: null, cancellationToken);
        return rule.Judge(summary, instance.ExceedsLoadLimit, now);
    }

    private async Task<PurgeVerdict> RemoveAsync(WorkflowId id, string etag, CancellationToken cancellationToken)
    {
        var keys = await client.ListAsync(id.KeyPrefix, cancellationToken: cancellationToken)
            .Where(key => DaprKey.Parse(key) is WorkflowKey { Name: not WorkflowKey.MetadataName } parsed && parsed.Instance == id)
            .ToListAsync(cancellationToken);
        var needsParts = keys.Count > StaleEntries.DeletesPerPart;
        var transaction = new KeyTransaction();
        if (needsParts)
        {
            transaction.TryReplace(id.MetadataKey, StateValue.Encode(ReadOnlyMemory<byte>.Empty), etag);
            keys.RemoveAll(key => StaleEntries.EntryOf(id, key) is not null);
        }
        else
        {
            transaction.TryDelete(id.MetadataKey, etag);
        }

        keys.ForEach(key => transaction.Delete(key));
        var result = await client.TransactAsync(transaction, cancellationToken);
        if (result.Committed && needsParts)
        {
            await FinishAsync(id, cancellationToken);
        }

        return result.Committed ? PurgeVerdict.Remove : PurgeVerdict.Changed;
    }
}
