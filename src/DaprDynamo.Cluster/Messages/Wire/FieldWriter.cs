using System.Buffers.Binary;
using System.Numerics;
using System.Text;

namespace DaprDynamo.Cluster.Messages.Wire;

/// <summary>The protobuf wire types that are in use.</summary>
internal enum WireType
{
    /// <summary>Seven bits per byte, least significant first. The high bit marks that more bytes follow.</summary>
    Varint = 0,

    /// <summary>8 bytes, little-endian.</summary>
    Fixed64 = 1,

    /// <summary>A length, followed by that many bytes.</summary>
    Delimited = 2,
}

/// <summary>Writes a message in the protobuf wire format.</summary>
/// <param name="buffer">The initial buffer. It is replaced with a larger one when it is full.</param>
/// <param name="copiesLargeValues">Whether large records and values are copied into the buffer too; see
/// <see cref="EncodedMessage"/>.</param>
internal struct FieldWriter(byte[] buffer, bool copiesLargeValues)
{
    /// <summary>Holds the message of a usual batch, which would otherwise allocate every buffer on the way to its size.</summary>
    internal const int ScratchSizeBytes = 64 * 1024;

    private const int SpareSizeBytes = 1024;
    private const int MaxVarintSizeBytes = 10;

    private byte[] _bytes = buffer;
    private ReadOnlyMemory<byte> _largeValue;
    private int _largeValueOffset;

    /// <summary>The number of bytes written so far.</summary>
    internal int Length { get; private set; }

    /// <summary>Returns the message. If it is still in the scratch buffer, it is copied out, so that the buffer can be reused.</summary>
    internal readonly EncodedMessage ToMessage() =>
        new(
            _bytes.Length == ScratchSizeBytes ? _bytes.AsSpan(0, Length).ToArray() : _bytes.AsMemory(0, Length),
            _largeValue,
            _largeValueOffset);

    internal void WriteTag(int number, WireType type) => WriteVarint(((ulong)number << 3) | (ulong)type);

    internal void WriteVarint(ulong value)
    {
        EnsureCapacity(MaxVarintSizeBytes);
        for (; value >= 0x80; value >>= 7)
        {
            _bytes[Length++] = (byte)(value | 0x80);
        }

        _bytes[Length++] = (byte)value;
    }

    internal void WriteNumberField(int number, WireType type, ulong value)
    {
        WriteTag(number, type);
        if (type == WireType.Varint)
        {
            WriteVarint(value);
            return;
        }

        EnsureCapacity(sizeof(ulong));
        BinaryPrimitives.WriteUInt64LittleEndian(_bytes.AsSpan(Length), value);
        Length += sizeof(ulong);
    }

    internal void WriteRaw(ReadOnlyMemory<byte> bytes, bool mayBeLarge)
    {
        if (mayBeLarge && !copiesLargeValues && _largeValue.IsEmpty)
        {
            _largeValue = bytes;
            _largeValueOffset = Length;
            return;
        }

        WriteCopy(bytes.Span);
    }

    internal void WriteCopy(ReadOnlySpan<byte> bytes)
    {
        EnsureCapacity(bytes.Length);
        bytes.CopyTo(_bytes.AsSpan(Length));
        Length += bytes.Length;
    }

    internal void WriteText(string text)
    {
        EnsureCapacity(Encoding.UTF8.GetByteCount(text));
        Length += Encoding.UTF8.GetBytes(text, _bytes.AsSpan(Length));
    }

    /// <summary>Inserts a length prefix for everything that was written since the given offset.</summary>
    internal void InsertLengthPrefix(int start)
    {
        var hasLarge = _largeValueOffset >= start;
        var length = (ulong)(Length - start + (hasLarge ? _largeValue.Length : 0));
        var sizeBytes = (BitOperations.Log2(length | 1) / 7) + 1;
        EnsureCapacity(sizeBytes);
        _bytes.AsSpan(start, Length - start).CopyTo(_bytes.AsSpan(start + sizeBytes));
        _largeValueOffset += hasLarge ? sizeBytes : 0;
        var end = Length + sizeBytes;
        Length = start;
        WriteVarint(length);
        Length = end;
    }

    private void EnsureCapacity(int sizeBytes)
    {
        if (_bytes.Length - Length < sizeBytes)
        {
            // Leave space for the fields that follow a large value, or they would double its buffer.
            Array.Resize(ref _bytes, Math.Max(_bytes.Length * 2, Length + sizeBytes + SpareSizeBytes));
        }
    }
}
