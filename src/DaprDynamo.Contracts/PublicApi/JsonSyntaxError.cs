namespace DaprDynamo.Contracts.PublicApi;

/// <summary>The first syntax error in a JSON text; see <see cref="JsonInput.FindSyntaxError"/>.</summary>
/// <param name="Line">The line of the error, counting from 1. Only a line feed ends a line.</param>
/// <param name="Column">The column within that line, in characters, counting from 1.</param>
/// <param name="Cause">The explanation, as a clause without an initial capital letter or a final period.</param>
/// <param name="IsIncomplete">Whether the text is valid as far as it goes, but ends too early.</param>
internal sealed record JsonSyntaxError(int Line, int Column, string Cause, bool IsIncomplete)
{
    /// <summary>The position and the cause as a sentence, such as "Invalid JSON at line 1, column 7: expected a value."</summary>
    public string Message => FormattableString.Invariant($"Invalid JSON at line {Line}, column {Column}: {Cause}.");
}
