using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.DaprState.Packing;
using DaprDynamo.DaprState.Values;

namespace DaprDynamo.DaprState.Reading;

/// <summary>The value of an instance's metadata key, which decides the instance's layout.</summary>
/// <param name="Entry">The metadata as Dapr sees it.</param>
/// <param name="Head">Null if the instance is absent or unpacked, or if the entry has a problem.</param>
public sealed record StoredMetadata(StateEntry Entry, PackedRecord? Head = null)
{
    public static StoredMetadata Of(Versioned<RawJson> stored)
    {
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
}
