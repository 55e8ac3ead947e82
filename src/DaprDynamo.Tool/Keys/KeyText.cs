using System.Text.Json;
using DaprDynamo.Tool.Output;

namespace DaprDynamo.Tool.Keys;

/// <summary>
/// Converts between keys and their one-line form in the tool's output and arguments. A key that contains control characters or line breaks
/// is written as a quoted JSON string. So is a key that already looks like such a string, which keeps the form unambiguous. All other keys
/// are written unchanged.
/// </summary>
internal static class KeyText
{
    /// <summary>Returns the text to print for a key.</summary>
    internal static string Format(string key) => NeedsQuotes(key) ? Quote(key) : key;

    /// <summary>Returns the words that follow "keys" in a message, such as " with the prefix 'a/'"; empty for all keys.</summary>
    internal static string DescribePrefix(string prefix) => prefix.Length > 0 ? $" with the prefix '{Format(prefix)}'" : "";

    /// <summary>Returns the key that an argument names: the inverse of <see cref="Format"/>.</summary>
    internal static string Parse(string text) => Unquote(text) ?? text;

    private static bool NeedsQuotes(string key) => key.Any(PlainText.IsUnsafeToPrint) || Unquote(key) is not null;

    private static string Quote(string key)
    {
        var escaped = key.Replace(@"\", @"\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal);
        return $"\"{PlainText.EscapeControlCharacters(escaped)}\"";
    }

    /// <summary>Reverses the quoting that <see cref="Format"/> applies to a key.</summary>
    /// <returns>The original key; null if the text is not a key that was quoted.</returns>
    private static string? Unquote(string text)
    {
        if (text is not ['"', .., '"'])
        {
            return null;
        }

        try
        {
            var key = JsonElement.Parse(text).GetString()!;
            return Quote(key) == text && NeedsQuotes(key) ? key : null;
        }
        catch (Exception invalid) when (invalid is JsonException or InvalidOperationException or ArgumentException)
        {
            return null;
        }
    }
}
