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

    /// <returns>The number of bytes written; null if they do not fit.</returns>
    public static int? TryWrite(CachedKeyState state, Span<byte> destination)
    {
        var record = state.Record is null ? default : RecordCodec.Encode(state.Record.Versions).Span;
        var register = state.Register is null ? default : state.Register.Bytes.Span;
        var sizeBytes = HeaderSizeBytes + record.Length + register.Length;
        if (sizeBytes > destination.Length)
        {
            return null;
        }

        var known = (state.IsRecordCached ? KeyParts.Record : 0) | (state.IsRegisterCached ? KeyParts.Register : 0);
        MemoryMarshal.Write(destination, new Header(
            state.Record?.ActorEpoch ?? 0, state.Record?.ChangedAtMs ?? 0, (ushort)record.Length, known, state.Register is not null));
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
