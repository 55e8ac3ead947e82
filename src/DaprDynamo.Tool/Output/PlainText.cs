using System.Globalization;

namespace DaprDynamo.Tool.Output;

/// <summary>
/// Makes untrusted text safe to print, by replacing control characters and line separators with JSON escapes. Any client of the cluster can
/// put such characters in keys and values, which the tool prints and error messages quote.
/// </summary>
internal static class PlainText
{
    /// <summary>Returns the text with control characters and line breaks escaped, so that it prints as a single line.</summary>
    internal static string EscapeControlCharacters(string text) => text.Any(IsUnsafeToPrint) ? string.Concat(text.Select(Escape)) : text;

    /// <summary>Like <see cref="EscapeControlCharacters"/>, but keeps line feeds.</summary>
    internal static string EscapeKeepingLineFeeds(string text) => string.Join('\n', text.Split('\n').Select(EscapeControlCharacters));

    /// <summary>Whether a character is a control character, a line or paragraph separator, or a bidirectional control.</summary>
    internal static bool IsUnsafeToPrint(char letter) => char.IsControl(letter)
        || letter is '\u061c' or '\u200e' or '\u200f' or (>= '\u2028' and <= '\u202e') or (>= '\u2066' and <= '\u2069');

    private static string Escape(char letter) => letter switch
    {
        '\n' => @"\n",
        _ when IsUnsafeToPrint(letter) => string.Create(CultureInfo.InvariantCulture, $"\\u{(int)letter:x4}"),
        _ => letter.ToString(),
    };
}
