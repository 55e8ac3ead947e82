using System.Buffers.Binary;
using System.IO.Hashing;
using System.Text;
using System.Text.Json;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Node.PublicApi.Requests;

/// <summary>
/// Hashes a JSON value regardless of property order, white space and string escapes, which may differ when a client serializes it again for
/// a retry. Never change the algorithm, because its results are stored with the outcomes of idempotent writes.
/// </summary>
internal static class JsonFingerprint
{
    private static readonly JsonReaderOptions ReaderOptions = new() { MaxDepth = KeyApi.MaxAnswerDepth };

    /// <summary>Returns the hash of a JSON value.</summary>
    /// <param name="json">Valid JSON, at most <see cref="KeyApi.MaxAnswerDepth"/> levels deep.</param>
    internal static ulong Of(ReadOnlySpan<byte> json)
    {
        var reader = new Utf8JsonReader(json, ReaderOptions);
        reader.Read();
        return HashValue(ref reader);
    }

    private static ulong HashValue(ref Utf8JsonReader reader) => reader.TokenType switch
    {
        JsonTokenType.StartObject => HashObject(ref reader),
        JsonTokenType.StartArray => HashArray(ref reader),
        _ => HashToken(ref reader),
    };

    private static ulong HashObject(ref Utf8JsonReader reader)
    {
        // Add up the hashes of the properties, so that their order does not affect the result.
        var sum = 0UL;
        for (reader.Read(); reader.TokenType != JsonTokenType.EndObject; reader.Read())
        {
            var name = HashToken(ref reader);
            reader.Read();
            sum = unchecked(sum + CombineHashes(name, HashValue(ref reader)));
        }

        return CombineHashes((ulong)JsonTokenType.StartObject, sum);
    }

    private static ulong HashArray(ref Utf8JsonReader reader)
    {
        var hash = (ulong)JsonTokenType.StartArray;
        for (reader.Read(); reader.TokenType != JsonTokenType.EndArray; reader.Read())
        {
            hash = CombineHashes(hash, HashValue(ref reader));
        }

        return hash;
    }

    private static ulong HashToken(ref Utf8JsonReader reader) =>
        XxHash3.HashToUInt64(reader.ValueIsEscaped ? Unescaped(ref reader) : reader.ValueSpan, seed: (long)reader.TokenType);

    private static ReadOnlySpan<byte> Unescaped(ref Utf8JsonReader reader)
    {
        try
        {
            return Encoding.UTF8.GetBytes(reader.GetString()!);
        }
        catch (InvalidOperationException)
        {
            // The string has an unpaired surrogate and cannot be unescaped, so hash its raw text. Such a character can only be written as
            // an escape anyway.
            return reader.ValueSpan;
        }
    }

    private static ulong CombineHashes(ulong first, ulong second)
    {
        Span<byte> both = stackalloc byte[2 * sizeof(ulong)];
        BinaryPrimitives.WriteUInt64LittleEndian(both, first);
        BinaryPrimitives.WriteUInt64LittleEndian(both[sizeof(ulong)..], second);
        return XxHash3.HashToUInt64(both);
    }
}
