using System.Buffers;
using System.Buffers.Binary;
using System.Buffers.Text;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Core.Versioning;

/// <summary>
/// The <c>ETag</c> of a key: a 128-bit hash of the dots of its current values. Replicas with the same values compute the same tag, and
/// every write changes it.
/// </summary>
/// <param name="High">The first 64 bits.</param>
/// <param name="Low">The other 64 bits.</param>
public readonly record struct RecordTag(ulong High, ulong Low)
{
    private const int SizeBytes = 2 * sizeof(ulong);
    private const int Base64Length = 22;

    [ThreadStatic]
    private static ArrayBufferWriter<byte>? _buffer;

    /// <summary>Computes the tag of a record; null if the key has no value.</summary>
    public static RecordTag? Of(DottedVersionVectorSet record)
    {
        if (!record.IsLive)
        {
            return null;
        }

        var buffer = _buffer ??= new(256);
        buffer.ResetWrittenCount();
        foreach (var sibling in record.Siblings)
        {
            VersionVectorCodec.Write(buffer, sibling.Dot);
        }

        Span<byte> hash = stackalloc byte[Md5.HashSizeBytes];
        Md5.HashData(buffer.WrittenSpan, hash);
        return new(BinaryPrimitives.ReadUInt64BigEndian(hash), BinaryPrimitives.ReadUInt64BigEndian(hash[sizeof(ulong)..]));
    }

    /// <summary>Parses the output of <see cref="ToString"/>. Returns false for any other text, which cannot match any key's tag.</summary>
    public static bool TryParse(ReadOnlySpan<char> text, out RecordTag tag)
    {
        Span<byte> bytes = stackalloc byte[SizeBytes];
        tag = default;
        var hasValidForm = text.Length == Base64Length && Base64Url.IsValid(text, out var size) && size == SizeBytes;
        if (!hasValidForm || !Base64Url.TryDecodeFromChars(text, bytes, out _))
        {
            return false;
        }

        tag = new(BinaryPrimitives.ReadUInt64BigEndian(bytes), BinaryPrimitives.ReadUInt64BigEndian(bytes[sizeof(ulong)..]));

        // Accept the text only if it is exactly what ToString produces. The last base64 character has unused bits, so several texts could
        // otherwise decode to the same tag.
        return text.SequenceEqual(tag.ToString());
    }

    /// <summary>The tag in 22 characters of URL-safe base64, without quotes.</summary>
    public override string ToString() => string.Create(Base64Length, this, static (text, tag) => tag.WriteTo(text));

    /// <summary>The text of <see cref="ToString"/> in quotation marks, as the <c>ETag</c> header requires.</summary>
    public string ToQuotedString() => string.Create(Base64Length + 2, this, static (text, tag) =>
    {
        text.Fill('"');
        tag.WriteTo(text[1..^1]);
    });

    private void WriteTo(Span<char> text)
    {
        Span<byte> bytes = stackalloc byte[SizeBytes];
        BinaryPrimitives.WriteUInt64BigEndian(bytes, High);
        BinaryPrimitives.WriteUInt64BigEndian(bytes[sizeof(ulong)..], Low);
        Base64Url.EncodeToChars(bytes, text);
    }
}
