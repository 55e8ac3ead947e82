using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Backup.Formats;

/// <summary>Converts CSV cells to JSON values. Numbers are converted as text, so they lose no digits.</summary>
/// <param name="options">The decimal mark, and the names of options for messages.</param>
/// <param name="marks">Receives the decimal marks of the numbers, unless the options name one.</param>
internal sealed partial class CellConverter(ImportOptions options, DecimalMarkCheck marks)
{
    /// <summary>How PostgreSQL's and MySQL's text formats write null.</summary>
    internal const string SqlNull = @"\N";

    private const string Sign = @"^(?<sign>[+\-\u2212])?";
    private const string Exponent = @"(?<exponent>[eE][+\-]?[0-9]+)?\z";
    private const string GroupMarks = @" '\u00A0\u202F\u2019";
    private const string FirstGroup = "[1-9][0-9]{0,2}";
    private const string Group = "[0-9]{3}";

    [GeneratedRegex($@"{Sign}(?=\.?[0-9])(?<whole>{FirstGroup}([,{GroupMarks}]{Group})+|[0-9]*)(\.(?<fraction>[0-9]+))?{Exponent}")]
    private static partial Regex NumberWithDecimalPoint { get; }

    [GeneratedRegex($@"{Sign}(?=,?[0-9])(?<whole>{FirstGroup}([.{GroupMarks}]{Group})+|[0-9]*)(,(?<fraction>[0-9]+))?{Exponent}")]
    private static partial Regex NumberWithDecimalComma { get; }

    /// <summary>Writes a cell as a value of a type. An empty cell becomes <c>null</c>, unless the type is text.</summary>
    /// <returns>Null on success. Otherwise the problem, and <c>null</c> was written.</returns>
    internal string? Write(Utf8JsonWriter json, long line, string column, string cell, CellType type)
    {
        // Escaping can make text six times as large, so text that cannot fit a value even as base64 is not converted.
        if (type == CellType.Text && MinJsonSizeOf(cell) > options.MaxValueSizeBytes * 3 / 2)
        {
            json.WriteNullValue();
            return $"Column {ImportMessage.Quote(column)} has {cell.Length:N0} characters, "
                + $"but a value can have at most {options.MaxValueSizeBytes:N0} bytes as JSON.";
        }

        if (type == CellType.Text)
        {
            json.WriteStringValue(cell);
            return null;
        }

        var text = cell.Trim();
        var (converted, problem) = type switch
        {
            _ when text is "" or SqlNull => ("null", null),
            CellType.Number => ConvertNumber(line, column, text),
            CellType.Boolean => ConvertBoolean(text),
            _ => CheckJson(text),
        };

        // The overload for strings would reserve three bytes per character.
        json.WriteRawValue(Encoding.UTF8.GetBytes(converted ?? "null"), skipInputValidation: true);
        return problem is null ? null : $"{ImportMessage.Quote(cell)} in column {ImportMessage.Quote(column)} {problem}";
    }

    // The control characters from backspace to carriage return mostly have shorter escapes, so they count as one byte.
    private static long MinJsonSizeOf(string text) =>
        text.Length + (5L * text.Count(static letter => letter is < '\b' or (> '\r' and < ' ')));

    private static (string? Json, string? Problem) ConvertBoolean(string text) => text.ToUpperInvariant() switch
    {
        "TRUE" or "T" or "YES" or "1" => ("true", null),
        "FALSE" or "F" or "NO" or "0" => ("false", null),
        _ => (null, "is not a boolean. Use true or false, t or f, yes or no, or 1 or 0."),
    };

    private static (string? Json, string? Problem) CheckJson(string text)
    {
        // A spreadsheet saves the cells true and false in capital letters.
        if (text is "TRUE" or "FALSE")
        {
            return ConvertBoolean(text);
        }

        // The row adds one level.
        var error = JsonInput.FindSyntaxError(Encoding.UTF8.GetBytes(text), KeyApi.MaxAnswerDepth - 1);
        return error is null ? (text, null) : (null, $"is not valid JSON: {error.Cause}.");
    }

    /// <returns>The number as JSON; null if the text is not a number with this decimal mark.</returns>
    private static string? ReadNumber(string text, DecimalMark mark)
    {
        var number = (mark == DecimalMark.Point ? NumberWithDecimalPoint : NumberWithDecimalComma).Match(text);
        if (!number.Success)
        {
            return null;
        }

        var sign = number.Groups["sign"].Value is "" or "+" ? "" : "-";
        var whole = string.Concat(number.Groups["whole"].Value.Where(char.IsAsciiDigit)).TrimStart('0').PadLeft(1, '0');
        var fraction = number.Groups["fraction"] is { Success: true } digits ? $".{digits.Value}" : "";
        return sign + whole + fraction + number.Groups["exponent"].Value;
    }

    private static string NameOf(DecimalMark mark) => mark == DecimalMark.Comma ? "comma" : "point";

    private (string? Json, string? Problem) ConvertNumber(long line, string column, string text)
    {
        if (options.DecimalMark is { } mark)
        {
            return ReadNumber(text, mark) is { } json ? (json, null) : (null, $"is not a number with a decimal {NameOf(mark)}.");
        }

        var withPoint = ReadNumber(text, DecimalMark.Point);
        var withComma = ReadNumber(text, DecimalMark.Comma);
        if (withPoint == withComma)
        {
            return (withPoint, withPoint is null ? "is not a number." : null);
        }

        if (withPoint is null || withComma is null)
        {
            marks.Show(column, withPoint is null ? DecimalMark.Comma : DecimalMark.Point);
            return (withPoint ?? withComma, null);
        }

        var isComma = text.Contains(',', StringComparison.Ordinal);
        marks.Assume(column, isComma ? DecimalMark.Comma : DecimalMark.Point, line, text);
        return (isComma ? withComma : withPoint, null);
    }
}
