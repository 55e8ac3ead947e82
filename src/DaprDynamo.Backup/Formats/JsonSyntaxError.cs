using System.Globalization;
using System.Text.RegularExpressions;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Backup.Formats;

/// <summary>The parts of a message from <see cref="JsonInput"/>, so that its position within a record can become one in the file.</summary>
/// <param name="Line">The line within the checked text, counting from 1.</param>
/// <param name="Column">The column within that line, counting from 1.</param>
/// <param name="Cause">The explanation, as a clause with a final period.</param>
internal sealed partial record JsonSyntaxError(int Line, int Column, string Cause)
{
    /// <summary>Whether the text is valid as far as it goes, but ends too early.</summary>
    internal bool IsIncomplete => Cause.StartsWith("the input ends", StringComparison.Ordinal);

    [GeneratedRegex(@"at line (?<line>\d+), column (?<column>\d+): (?<cause>.*)")]
    private static partial Regex MessageParts { get; }

    /// <summary>Returns the first error in a text that should be one JSON value; null if the text is valid.</summary>
    internal static JsonSyntaxError? Find(ReadOnlySpan<byte> utf8, int maxDepth)
    {
        if (JsonInput.FindError(utf8, maxDepth) is not { } message)
        {
            return null;
        }

        var parts = MessageParts.Match(message);
        return parts.Success ? new(NumberOf("line"), NumberOf("column"), parts.Groups["cause"].Value) : new(1, 1, message);

        int NumberOf(string group) => int.Parse(parts.Groups[group].ValueSpan, CultureInfo.InvariantCulture);
    }
}
