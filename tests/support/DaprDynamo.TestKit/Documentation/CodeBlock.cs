namespace DaprDynamo.TestKit.Documentation;

/// <summary>A fenced code block of a Markdown page.</summary>
/// <param name="Page">The page's path, relative to the repository's root.</param>
/// <param name="Line">The line of the page, counted from 1, on which the code starts.</param>
/// <param name="Heading">The nearest heading above the block.</param>
/// <param name="Language">The word after the opening fence.</param>
/// <param name="Code">The lines between the fences, separated by <c>\n</c>.</param>
public sealed record CodeBlock(string Page, int Line, string Heading, string Language, string Code)
{
    /// <inheritdoc/>
    public override string ToString() => $"{Page}:{Line}";
}
