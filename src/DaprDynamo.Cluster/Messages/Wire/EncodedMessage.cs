namespace DaprDynamo.Cluster.Messages.Wire;

/// <summary>
/// An encoded message. One record or value, which may be large, is kept apart so that it is copied only once, into the frame.
/// </summary>
/// <param name="Bytes">All other bytes.</param>
/// <param name="LargeValue">The record or value.</param>
/// <param name="LargeValueOffset">The offset in <paramref name="Bytes"/> at which <paramref name="LargeValue"/> belongs.</param>
public readonly record struct EncodedMessage(
    ReadOnlyMemory<byte> Bytes, ReadOnlyMemory<byte> LargeValue = default, int LargeValueOffset = 0)
{
    /// <summary>The size of the whole message, in bytes.</summary>
    public int SizeBytes => Bytes.Length + LargeValue.Length;

    /// <summary>Copies the whole message into a buffer.</summary>
    public void CopyTo(Span<byte> to)
    {
        Bytes.Span[..LargeValueOffset].CopyTo(to);
        LargeValue.Span.CopyTo(to[LargeValueOffset..]);
        Bytes.Span[LargeValueOffset..].CopyTo(to[(LargeValueOffset + LargeValue.Length)..]);
    }

    /// <summary>Copies the whole message into a new array.</summary>
    public byte[] ToArray()
    {
        var bytes = new byte[SizeBytes];
        CopyTo(bytes);
        return bytes;
    }
}
