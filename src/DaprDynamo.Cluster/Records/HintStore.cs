using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Records;

/// <summary>The records the node keeps for members that could not be reached.</summary>
/// <param name="store">Where they are.</param>
/// <param name="maxHints">How many may be kept.</param>
/// <param name="maxDropped">How many corrupt hints one read of a page drops before it fails.</param>
/// <param name="recorder">Logs each hint for watches.</param>
internal sealed class HintStore(IRecordStore store, long maxHints, int maxDropped, ChangeRecorder recorder)
{
    private int _changesUnderWay;
    private long _changes;
    private volatile SortedDictionary<string, long>? _lastCounts;

    /// <summary>How many changes of hints were asked for since the start.</summary>
    internal long Changes => Interlocked.Read(ref _changes);

    /// <summary>How many there are for each owner, in the order of their ids.</summary>
    internal async ValueTask<IReadOnlyDictionary<string, long>> CountAsync()
    {
        var stored = await store.CountHintsAsync(CancellationToken.None);
        var counts = new SortedDictionary<string, long>(stored.ToDictionary(StringComparer.Ordinal), StringComparer.Ordinal);
        _lastCounts = counts;
        return counts;
    }

    /// <summary>Whether the latest count found hints for a member. Heartbeats use this, because they must not wait for the store.</summary>
    internal bool HadAnyFor(string ownerId) => _lastCounts?.ContainsKey(ownerId) == true;

    /// <summary>Whether one more may be taken.</summary>
    internal async ValueTask<bool> HasRoomAsync()
    {
        var sum = 0L;
        foreach (var (_, count) in await CountAsync())
        {
            sum += count;
        }

        return sum < maxHints;
    }

    /// <summary>All that is kept of a key, whoever it is for.</summary>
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

    internal async ValueTask<StoredRecord?> ChangeAsync(string ownerId, Key key, RecordChange change)
    {
        Interlocked.Increment(ref _changesUnderWay);
        try
        {
            StoredRecord? before = null;
            var after = await store.ChangeHintAsync(ownerId, key, current => change(before = current), CancellationToken.None);
            if (after is not null && !ReferenceEquals(before, after))
            {
                recorder.OnHintStored(key, after.Versions);
            }

            return after;
        }
        finally
        {
            Interlocked.Increment(ref _changes);
            Interlocked.Decrement(ref _changesUnderWay);
        }
    }

    /// <summary>One page of an owner's hints, oldest first.</summary>
    internal ValueTask<IReadOnlyList<Hint>> ReadPageAsync(string ownerId, long afterSequence, int limit, CancellationToken cancellationToken) =>
        store.ReadHintsAsync(ownerId, afterSequence, limit, cancellationToken);

    /// <summary>Reads a page as <see cref="ReadPageAsync"/> does, and drops the hints that are damaged: the replicas have those writes from each other.</summary>
    internal async ValueTask<IReadOnlyList<Hint>> ReadSoundPageAsync(
        string ownerId, long afterSequence, int limit, Action<Key> onDropped, CancellationToken cancellationToken)
    {
        for (var dropped = 0; ; dropped++)
        {
            try
            {
                return await ReadPageAsync(ownerId, afterSequence, limit, cancellationToken);
            }
            catch (StoreDamagedException damage) when (damage.Key is { } key && dropped < maxDropped)
            {
                await ChangeAsync(ownerId, key, current => current);
                onDropped(key);
            }
        }
    }

    /// <summary>Whether a hint for one of some owners is kept of one of some keys.</summary>
    internal async ValueTask<bool> AnyAsync(Func<string, bool> isForOwner, Func<Key, bool> isOfKey, int pageHints, CancellationToken cancellationToken)
    {
        foreach (var ownerId in (await CountAsync()).Keys.Where(isForOwner))
        {
            for (var last = 0L; await ReadSoundPageAsync(ownerId, last, pageHints, _ => { }, cancellationToken) is { Count: > 0 } page; last = page[^1].Sequence)
            {
                if (page.Any(hint => isOfKey(hint.Key)))
                {
                    return true;
                }
            }
        }

        return false;
    }

    /// <summary>Lets a hint go that has arrived, unless it has been added to since.</summary>
    internal ValueTask<StoredRecord?> RemoveAsync(string ownerId, Hint arrived) =>
        ChangeAsync(ownerId, arrived.Key, current => current is not null && current.Versions.Equals(arrived.Record.Versions) ? null : current);

    /// <summary>
    /// Whether anything is kept of a key for any of these members. Stands in line with the changes of the hints, so that
    /// one which is on its way to the disk is seen. Costs next to nothing while there are no hints at all.
    /// </summary>
    internal async ValueTask<bool> HoldsAsync(Key key, IEnumerable<string> ownerIds)
    {
        // In this order: a change that ends in between is in the counts.
        var isChanging = Volatile.Read(ref _changesUnderWay) > 0;
        var counted = (await CountAsync()).Keys;
        if (!isChanging && !counted.Any())
        {
            return false;
        }

        foreach (var ownerId in ownerIds.Union(counted, StringComparer.Ordinal))
        {
            if (await store.ChangeHintAsync(ownerId, key, current => current, CancellationToken.None) is not null)
            {
                return true;
            }
        }

        return false;
    }
}
