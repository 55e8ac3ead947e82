using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Backup.Formats;

/// <summary>Converts CSV cells to JSON values. Numbers are converted as text, so they lose no digits.</summary>
/// <param name="options">The decimal mark, and the names of options for messages.</param>
/// <param name="delimiter">The file's delimiter. Semicolons are typical of regions in which <c>1.234</c> is a whole number.</param>
internal sealed partial class CellConverter(ImportOptions options, char delimiter)
{
    private const string Sign = @"^(?<sign>[+\-\u2212])?";
    private const string Exponent = @"(?<exponent>[eE][+\-]?[0-9]+)?\z";
    private const string GroupMarks = @" '\u00A0\u202F\u2019";
    private const string FirstGroup = "[1-9][0-9]{0,2}";
    private const string Group = "[0-9]{3}";

    [GeneratedRegex($@"{Sign}(?=\.?[0-9])(?<whole>[0-9]*)(\.(?<fraction>[0-9]+))?{Exponent}")]
    private static partial Regex PlainNumber { get; }

    [GeneratedRegex($@"{Sign}(?=\.?[0-9])(?<whole>{FirstGroup}([,{GroupMarks}]{Group})+|[0-9]*)(\.(?<fraction>[0-9]+))?{Exponent}")]
    private static partial Regex NumberWithDecimalPoint { get; }

    [GeneratedRegex($@"{Sign}(?=,?[0-9])(?<whole>{FirstGroup}([.{GroupMarks}]{Group})+|[0-9]*)(,(?<fraction>[0-9]+))?{Exponent}")]
    private static partial Regex NumberWithDecimalComma { get; }

    /// <summary>Writes a cell as a value of a type. An empty cell becomes <c>null</c>, unless the type is text.</summary>
    /// <returns>Null on success. Otherwise the problem, and nothing was written.</returns>
    internal string? Write(Utf8JsonWriter json, string column, string cell, CellType type)
    {
        if (type == CellType.Text)
        {
            json.WriteStringValue(cell);
            return null;
        }

        var text = cell.Trim();
        var (converted, problem) = type switch
        {
            _ when text.Length == 0 => ("null", null),
            CellType.Number => ConvertNumber(text),
            CellType.Boolean => ConvertBoolean(text),
            _ => CheckJson(text),
        };
        if (converted is null)
        {
            return $"{ImportMessage.Quote(cell)} in column {ImportMessage.Quote(column)} {problem}";
        }

        json.WriteRawValue(converted, skipInputValidation: true);
        return null;
    }

    private static (string? Json, string? Problem) ConvertBoolean(string text) => text.ToUpperInvariant() switch
    {
        "TRUE" or "YES" or "1" => ("true", null),
        "FALSE" or "NO" or "0" => ("false", null),
        _ => (null, "is not a boolean. Use true or false, yes or no, or 1 or 0."),
    };

    private static (string? Json, string? Problem) CheckJson(string text)
    {
        // A spreadsheet saves the cells true and false in capital letters.
        if (text is "TRUE" or "FALSE")
        {
            return ConvertBoolean(text);
        }

        var error = JsonInput.FindSyntaxError(Encoding.UTF8.GetBytes(text), KeyApi.MaxAnswerDepth);
        return error is null ? (text, null) : (null, $"is not valid JSON: {error.Cause}.");
    }

    private (string? Json, string? Problem) ConvertNumber(string text)
    {
        var number = (options.DecimalMark switch
        {
            DecimalMark.Point => NumberWithDecimalPoint,
            DecimalMark.Comma => NumberWithDecimalComma,
            _ => PlainNumber,
        }).Match(text);
        if (options.DecimalMark is null && NeedsDecimalMark(text, number.Success))
        {
            return (null, $"depends on the decimal mark. Set {options.Names.DecimalMark} to 'point' (1,234.5) or 'comma' (1.234,5).");
        }

        if (!number.Success)
        {
            var mark = options.DecimalMark == DecimalMark.Comma ? "comma" : "point";
            return (null, options.DecimalMark is null ? "is not a number." : $"is not a number with a decimal {mark}.");
        }

        var sign = number.Groups["sign"].Value is "" or "+" ? "" : "-";
        var whole = string.Concat(number.Groups["whole"].Value.Where(char.IsAsciiDigit)).TrimStart('0').PadLeft(1, '0');
        var fraction = number.Groups["fraction"] is { Success: true } digits ? $".{digits.Value}" : "";
        return (sign + whole + fraction + number.Groups["exponent"].Value, null);
    }

    private bool NeedsDecimalMark(string text, bool isPlainNumber) => isPlainNumber
        ? delimiter == ';' && text.Contains('.', StringComparison.Ordinal) && NumberWithDecimalComma.IsMatch(text)
        : NumberWithDecimalPoint.IsMatch(text) || NumberWithDecimalComma.IsMatch(text);
}
