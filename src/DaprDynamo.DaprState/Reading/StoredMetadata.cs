using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.DaprState.Packing;
using DaprDynamo.DaprState.Values;

namespace DaprDynamo.DaprState.Reading;

/// <summary>What an instance's metadata key holds, which decides the instance's layout.</summary>
/// <param name="Entry">The metadata as Dapr sees it.</param>
/// <param name="Head">Null if the instance is absent or unpacked, or if the entry has a problem.</param>
public sealed record StoredMetadata(StateEntry Entry, PackedRecord? Head = null)
{
    public static StoredMetadata Of(Versioned<RawJson> stored)
    {
        ArgumentNullException.ThrowIfNull(stored);
        var plain = StateEntry.Of(stored);
        if (stored.HasConflict && stored.Siblings.Any(static sibling => PackedCodec.IsPacked(StateValue.Decode(sibling).Span)))
        {
            return Unreadable("The key metadata of this packed workflow has siblings. Keep the one that the state store has written.");
        }

        if (!PackedCodec.IsPacked(plain.Value.Span))
        {
            return new(plain);
        }

        return PackedCodec.Decode(plain.Value) is { IsHead: true } head
            ? new(plain with { Value = head.Entries[Slot.Metadata], Execution = head.Execution }, head)
            : Unreadable("The key metadata of this packed workflow is corrupt, or a later release has written it.");

        StoredMetadata Unreadable(string problem) => new(plain with { Problem = problem });
    }

    /// <summary>Returns the last part of the key that holds an entry; null if <see cref="ReadOwn"/> knows the entry.</summary>
    internal Slot? Locate(Slot slot) => this switch
    {
        { Head: { } head } => head.FindSegment(slot)?.First,
        { Entry.Problem: null } when slot != Slot.Metadata => slot,
        _ => null,
    };

    internal StateEntry ReadOwn(Slot slot) => Head is null ? Entry : Find(Head, slot) ?? StateEntry.Absent;

    /// <summary>Takes entries from the key that <see cref="Locate"/> has returned for them.</summary>
    /// <returns>Null for each entry that is not there in this layout and execution.</returns>
    internal IEnumerable<StateEntry?> ReadFrom(StateEntry located, IEnumerable<Slot> slots)
    {
        if (Head is null)
        {
            return slots.Select(_ => PackedCodec.IsPacked(located.Value.Span) ? (StateEntry?)null : located);
        }

        var segment = PackedCodec.Decode(located.Value);
        return slots.Select(slot => segment?.Execution == Head.Execution ? Find(segment, slot) : null);
    }

    private StateEntry? Find(PackedRecord record, Slot slot) =>
        record.Entries.TryGetValue(slot, out var value) ? Entry with { Value = value } : null;
}
