using DaprDynamo.Backup.Entries;
using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Backup.Transfer;

/// <summary>Compares entries with the current values of their keys, for a dry run and for a restore that overwrites.</summary>
internal sealed class EntryComparer(IDaprDynamoClient client, WriteOptions options)
{
    /// <summary>Whether entries must be compared before they are written.</summary>
    internal bool IsNeeded => options.IsDryRun || SkipsUnchanged;

    private bool SkipsUnchanged => options is { IsRestore: true, Overwrites: true };

    /// <summary>Gives each entry an outcome, a failure, or <see cref="PendingEntry.OutcomeIfOverwritten"/>.</summary>
    /// <returns>Whether a node has accepted the request.</returns>
    internal async Task<bool> CompareAsync(List<PendingEntry> entries, CancellationToken cancellationToken)
    {
        // A stale read could look equal, and leave a newer value in place.
        var consistency = SkipsUnchanged ? ReadConsistency.Strong : ReadConsistency.Eventual;
        var batch = new KeyBatch { RetriesRejectedOperations = true };
        var reads = entries.ConvertAll(each =>
            batch.Get<RawJson, CurrentKey>(each.Entry.Key, consistency, current => Describe(current, each)));
        try
        {
            await client.BatchAsync(batch, cancellationToken);
            foreach (var (each, read) in entries.Zip(reads))
            {
                if (read.Succeeded)
                {
                    var isUnchanged = SkipsUnchanged && await IsUnchangedAsync(each, read.Result, cancellationToken);
                    Classify(each, read.Result, isUnchanged);
                }
                else
                {
                    each.ApplyFailure(read.Failure!);
                }
            }

            return true;
        }
        catch (DaprDynamoException failure)
        {
            entries.ForEach(each => each.Failure = failure);
            return false;
        }
    }

    /// <summary>Compares two lists without regard to their order. Equal siblings count separately.</summary>
    internal static bool HaveSameItems<T>(IEnumerable<T> first, IEnumerable<T> second)
        where T : notnull =>
        first.CountBy(static item => item).Select(static pair => (pair.Key, pair.Value)).ToHashSet()
            .SetEquals(second.CountBy(static item => item).Select(static pair => (pair.Key, pair.Value)));

    private async ValueTask<bool> IsUnchangedAsync(PendingEntry pending, CurrentKey current, CancellationToken cancellationToken)
    {
        if (!current.HasSameValues)
        {
            return false;
        }

        if (pending.LiveValues.Count <= 1)
        {
            return pending.LiveValues.FirstOrDefault().ExpiresAt == current.ExpiresAt;
        }

        // Only a listing reports the expiry of each sibling.
        var key = pending.Entry.Key;
        var page = await client.ListPageAsync<RawJson>(key, after: "", limit: 1, readsAllReplicas: false, cancellationToken);
        return page.Entries is [var listed]
            && listed.Key == key
            && HaveSameItems(pending.LiveValues, listed.Siblings.Select(static each => new EntryValue(each.Value, each.ExpiresAt)));
    }

    private void Classify(PendingEntry pending, CurrentKey current, bool isUnchanged)
    {
        if (isUnchanged)
        {
            pending.Outcome = PendingEntry.UnchangedKey;
            return;
        }

        if (current.Exists && !options.Overwrites)
        {
            pending.Outcome = PendingEntry.ExistingKey;
            return;
        }

        if (current.IsLock)
        {
            pending.Outcome = new() { Locks = new(1, pending.Entry.Key) };
            return;
        }

        // A client may acquire a free lock between this read and the write.
        pending.OnlyCreates = !current.Exists && options.HoldsLock(pending.Entry.Key, pending.LiveValues);
        var isDelete = pending.LiveValues.Count == 0;
        pending.OutcomeIfOverwritten = (isDelete ? PendingEntry.DeletedKey : PendingEntry.WrittenKey) with
        {
            Replaced = current.Exists && options.IsDryRun && !isDelete ? 1 : 0,
        };
        pending.Outcome = options.IsDryRun ? pending.OutcomeIfOverwritten : null;
    }

    private CurrentKey Describe(Versioned<RawJson> current, PendingEntry pending) => new(
        current.Exists,
        HaveSameItems(current.Siblings, pending.LiveValues.Select(static value => value.Json)),
        current.ExpiresAt,
        options.HoldsLock(pending.Entry.Key, current.Siblings.Select(json => new EntryValue(json, current.ExpiresAt))));

    /// <summary>The result of reading a key. It omits the values, which can be far larger than those of the batch.</summary>
    private readonly record struct CurrentKey(bool Exists, bool HasSameValues, DateTimeOffset? ExpiresAt, bool IsLock);
}
