using System.Globalization;
using System.Text;

namespace DaprDynamo.Backup.Formats;

/// <summary>Parses options that users type, so that the command line and the portal accept the same text.</summary>
public static class ImportOptionParser
{
    /// <summary>Returns the encoding with a name or a code page number. It rejects invalid bytes instead of replacing them.</summary>
    /// <exception cref="FormatException">There is no such encoding.</exception>
    public static Encoding ParseEncoding(string text)
    {
        var name = text.Trim();
        var number = name.StartsWith("cp", StringComparison.OrdinalIgnoreCase) ? name[2..] : name;
        var (encoder, decoder) = (EncoderFallback.ExceptionFallback, DecoderFallback.ExceptionFallback);
        var legacy = CodePagesEncodingProvider.Instance;
        try
        {
            return int.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var codePage) && codePage > 0
                ? legacy.GetEncoding(codePage, encoder, decoder) ?? Encoding.GetEncoding(codePage, encoder, decoder)
                : legacy.GetEncoding(name, encoder, decoder) ?? Encoding.GetEncoding(name, encoder, decoder);
        }
        catch (Exception unknown) when (unknown is ArgumentException or NotSupportedException)
        {
            throw new FormatException(
                $"'{text}' is not an encoding. Examples: utf-8, windows-1250, windows-1251, macintosh, shift_jis, gbk.", unknown);
        }
    }

    /// <summary>Parses a delimiter: one punctuation character, or <c>tab</c>.</summary>
    /// <exception cref="FormatException">The text cannot separate cells.</exception>
    public static char ParseDelimiter(string text) => text switch
    {
        "tab" or @"\t" or "\t" => '\t',
        [> ' ' and <= '~' and not '"' and var mark] when !char.IsAsciiLetterOrDigit(mark) => mark,
        _ => throw new FormatException($"'{text}' is not a delimiter. Use one punctuation character, such as ';', or 'tab'."),
    };

    /// <summary>Parses <c>double</c> or <c>none</c>, for <see cref="ImportOptions.HasQuoting"/>.</summary>
    /// <exception cref="FormatException">The text is neither.</exception>
    public static bool ParseQuotes(string text) => text?.Trim().ToUpperInvariant() switch
    {
        "DOUBLE" => true,
        "NONE" => false,
        _ => throw new FormatException($"'{text}' does not name the quotes around cells. Use 'double' or 'none'."),
    };

    /// <summary>Checks the name of a column or property. Names match regardless of white space, so none needs a line break.</summary>
    /// <exception cref="FormatException">The name is blank, or contains a control character.</exception>
    public static string ParseName(string text) => string.IsNullOrWhiteSpace(text) || text.Any(char.IsControl)
        ? throw new FormatException($"'{text}' is not the name of a column or property.")
        : text;

    /// <summary>Parses a comma-separated list of column names.</summary>
    /// <exception cref="FormatException">A name is empty or occurs twice.</exception>
    public static IReadOnlyList<string> ParseColumns(string text)
    {
        var names = text.Split(',', StringSplitOptions.TrimEntries);
        return names.Contains("") || names.Distinct(StringComparer.Ordinal).Count() < names.Length
            ? throw new FormatException($"'{text}' is not a list of different column names, such as id,name,city.")
            : Array.ConvertAll(names, ParseName);
    }

    /// <summary>Parses a comma-separated list of column types, such as <c>age=number,active=boolean</c>.</summary>
    /// <exception cref="FormatException">An item lacks a column or a known type.</exception>
    public static IReadOnlyList<(string Column, CellType Type)> ParseTypes(string text) =>
        [.. text.Split(',', StringSplitOptions.TrimEntries).Select(ParseType)];

    /// <summary>Parses <c>point</c> or <c>comma</c>.</summary>
    /// <exception cref="FormatException">The text is neither.</exception>
    public static DecimalMark ParseDecimalMark(string text) => text?.Trim().ToUpperInvariant() switch
    {
        "POINT" or "." => DecimalMark.Point,
        "COMMA" or "," => DecimalMark.Comma,
        _ => throw new FormatException($"'{text}' is not a decimal mark. Use 'point' or 'comma'."),
    };

    /// <summary>Parses <c>key</c>, <c>value</c> or <c>key,value</c>.</summary>
    /// <exception cref="FormatException">The text is none of these.</exception>
    public static Base64Parts ParseBase64Parts(string text) =>
        text.ToUpperInvariant().Split(',', StringSplitOptions.TrimEntries) switch
        {
            ["KEY"] => Base64Parts.Key,
            ["VALUE"] => Base64Parts.Value,
            ["KEY", "VALUE"] or ["VALUE", "KEY"] => Base64Parts.Key | Base64Parts.Value,
            _ => throw new FormatException($"'{text}' does not name the parts in base64. Use 'key', 'value' or 'key,value'."),
        };

    private static (string Column, CellType Type) ParseType(string item)
    {
        var split = item.LastIndexOf('=');
        CellType? type = item[(split + 1)..].Trim().ToUpperInvariant() switch
        {
            "STRING" => CellType.Text,
            "NUMBER" => CellType.Number,
            "BOOLEAN" => CellType.Boolean,
            "JSON" => CellType.Json,
            _ => null,
        };
        return split > 0 && type is not null
            ? (item[..split].Trim(), type.Value)
            : throw new FormatException($"'{item}' is not a column with a type, such as age=number. Types: string, number, boolean, json.");
    }
}
