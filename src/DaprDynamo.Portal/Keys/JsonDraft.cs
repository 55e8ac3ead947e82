using System.Buffers.Text;
using System.Text;
using System.Text.Json;
using DaprDynamo.Contracts.PublicApi;
using static System.FormattableString;

namespace DaprDynamo.Portal.Keys;

/// <summary>The result of validating the JSON that a user has typed.</summary>
/// <param name="Value">The parsed value; null if the text is not valid JSON.</param>
/// <param name="Error">The error message; null if the value can be stored.</param>
/// <param name="SizeBytes">The stored size of the value, in bytes.</param>
public sealed record JsonDraft(JsonElement? Value, string? Error, int SizeBytes)
{
    /// <summary>The line of the error, counting from 1; null if there is no error, or the error has no position.</summary>
    public int? ErrorLine { get; init; }

    /// <summary>The maximum size of a value, in bytes of JSON without insignificant white space.</summary>
    public const int MaxSizeBytes = KeyApi.MaxValueSizeBytes;

    // The maximum size of everything but the base64 text in a binary value, in bytes.
    private const int MaxEnvelopeSizeBytes = 1024;

    /// <summary>Parses and validates the text.</summary>
    public static JsonDraft Of(string text)
    {
        if (string.IsNullOrWhiteSpace(text))
        {
            return new(null, "Enter a JSON value.", 0);
        }

        var utf8 = Encoding.UTF8.GetBytes(text);
        if (JsonInput.FindSyntaxError(utf8) is { } error)
        {
            return new(null, error.Message, 0) { ErrorLine = error.Line };
        }

        var value = JsonElement.Parse(utf8, ApiJson.DocumentOptions);
        var sizeBytes = CompactJson.Of(value).Length;
        var sizeError = sizeBytes > MaxSizeBytes && !IsBinaryWithinLimit(value, sizeBytes)
            ? Invariant($"The value has {sizeBytes:N0} bytes; the limit is {MaxSizeBytes:N0}.")
            : null;
        return new(value, sizeError, sizeBytes);
    }

    // Nodes measure a value that consists almost entirely of one data URL by its decoded size.
    private static bool IsBinaryWithinLimit(JsonElement value, int sizeBytes) => BinaryValue.FindIn(value).Any(binary =>
        binary.Bytes.Length <= MaxSizeBytes && sizeBytes - Base64.GetMaxEncodedToUtf8Length(binary.Bytes.Length) <= MaxEnvelopeSizeBytes);
}
