using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Records;

/// <summary>The hints that this node stores as a fallback for unreachable replicas.</summary>
/// <param name="maxHints">The maximum number of hints, for all owners together.</param>
/// <param name="maxDropped">How many corrupt hints one read of a page drops before it fails.</param>
/// <param name="recorder">Logs each hint for watches.</param>
internal sealed class HintStore(IRecordStore store, long maxHints, int maxDropped, ChangeRecorder recorder)
{
    private int _changesInFlight;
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
            versions = hint is null ? versions : versions.Merge(hint.Versions);
        }

        return versions;
    }

    internal async ValueTask<StoredRecord?> UpdateHintAsync(string ownerId, Key key, RecordChange change)
    {
        Interlocked.Increment(ref _changesInFlight);
        try
        {
            var update = new RecordTransaction.HintUpdate(change);
            var after = await store.ChangeHintAsync(ownerId, key, update.ApplyToRecord, CancellationToken.None);
            if (after is not null && !ReferenceEquals(update.RecordBeforeUpdate, after))
            {
                recorder.OnHintStored(key, after.Versions);
            }

            return after;
        }
        finally
        {
            Interlocked.Increment(ref _changeCount);
            Interlocked.Decrement(ref _changesInFlight);
        }
    }

    /// <summary>Reads one page of an owner's hints, oldest first.</summary>
    internal ValueTask<IReadOnlyList<Hint>> ReadPageAsync(
        string ownerId, long afterSequence, int limit, CancellationToken cancellationToken) =>
        store.ReadHintsAsync(ownerId, afterSequence, limit, cancellationToken);

    /// <summary>
    /// Reads a page like <see cref="ReadPageAsync"/>, but deletes corrupt hints instead of failing. Their owner gets those writes from
    /// the other replicas through anti-entropy.
    /// </summary>
    internal async ValueTask<(IReadOnlyList<Hint> Hints, int DroppedCount)> ReadPageDroppingCorruptAsync(
        string ownerId, long afterSequence, int limit, CancellationToken cancellationToken)
    {
        for (var dropped = 0; ; dropped++)
        {
            try
            {
                return (await ReadPageAsync(ownerId, afterSequence, limit, cancellationToken), dropped);
            }
            catch (StoreCorruptException corruption) when (corruption.Key is { } key && dropped < maxDropped)
            {
                // Delete the corrupt hint with an update that returns its input: the store passes a corrupt hint as null, and returning
                // null removes it.
                await UpdateHintAsync(ownerId, key, current => current);
            }
        }
    }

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
                var (page, _) = await ReadPageDroppingCorruptAsync(ownerId, afterSequence, hintsPerPage, cancellationToken);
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

    /// <summary>
    /// Returns whether this node stores a hint for a key, or is currently writing one for any of the given target replicas. It looks up
    /// each hint with a no-op update instead of a read, because an update is queued behind pending writes and so sees them.
    /// </summary>
    internal async ValueTask<bool> ContainsAsync(Key key, IEnumerable<string> ownerIds)
    {
        // Check for updates in flight before counting the hints, so that an update that completes in between appears in the counts.
        var isChanging = Volatile.Read(ref _changesInFlight) > 0;
        var counted = (await CountAsync()).Keys;
        if (!isChanging && !counted.Any())
        {
            return false;
        }

        foreach (var ownerId in ownerIds.Union(counted, StringComparer.Ordinal))
        {
            var hint = await store.ChangeHintAsync(ownerId, key, current => current, CancellationToken.None);
            if (hint is not null)
            {
                return true;
            }
        }

        return false;
    }
}
