using System.Buffers;
using System.Buffers.Text;
using System.Text.Json;
using System.Text.Unicode;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.DaprState.Values;

/// <summary>
/// Converts between an application's bytes and the stored JSON. The store removes white space from JSON, so only compact JSON is stored as
/// it is. All other bytes are stored in an envelope: a JSON string that holds a base64 data URL with a reserved media type.
/// </summary>
public static class StateValue
{
    private static readonly JsonReaderOptions ReaderOptions = new() { MaxDepth = KeyApi.MaxValueDepth };

    // Stored values depend on this text, so it must never change.
    private static ReadOnlySpan<byte> EnvelopeStart => "\"data:application/vnd.daprdynamo.state;base64,"u8;

    /// <summary>Returns the JSON to store for an application's value.</summary>
    public static RawJson Encode(ReadOnlyMemory<byte> value)
    {
        // A value that looks like an envelope gets one too. Otherwise, reading it would return its contents.
        if (IsCompactJson(value.Span) && !TryFindBase64(value.Span, out _))
        {
            return new(value);
        }

        var envelope = new byte[EnvelopeStart.Length + Base64.GetMaxEncodedToUtf8Length(value.Length) + 1];
        EnvelopeStart.CopyTo(envelope);
        Base64.EncodeToUtf8(value.Span, envelope.AsSpan(EnvelopeStart.Length), out _, out _);
        envelope[^1] = (byte)'"';
        return new(envelope);
    }

    /// <summary>Returns the application's value: the contents of an envelope, or else the stored JSON itself.</summary>
    public static ReadOnlyMemory<byte> Decode(RawJson stored)
    {
        if (!TryFindBase64(stored.Utf8.Span, out var base64))
        {
            return stored.Utf8;
        }

        var value = new byte[Base64.GetMaxDecodedFromUtf8Length(base64.Length)];
        var status = Base64.DecodeFromUtf8(base64, value, out _, out var sizeBytes);
        return status == OperationStatus.Done ? value.AsMemory(0, sizeBytes) : stored.Utf8;
    }

    /// <summary>Returns whether valid JSON is a string that starts like an envelope.</summary>
    public static bool IsEnvelope(ReadOnlySpan<byte> json) => TryFindBase64(json, out _);

    /// <summary>
    /// Finds the contents of an envelope in valid JSON. Escape sequences are resolved, because a program that copies the value through the
    /// HTTP API may write <c>/</c> as <c>\/</c>, or <c>+</c> as <c>\u002B</c>.
    /// </summary>
    /// <returns>False if the JSON is not a string that starts like an envelope.</returns>
    private static bool TryFindBase64(ReadOnlySpan<byte> json, out ReadOnlySpan<byte> base64)
    {
        var prefix = EnvelopeStart[1..];
        var text = json is [(byte)'"', .. var quoted, _] ? quoted : [];
        if (text.Contains((byte)'\\'))
        {
            text = Unescape(json);
        }

        var isEnvelope = text.StartsWith(prefix);
        base64 = isEnvelope ? text[prefix.Length..] : [];
        return isEnvelope;
    }

    /// <summary>Returns the text of a JSON string; empty if it contains an unpaired surrogate.</summary>
    private static ReadOnlySpan<byte> Unescape(ReadOnlySpan<byte> json)
    {
        var reader = new Utf8JsonReader(json);
        reader.Read();
        var text = new byte[json.Length];
        try
        {
            return text.AsSpan(0, reader.CopyString(text));
        }
        catch (InvalidOperationException)
        {
            return [];
        }
    }

    /// <summary>Returns whether the store accepts the bytes as a value, and returns them unchanged.</summary>
    private static bool IsCompactJson(ReadOnlySpan<byte> value)
    {
        if (!CanStartJson(value) || !Utf8.IsValid(value))
        {
            return false;
        }

        var reader = new Utf8JsonReader(value, ReaderOptions);
        var compact = new ArrayBufferWriter<byte>(value.Length);
        try
        {
            reader.Read();
            CompactJson.Copy(ref reader, compact);
            return compact.WrittenSpan.SequenceEqual(value);
        }
        catch (JsonException)
        {
            return false;
        }
    }

    /// <summary>Checks the first byte, which spares most text and binary values the cost of the parser's exception.</summary>
    private static bool CanStartJson(ReadOnlySpan<byte> value) => !value.IsEmpty && "{[\"-0123456789tfn"u8.Contains(value[0]);
}
