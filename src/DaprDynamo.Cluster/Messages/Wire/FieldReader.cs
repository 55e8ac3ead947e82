using System.Buffers.Binary;

namespace DaprDynamo.Cluster.Messages.Wire;

/// <summary>
/// Reads a message in the protobuf wire format. Fields must be requested in ascending order of their numbers, which is how all releases
/// write them. Fields that are not requested, such as those of newer releases, are skipped.
/// </summary>
internal ref struct FieldReader(ReadOnlyMemory<byte> message)
{
    private readonly ReadOnlySpan<byte> _bytes = message.Span;
    private int _position;

    // The number of the field at the current position if a search has already seen it, and otherwise 0. A message has one of many
    // alternative fields, and each alternative would otherwise parse that field again.
    private ulong _nextNumber;

    internal readonly bool IsAtEnd => _position == _bytes.Length;

    internal ulong NumericValue { get; private set; }

    internal ReadOnlyMemory<byte> Bytes { get; private set; }

    /// <summary>Skips fields with lower numbers, and reads the next field with this number.</summary>
    /// <exception cref="InvalidDataException">The message is malformed.</exception>
    /// <returns>False if there is no such field.</returns>
    internal bool TryReadField(int number)
    {
        while (!IsAtEnd && _nextNumber <= (ulong)number)
        {
            _nextNumber = 0;
            var start = _position;
            var next = ReadField();
            if (next == (ulong)number)
            {
                return true;
            }

            if (next > (ulong)number)
            {
                _position = start;
                _nextNumber = next;
            }
        }

        return false;
    }

    /// <summary>Returns how often <see cref="TryReadField"/> would succeed, without advancing.</summary>
    internal readonly int CountFields(int number)
    {
        var ahead = this;
        var count = 0;
        while (ahead.TryReadField(number))
        {
            count++;
        }

        return count;
    }

    internal ulong ReadVarint()
    {
        var value = 0UL;
        for (var shift = 0; shift < 64 && !IsAtEnd; shift += 7)
        {
            var next = _bytes[_position++];
            value |= (ulong)(next & 0x7f) << shift;
            if (next < 0x80)
            {
                return value;
            }
        }

        throw CreateMalformedException();
    }

    internal ReadOnlyMemory<byte> ReadRemaining() => ReadBytes((ulong)(_bytes.Length - _position));

    private static InvalidDataException CreateMalformedException() => new("Malformed message from a peer.");

    private ulong ReadField()
    {
        var tag = ReadVarint();
        NumericValue = 0;
        Bytes = default;
        switch ((WireType)(tag & 7))
        {
            case WireType.Varint:
                NumericValue = ReadVarint();
                break;
            case WireType.Fixed64:
                NumericValue = BinaryPrimitives.ReadUInt64LittleEndian(ReadBytes(sizeof(ulong)).Span);
                break;
            case WireType.Delimited:
                Bytes = ReadBytes(ReadVarint());
                break;
            default:
                throw CreateMalformedException();
        }

        return tag >> 3;
    }

    private ReadOnlyMemory<byte> ReadBytes(ulong sizeBytes)
    {
        var part = sizeBytes <= (ulong)(_bytes.Length - _position)
            ? message.Slice(_position, (int)sizeBytes)
            : throw CreateMalformedException();
        _position += part.Length;
        return part;
    }
}
