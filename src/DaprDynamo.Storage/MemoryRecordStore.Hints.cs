using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;
using DaprDynamo.Storage.Counts;
using DaprDynamo.Storage.Database;
using DaprDynamo.Storage.Memory;

namespace DaprDynamo.Storage;

public sealed partial class MemoryRecordStore
{
    private readonly Dictionary<string, MemoryHints> _hints = new(StringComparer.Ordinal);
    private HintCounts _hintCounts = HintCounts.None;

    /// <inheritdoc/>
    public ValueTask<StoredRecord?> ChangeHintAsync(string ownerId, Key key, RecordChange change, CancellationToken cancellationToken)
    {
        ArgumentException.ThrowIfNullOrEmpty(ownerId);
        return RunLocked(() => ChangeHint(ownerId, key, change), cancellationToken);
    }

    /// <inheritdoc/>
    public ValueTask<StoredRecord?> ReadHintAsync(string ownerId, Key key, CancellationToken cancellationToken)
    {
        ArgumentException.ThrowIfNullOrEmpty(ownerId);
        return RunLocked(() => _hints.GetValueOrDefault(ownerId)?.Find(key)?.Record, cancellationToken);
    }

    /// <inheritdoc/>
    public ValueTask<IReadOnlyList<Hint>> ReadHintsAsync(string ownerId, long afterSequence, int limit, CancellationToken cancellationToken)
    {
        ArgumentException.ThrowIfNullOrEmpty(ownerId);
        ArgumentOutOfRangeException.ThrowIfNegative(afterSequence);
        ArgumentOutOfRangeException.ThrowIfLessThan(limit, 1);
        return RunLocked<IReadOnlyList<Hint>>(
            () => _hints.GetValueOrDefault(ownerId)?.ReadPage(afterSequence, limit).ToPage(limit) ?? [], cancellationToken);
    }

    /// <inheritdoc/>
    public ValueTask<IReadOnlyDictionary<string, long>> CountHintsAsync(CancellationToken cancellationToken) =>
        RunLocked<IReadOnlyDictionary<string, long>>(() => _hintCounts.CountByTargetReplica, cancellationToken);

    private StoredRecord? ChangeHint(string ownerId, Key key, RecordChange change)
    {
        if (!_hints.TryGetValue(ownerId, out var hints))
        {
            hints = new();
        }

        var hint = hints.Find(key);
        var before = hint?.Record;
        var after = change(before);
        if (ReferenceEquals(before, after))
        {
            return after;
        }

        AdjustSizeWithinLimit(SizeBytesOf(key, after) - SizeBytesOf(key, before), SpaceReserve.UseOf(after));
        if (hint is null)
        {
            _hintCounts = _hintCounts.WithHintAdded(ownerId);
            hints.Put(new Hint(_hintCounts.LastSequence, key, after!));
            _hints[ownerId] = hints;
        }
        else if (after is not null)
        {
            hints.Put(hint with { Record = after });
        }
        else
        {
            _hintCounts = _hintCounts.WithHintRemoved(ownerId);
            hints.Remove(hint);
            if (hints.IsEmpty)
            {
                _hints.Remove(ownerId);
            }
        }

        return after;
    }
}
