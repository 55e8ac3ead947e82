using System.Runtime.InteropServices;

namespace DaprDynamo.DaprState.Packing;

/// <summary>
/// The bytes of a <see cref="PackedRecord"/>: a marker, the format number, the execution, the entries, and the segments. The last two are
/// runs of consecutive items. Only a run names its list and first index, so a small entry or a segment adds one byte.
/// </summary>
public static class PackedCodec
{
    // Neither protobuf nor JSON can start with this byte. Behind an earlier state store, Dapr therefore fails to load the instance, and
    // does not take it for an empty one that it may overwrite.
    private const byte Marker = 0x07;
    private const byte Format = 1;

    /// <summary>Returns whether a workflow's value is a packed record of any format, even a corrupt one.</summary>
    public static bool IsPacked(ReadOnlySpan<byte> value) => value is [Marker, ..];

    public static ReadOnlyMemory<byte> Encode(PackedRecord record)
    {
        const int UsualHeaderSizeBytes = 64;
        using var stream = new MemoryStream(
            UsualHeaderSizeBytes + record.Segments.Length + record.Entries.Values.Sum(static value => value.Length + sizeof(int)));
        using var writer = new BinaryWriter(stream);
        writer.Write([Marker, Format]);
        writer.Write(record.Execution);
        WriteRuns(writer, record.Entries.Keys.Order(Slot.Order).Select(static slot => new SlotRange(slot, 1)), entry =>
        {
            var value = record.Entries[entry.First].Span;
            writer.Write7BitEncodedInt(value.Length);
            writer.Write(value);
        });
        WriteRuns(writer, record.Segments, segment => writer.Write7BitEncodedInt(segment.Count));
        return stream.GetBuffer().AsMemory(0, (int)stream.Length);
    }

    /// <returns>A record that shares the value's memory; null if the value is not packed, is corrupt, or has a later format.</returns>
    public static PackedRecord? Decode(ReadOnlyMemory<byte> value)
    {
        if (value.Span is not [Marker, Format, ..])
        {
            return null;
        }

        try
        {
            return DecodeBody(value[2..]);
        }
        catch (Exception corrupt) when (corrupt is EndOfStreamException or FormatException)
        {
            return null;
        }
    }

    private static PackedRecord DecodeBody(ReadOnlyMemory<byte> body)
    {
        var bytes = MemoryMarshal.TryGetArray(body, out var array) ? array : body.ToArray();
        using var stream = new MemoryStream(bytes.Array!, bytes.Offset, bytes.Count);
        using var reader = new BinaryReader(stream);
        var execution = reader.ReadInt64();
        var entries = new Dictionary<Slot, ReadOnlyMemory<byte>>();
        ReadRuns(reader, slot =>
        {
            var sizeBytes = reader.Read7BitEncodedInt();
            Require(sizeBytes >= 0 && sizeBytes <= stream.Length - stream.Position);
            entries[slot] = body.Slice((int)stream.Position, sizeBytes);
            stream.Position += sizeBytes;
            return new(slot, 1);
        });
        var segments = ReadRuns(reader, first => new(first, reader.Read7BitEncodedInt()));
        Require(stream.Position == stream.Length);
        return new(execution, entries, [.. segments]);
    }

    private static void WriteRuns(BinaryWriter writer, IEnumerable<SlotRange> items, Action<SlotRange> writeItem)
    {
        List<List<SlotRange>> runs = [];
        foreach (var item in items)
        {
            if (runs.Count == 0 || runs[^1][^1].End != item.First)
            {
                runs.Add([]);
            }

            runs[^1].Add(item);
        }

        writer.Write7BitEncodedInt(runs.Count);
        foreach (var run in runs)
        {
            writer.Write7BitEncodedInt(run[0].First.List);
            writer.Write7BitEncodedInt(run[0].First.Index);
            writer.Write7BitEncodedInt(run.Count);
            run.ForEach(writeItem);
        }
    }

    private static List<SlotRange> ReadRuns(BinaryReader reader, Func<Slot, SlotRange> readItem)
    {
        List<SlotRange> items = [];
        for (var runsLeft = reader.Read7BitEncodedInt(); runsLeft != 0; runsLeft--)
        {
            var next = new Slot(reader.Read7BitEncodedInt(), reader.Read7BitEncodedInt());
            Require(next.IsValid && (items.Count == 0 || Slot.Order.Compare(items[^1].End, next) <= 0));
            for (var itemsLeft = reader.Read7BitEncodedInt(); itemsLeft != 0; itemsLeft--)
            {
                var item = readItem(next);
                Require(item.Count > 0 && item.End.Plus(-1).IsValid);
                items.Add(item);
                next = item.End;
            }
        }

        return items;
    }

    private static void Require(bool isIntact)
    {
        if (!isIntact)
        {
            throw new FormatException();
        }
    }
}
