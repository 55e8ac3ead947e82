using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Storage.Database;

namespace DaprDynamo.Storage;

/// <summary>The parts of a key's state that a reader needs.</summary>
[Flags]
internal enum KeyParts : byte
{
    None = 0,
    Record = 1,
    Register = 2,
    Both = Record | Register,
}

/// <summary>
/// Converts a <see cref="CachedKeyState"/> to and from the bytes that the cache holds: a header, the encoded record and the encoded
/// register. They never leave the process.
/// </summary>
internal static class PackedKeyState
{
    private static int HeaderSizeBytes => Unsafe.SizeOf<Header>();

    /// <summary>Encodes a state. The parts that it does not know are copied from an older one, without decoding them.</summary>
    /// <param name="older">The bytes of the older state; empty for none.</param>
    /// <returns>The number of bytes written; null if they do not fit.</returns>
    public static int? TryWrite(CachedKeyState state, ReadOnlySpan<byte> older, Span<byte> destination)
    {
        var header = older.IsEmpty ? default : MemoryMarshal.Read<Header>(older);
        var content = older.IsEmpty ? [] : older[HeaderSizeBytes..];
        var record = content[..header.RecordSizeBytes];
        var register = content[header.RecordSizeBytes..];
        if (state.IsRecordCached)
        {
            record = state.Record is null ? [] : RecordCodec.Encode(state.Record.Versions).Span;
            header = header with { ActorEpoch = state.Record?.ActorEpoch ?? 0, ChangedAtMs = state.Record?.ChangedAtMs ?? 0 };
            header = header with { Known = header.Known | KeyParts.Record };
        }

        if (state.IsRegisterCached)
        {
            register = state.Register is null ? [] : state.Register.Bytes.Span;
            header = header with { HasRegister = state.Register is not null, Known = header.Known | KeyParts.Register };
        }

        var sizeBytes = HeaderSizeBytes + record.Length + register.Length;
        if (sizeBytes > destination.Length)
        {
            return null;
        }

        MemoryMarshal.Write(destination, header with { RecordSizeBytes = (ushort)record.Length });
        record.CopyTo(destination[HeaderSizeBytes..]);
        register.CopyTo(destination[(HeaderSizeBytes + record.Length)..]);
        return sizeBytes;
    }

    /// <summary>Decodes copies of the wanted parts. The others are unknown in the result.</summary>
    public static CachedKeyState Read(ReadOnlySpan<byte> bytes, KeyParts wanted)
    {
        var header = MemoryMarshal.Read<Header>(bytes);
        var parts = header.Known & wanted;
        var content = bytes[HeaderSizeBytes..];
        var record = parts.HasFlag(KeyParts.Record) ? CachedKeyState.Of(ReadRecord(header, content[..header.RecordSizeBytes])) : default;
        return parts.HasFlag(KeyParts.Register)
            ? record.OverlayOn(CachedKeyState.Of(ReadRegister(header, content[header.RecordSizeBytes..])))
            : record;
    }

    private static StoredRecord? ReadRecord(Header header, ReadOnlySpan<byte> bytes) =>
        bytes.IsEmpty ? null : new(RecordCodec.Decode(bytes.ToArray(), skipChecksum: true), header.ActorEpoch, header.ChangedAtMs);

    private static StoredRegister? ReadRegister(Header header, ReadOnlySpan<byte> bytes) => header.HasRegister switch
    {
        false => null,
        true when bytes.IsEmpty => StoredRegister.Corrupt,
        true => new(bytes.ToArray()),
    };

    [StructLayout(LayoutKind.Sequential, Pack = 1)]
    private readonly record struct Header(ulong ActorEpoch, long ChangedAtMs, ushort RecordSizeBytes, KeyParts Known, bool HasRegister);
}
