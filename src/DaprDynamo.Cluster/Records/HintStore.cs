using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Cluster.Records;

/// <summary>The hints that this node stores as a fallback for unreachable replicas.</summary>
/// <param name="maxHints">The maximum number of hints, for all owners together.</param>
/// <param name="maxDropped">How many corrupt hints one read of a page drops before it fails.</param>
/// <param name="records">Hints share its logs of changes, and its rule for expired values.</param>
internal sealed class HintStore(IRecordStore store, long maxHints, int maxDropped, LocalRecords records, ILogger logger)
{
    private long _changeCount;
    private volatile SortedDictionary<string, long>? _lastCounts;

    /// <summary>How many updates of hints have completed or failed since the node started.</summary>
    internal long ChangeCount => Interlocked.Read(ref _changeCount);

    /// <summary>Returns the number of hints for each owner, ordered by node ID.</summary>
    internal async ValueTask<IReadOnlyDictionary<string, long>> CountAsync()
    {
        var stored = await store.CountHintsAsync(CancellationToken.None);
        var counts = new SortedDictionary<string, long>(stored.ToDictionary(StringComparer.Ordinal), StringComparer.Ordinal);
        _lastCounts = counts;
        return counts;
    }

    /// <summary>
    /// Returns whether this node had hints for a member when <see cref="CountAsync"/> last ran. Heartbeat responses use this cached result,
    /// because they must not wait for the store.
    /// </summary>
    internal bool HadHintsAtLastCount(string ownerId) => _lastCounts?.ContainsKey(ownerId) == true;

    /// <summary>Whether the number of hints is below the limit.</summary>
    internal async ValueTask<bool> HasCapacityAsync()
    {
        var sum = 0L;
        foreach (var (_, count) in await CountAsync())
        {
            sum += count;
        }

        return sum < maxHints;
    }

    /// <summary>Reads a key's hints for all owners, and merges them.</summary>
    internal async ValueTask<DottedVersionVectorSet> ReadAsync(Key key, CancellationToken cancellationToken)
    {
        var versions = DottedVersionVectorSet.Empty;
        foreach (var ownerId in (await CountAsync()).Keys)
        {
            var hint = await store.ReadHintAsync(ownerId, key, cancellationToken);
            versions = hint is null ? versions : versions.Merge(records.Retention.Apply(hint).Versions);
        }

        return versions;
    }

    internal async ValueTask<StoredRecord?> UpdateHintAsync(string ownerId, Key key, RecordChange change)
    {
        using var recentChange = records.RecentChanges.Begin(key);
        try
        {
            var update = new RecordTransaction.HintUpdate(key, change);
            var after = await store.ChangeHintAsync(ownerId, key, update.ApplyToRecord, CancellationToken.None);
            if (after is not null && !after.Versions.Equals(update.RecordBeforeUpdate?.Versions))
            {
                records.ChangeLogRecorder.OnHintStored(key, after.Versions);
            }

            return after;
        }
        finally
        {
            Interlocked.Increment(ref _changeCount);
        }
    }

    /// <summary>Reads one page of an owner's hints, oldest first.</summary>
    internal async ValueTask<IReadOnlyList<Hint>> ReadPageAsync(
        string ownerId, long afterSequence, int limit, CancellationToken cancellationToken)
    {
        var page = await store.ReadHintsAsync(ownerId, afterSequence, limit, cancellationToken);
        return [.. page.Select(hint => hint with { Record = records.Retention.Apply(hint.Record) })];
    }

    /// <summary>Drops the values that have expired up to a time from one page of an owner's hints.</summary>
    /// <returns>The sequence after which the next page begins; null after the last page.</returns>
    internal async Task<long?> DropExpiredValuesAsync(
        string ownerId, long afterSequence, int limit, long upToMs, CancellationToken cancellationToken)
    {
        var page = await DropCorruptAsync(ownerId, () => store.ReadHintsAsync(ownerId, afterSequence, limit, cancellationToken));
        await Task.WhenAll(page
            .Where(hint => !ReferenceEquals(hint.Record.DropExpiredValues(upToMs), hint.Record))
            .Select(hint => UpdateHintAsync(ownerId, hint.Key, current => current?.DropExpiredValues(upToMs)).AsTask()));
        return page is [.., var last] ? last.Sequence : null;
    }

    /// <summary>
    /// Reads a page like <see cref="ReadPageAsync"/>, but deletes corrupt hints instead of failing. Their owner gets those writes from
    /// the other replicas through anti-entropy.
    /// </summary>
    internal ValueTask<IReadOnlyList<Hint>> ReadPageDroppingCorruptAsync(
        string ownerId, long afterSequence, int limit, CancellationToken cancellationToken) =>
        DropCorruptAsync(ownerId, () => ReadPageAsync(ownerId, afterSequence, limit, cancellationToken));

    /// <summary>
    /// Returns whether this node stores a hint that satisfies both predicates. It scans the hints of each matching owner page by page.
    /// </summary>
    internal async ValueTask<bool> HasMatchingHintAsync(
        Func<string, bool> matchesOwner, Func<string, Key, bool> matchesOwnerAndKey, int hintsPerPage, CancellationToken cancellationToken)
    {
        foreach (var ownerId in (await CountAsync()).Keys.Where(matchesOwner))
        {
            var afterSequence = 0L;
            while (true)
            {
                var page = await ReadPageDroppingCorruptAsync(ownerId, afterSequence, hintsPerPage, cancellationToken);
                if (page.Count == 0)
                {
                    break;
                }

                if (page.Any(hint => matchesOwnerAndKey(ownerId, hint.Key)))
                {
                    return true;
                }

                afterSequence = page[^1].Sequence;
            }
        }

        return false;
    }

    /// <summary>Removes a delivered hint, unless another write has been merged into it since it was read.</summary>
    internal ValueTask<StoredRecord?> RemoveAsync(string ownerId, Hint delivered) =>
        UpdateHintAsync(ownerId, delivered.Key, current => delivered.Record.Versions.Equals(current?.Versions) ? null : current);

    /// <summary>Returns whether this node stores a hint for a key, or may be writing one.</summary>
    /// <exception cref="StoreCorruptException">The hint is corrupt.</exception>
    internal async ValueTask<bool> ContainsAsync(Key key) =>
        records.RecentChanges.IsChanging(key) || !(await ReadAsync(key, CancellationToken.None)).IsEmpty;

    private async ValueTask<IReadOnlyList<Hint>> DropCorruptAsync(string ownerId, Func<ValueTask<IReadOnlyList<Hint>>> readPageAsync)
    {
        for (var dropped = 0; ; dropped++)
        {
            try
            {
                var page = await readPageAsync();
                if (dropped > 0)
                {
                    logger.LogWarning(
                        "Dropped {Hints} corrupt hints (pending writes) for {Owner}; that member will get the writes from the other "
                        + "replicas (anti-entropy)",
                        dropped, ownerId);
                }

                return page;
            }
            catch (StoreCorruptException corruption) when (corruption.Key is { } key && dropped < maxDropped)
            {
                // Delete the corrupt hint with an update that returns its input: the store passes a corrupt hint as null, and returning
                // null removes it.
                await UpdateHintAsync(ownerId, key, current => current);
            }
        }
    }
}
