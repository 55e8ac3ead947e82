using Entries = System.Collections.Generic.Dictionary<DaprDynamo.DaprState.Packing.Slot, System.ReadOnlyMemory<byte>>;

namespace DaprDynamo.DaprState.Packing;

/// <summary>A write of a head or a segment.</summary>
/// <param name="Key">The last part of the key.</param>
/// <param name="Record">Null for a delete.</param>
public sealed record RecordWrite(Slot Key, PackedRecord? Record);

/// <summary>
/// Turns one of Dapr's transactions into writes of packed records, without I/O, and without interpreting any value. The caller must apply
/// the writes atomically, and only if the head is unchanged. Every change of a segment changes the head, so that one condition covers all.
/// </summary>
public sealed class PackedSave
{
    private const int HeadsPerSegment = 32;
    private const int SegmentsPerDoubling = 1000;
    private const int MaxDoublings = 9;

    private readonly PackedRecord? _head;
    private readonly IReadOnlyDictionary<Slot, ReadOnlyMemory<byte>?> _changes;
    private readonly bool _isPurge;
    private readonly bool _restartsHistory;
    private readonly HashSet<SlotRange> _replacedSegments;

    /// <param name="head">Null for a new instance. The changes must then include the metadata.</param>
    /// <param name="changes">The new values; null for a delete. Deleting the metadata deletes the whole instance.</param>
    public PackedSave(PackedRecord? head, IReadOnlyDictionary<Slot, ReadOnlyMemory<byte>?> changes)
    {
        _head = head;
        _changes = changes;
        _isPurge = changes.TryGetValue(Slot.Metadata, out var metadata) && metadata is null;
        var hasHistory = head is not null && (head.Entries.ContainsKey(Slot.FirstEvent) || head.FindSegment(Slot.FirstEvent) is not null);
        _restartsHistory = hasHistory && changes.ContainsKey(Slot.FirstEvent);
        _replacedSegments = head switch
        {
            null => [],
            _ when _isPurge || _restartsHistory => [.. head.Segments],
            _ => [.. changes.Keys.Select(head.FindSegment).OfType<SlotRange>()],
        };
        SegmentsToRead = _isPurge ? [] : [.. _replacedSegments.Where(segment => !segment.Slots.All(changes.ContainsKey))];
    }

    /// <summary>
    /// The size of a head's entries above which some move into segments. With base64 and the ranges, the default keeps a head below the
    /// 4 KiB for which a node needs to reserve no memory.
    /// </summary>
    public int HeadLimitBytes { get; init; } = 2048;

    /// <summary>The replaced segments of which some entries survive. Appending to a list or clearing it needs none.</summary>
    public IReadOnlyList<SlotRange> SegmentsToRead { get; }

    /// <param name="segments">The records of <see cref="SegmentsToRead"/>, in that order; null for a missing or corrupt one.</param>
    /// <param name="newExecution">A random number, which is used if the save begins an execution.</param>
    /// <returns>The writes, with that of the head last; null if the segments are not those that the head lists.</returns>
    public IReadOnlyList<RecordWrite>? Plan(IReadOnlyList<PackedRecord?> segments, long newExecution)
    {
        if (SegmentsToRead.Where((range, index) => !IsListed(range, segments[index])).Any())
        {
            return null;
        }

        var writes = _replacedSegments.ToDictionary(static range => range.First, static range => new RecordWrite(range.First, null));
        if (_isPurge)
        {
            return [.. writes.Values, new(Slot.Metadata, null)];
        }

        var execution = _head is null || _restartsHistory ? newExecution : _head.Execution;
        var entries = ApplyChanges(segments.Prepend(_head).OfType<PackedRecord>());
        List<SlotRange> ranges = [.. _head?.Segments.Where(range => !_replacedSegments.Contains(range)) ?? []];
        foreach (var range in ChooseNewSegments(entries, ranges.Count))
        {
            writes[range.First] = new(range.First, new(execution, TakeOut(entries, range), []));
            ranges.Add(range);
        }

        ranges.Sort(static (left, right) => Slot.Order.Compare(left.First, right.First));
        return [.. writes.Values, new(Slot.Metadata, new(execution, entries, [.. ranges]))];
    }

    // An empty value takes space too.
    private static long SizeOf(ReadOnlyMemory<byte> value) => value.Length + 1L;

    private static Entries TakeOut(Entries entries, SlotRange range)
    {
        var taken = new Entries(range.Count);
        foreach (var slot in range.Slots)
        {
            entries.Remove(slot, out var value);
            taken[slot] = value;
        }

        return taken;
    }

    private bool IsListed(SlotRange range, PackedRecord? segment) => segment is not null
        && segment.Execution == _head?.Execution
        && segment.Entries.Count == range.Count
        && range.Slots.All(segment.Entries.ContainsKey);

    private Entries ApplyChanges(IEnumerable<PackedRecord> records)
    {
        var entries = new Entries(records.SelectMany(static record => record.Entries));
        foreach (var (slot, change) in _changes)
        {
            if (change is { } value)
            {
                entries[slot] = value;
            }
            else
            {
                entries.Remove(slot);
            }
        }

        return entries;
    }

    /// <summary>Moves whole lists until the rest fits into the head. Taking the largest first keeps the segments few.</summary>
    private List<SlotRange> ChooseNewSegments(Entries entries, int segmentCount)
    {
        // Raise the limit as the segments multiply. A restart or a purge deletes all of them in one transaction, so their number must grow
        // more slowly than the history.
        var limitBytes = (long)HeadLimitBytes << Math.Min(segmentCount / SegmentsPerDoubling, MaxDoublings);
        var excessBytes = entries.Values.Sum(SizeOf) - limitBytes;
        if (excessBytes <= 0)
        {
            return [];
        }

        var lists = entries.Keys.Where(static slot => slot != Slot.Metadata).Order(Slot.Order).GroupBy(static slot => slot.List)
            .Select(list => (Slots: list, SizeBytes: list.Sum(slot => SizeOf(entries[slot]))))
            .OrderByDescending(static list => list.SizeBytes);
        List<SlotRange> ranges = [];
        foreach (var (slots, sizeBytes) in lists)
        {
            ranges.AddRange(CutIntoSegments(slots, entries));
            excessBytes -= sizeBytes;
            if (excessBytes <= 0)
            {
                break;
            }
        }

        return ranges;
    }

    /// <summary>Cuts at gaps and at a size limit. A larger entry is alone, so no segment exceeds the nodes' limit for a value.</summary>
    private List<SlotRange> CutIntoSegments(IEnumerable<Slot> slots, Entries entries)
    {
        List<SlotRange> ranges = [];
        var freeBytes = 0L;
        foreach (var slot in slots)
        {
            var sizeBytes = SizeOf(entries[slot]);
            if (sizeBytes > freeBytes || ranges[^1].End != slot)
            {
                ranges.Add(new(slot, Count: 0));
                freeBytes = (long)HeadsPerSegment * HeadLimitBytes;
            }

            ranges[^1] = ranges[^1] with { Count = ranges[^1].Count + 1 };
            freeBytes -= sizeBytes;
        }

        return ranges;
    }
}
