using System.Collections.Immutable;

namespace DaprDynamo.DaprState.Packing;

/// <summary>
/// A stored value of a packed workflow. The <i>head</i>, under the instance's metadata key, holds Dapr's metadata, the small recent
/// entries, and the ranges of the segments. A <i>segment</i> holds consecutive entries of one list, under the key of the first. Each entry
/// is in exactly one record, and one that the head does not mention is absent.
/// </summary>
/// <param name="Execution">A random number that changes whenever the history starts again. A segment has that of its head.</param>
/// <param name="Entries">Dapr's values, byte for byte.</param>
/// <param name="Segments">In the order of their slots; empty in a segment.</param>
public sealed record PackedRecord(
    long Execution, IReadOnlyDictionary<Slot, ReadOnlyMemory<byte>> Entries, ImmutableArray<SlotRange> Segments)
{
    private static readonly Comparer<SlotRange> OverlapsAreEqual = Comparer<SlotRange>.Create(static (left, right) =>
        Slot.Order.Compare(left.End, right.First) <= 0 ? -1 : Convert.ToInt32(Slot.Order.Compare(right.End, left.First) <= 0));

    public bool IsHead => Entries.ContainsKey(Slot.Metadata);

    /// <returns>Null if the entry is in this record, or absent.</returns>
    public SlotRange? FindSegment(Slot slot) =>
        Segments.BinarySearch(new SlotRange(slot, 1), OverlapsAreEqual) is >= 0 and var index ? Segments[index] : null;
}
