using System.Text.RegularExpressions;

namespace DaprDynamo.Portal.Keys;

/// <summary>Builds the filter that finds the keys which have the same member as an open value.</summary>
internal static partial class MemberFilter
{
    [GeneratedRegex("""\A"[A-Za-z_][A-Za-z0-9_]*"\z""")]
    private static partial Regex PlainName { get; }

    /// <summary>Returns the filter for a line with a scalar. An element of an array may be at any position in other values.</summary>
    /// <returns>Null if no filter can express it, for example because the text is too long.</returns>
    internal static string? Of(JsonLines lines, int number)
    {
        // Names and literals are copied as JSON, which JSONPath accepts, so a stored text cannot become syntax.
        var line = lines.All[number];
        var afterRoot = $" == {lines.WholeTextOf(line)}";
        while (line.Depth > 0)
        {
            afterRoot = lines.WholeNameOf(line) switch
            {
                null => $"[?@{afterRoot}]",
                var name when PlainName.IsMatch(name) => $".{name[1..^1]}{afterRoot}",
                var name => $"[{name}]{afterRoot}",
            };
            while (lines.All[number].Depth >= line.Depth)
            {
                number--;
            }

            line = lines.All[number];
        }

        var query = new KeyQuery { ValueFilter = $"@{afterRoot}" };
        return query.FindValueFilterError() is null ? query.ValueFilter : null;
    }
}
