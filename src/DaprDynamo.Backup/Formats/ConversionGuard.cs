using System.Text.Json;
using System.Text.RegularExpressions;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Backup.Formats;

/// <summary>
/// Keeps a spreadsheet from changing exported text, as it does with <c>00123</c>, long numbers and anything that resembles a date. Quotes
/// do not prevent that, and a formula such as <c>="00123"</c> survives only one saving, so the text gets a leading apostrophe. Text that
/// a spreadsheet cannot keep at all follows the apostrophe as a JSON string. The result also passes through <see cref="FormulaGuard"/>.
/// </summary>
internal static partial class ConversionGuard
{
    /// <summary>
    /// The first header cell of a guarded table. A spreadsheet that removes leading apostrophes also removes this one, so the table then
    /// counts as unguarded.
    /// </summary>
    internal const string KeyHeader = "'" + ExportColumns.Key;

    // Excel saves a number with more than 11 digits as 1.23E+11. Fractions depend on the locale: in German, 1.5 is a date.
    [GeneratedRegex(@"^(0|-?[1-9][0-9]{0,10})\z")]
    private static partial Regex StableNumber { get; }

    // Numbers, dates and times have too many local forms to list, but each has a digit. None starts like a JSON object, array or string.
    [GeneratedRegex(@"^'|^(?![{\[""])\D*\d|^(true|false)\z", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex NeedsApostrophe { get; }

    // Spreadsheets drop or replace control characters other than LF, and save outer spaces without the quotes that protect them.
    [GeneratedRegex(@"^\s|\s\z|[\p{Cc}-[\n]]")]
    private static partial Regex NeedsEscapes { get; }

    /// <inheritdoc cref="FormulaGuard.Add" path="/param"/>
    internal static string Add(string text, bool isFirstInRow)
    {
        if (StableNumber.IsMatch(text))
        {
            return FormulaGuard.Add(text, isFirstInRow);
        }

        if (NeedsEscapes.IsMatch(text))
        {
            return GuardFormulas($"'{JsonSerializer.Serialize(text, ApiJson.Options)}");
        }

        // One apostrophe is enough, so none is added to text that gets one as a formula.
        var guarded = GuardFormulas(text);
        var isCovered = guarded.StartsWith('\'') && !text.StartsWith('\'');
        return NeedsApostrophe.IsMatch(text) && !isCovered ? GuardFormulas($"'{text}") : guarded;

        static string GuardFormulas(string cell) => FormulaGuard.Add(cell, isFirstInRow: true);
    }

    /// <summary>Reverses <see cref="Add"/>. A cell that a user typed without an apostrophe is unchanged.</summary>
    internal static string Remove(string cell) => FormulaGuard.Remove(cell) switch
    {
        ['\'', '"', .., '"'] and var escaped => Unescape(escaped[1..]),
        ['\'', .. var text] => text,
        var text => text,
    };

    private static string Unescape(string json)
    {
        try
        {
            return JsonSerializer.Deserialize<string>(json, ApiJson.Options)!;
        }
        catch (JsonException)
        {
            // A user typed the cell, so its quotes are text.
            return json;
        }
    }
}
