using System.Text;
using DaprDynamo.DaprState.Packing;
using Google.Protobuf;

namespace DaprDynamo.StateStore.Workflows;

/// <summary>
/// Records in a workflow's metadata which entries are still to be deleted. After a purge, the metadata is empty, which Dapr takes for
/// absent. Otherwise it starts with a protobuf field that Dapr does not know, so that it stays readable through an earlier state store.
/// Dapr's next write of the metadata removes the mark.
/// </summary>
/// <param name="Metadata">The metadata as Dapr wrote it.</param>
/// <param name="FirstStale">The first stale entry of each list that has become shorter.</param>
internal sealed record CleanupMark(ByteString Metadata, IReadOnlyList<Slot> FirstStale)
{
    private const int HeaderSizeBytes = 4;

    internal bool IsPurge => Metadata.IsEmpty;

    // Field 50,000, length-delimited. The names of all lists fit into the 127 bytes that a length of one byte allows.
    private static ReadOnlySpan<byte> Tag => [0x82, 0xB5, 0x18];

    internal static ByteString Write(ByteString metadata, IEnumerable<Slot> stale)
    {
        var firstStale = stale.GroupBy(static entry => entry.List).Select(static list => list.MinBy(static entry => entry.Index));
        var names = Encoding.UTF8.GetBytes(string.Join(' ', firstStale));
        return metadata.IsEmpty ? metadata : ByteString.CopyFrom([.. Tag, (byte)names.Length, .. names, .. metadata.Span]);
    }

    /// <returns>Null if the value has no mark.</returns>
    internal static CleanupMark? Read(ByteString value)
    {
        if (value.IsEmpty)
        {
            return new(value, []);
        }

        var bytes = value.Span;
        if (!bytes.StartsWith(Tag) || bytes.Length <= HeaderSizeBytes || bytes.Length <= HeaderSizeBytes + bytes[Tag.Length])
        {
            return null;
        }

        var end = HeaderSizeBytes + bytes[Tag.Length];
        var names = Encoding.UTF8.GetString(bytes[HeaderSizeBytes..end]).Split(' ');
        return new(ByteString.CopyFrom(bytes[end..]), [.. names.Select(static name => Slot.Parse(name)).OfType<Slot>()]);
    }

    internal bool IsStale(Slot entry) => FirstStale.Any(first => first.List == entry.List && first.Index <= entry.Index);
}
