using System.Globalization;
using System.Text.Json;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Portal.Keys;

/// <summary>A value as a user writes it, and what is wrong with it.</summary>
/// <param name="Value">The value; null when the text is no value.</param>
/// <param name="Trouble">What is wrong, in a sentence; null when nothing is.</param>
/// <param name="SizeBytes">What the value takes in the store, in bytes.</param>
public sealed record JsonDraft(JsonElement? Value, string? Trouble, int SizeBytes)
{
    /// <summary>The line of the text that is wrong, from 1; null when none is, or not a single one.</summary>
    public int? WrongLine { get; init; }

    /// <summary>The most a value may take, in bytes of JSON without insignificant white space.</summary>
    public const int MaxSizeBytes = KeyApi.MaxValueSizeBytes;

    /// <summary>Reads what a user has written.</summary>
    public static JsonDraft Of(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        try
        {
            var value = JsonElement.Parse(text, ApiJson.DocumentOptions);
            var sizeBytes = CompactJson.Of(value).Length;
            return new(value, sizeBytes > MaxSizeBytes ? Text($"The value has {sizeBytes:N0} bytes; the limit is {MaxSizeBytes:N0}.") : null, sizeBytes);
        }
        catch (JsonException wrong)
        {
            // What is JSON and yet no value the store takes has no place in the text.
            var message = wrong.LineNumber is null ? wrong.Message
                : text.Trim().Length == 0 ? "Enter a JSON value."
                : Text($"Invalid JSON at line {wrong.LineNumber + 1}, column {wrong.BytePositionInLine + 1}.");
            return new(null, message, 0)
            {
                WrongLine = (int?)wrong.LineNumber + 1,
            };
        }
    }

    private static string Text(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}
