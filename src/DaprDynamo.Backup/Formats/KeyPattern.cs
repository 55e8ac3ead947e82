using System.Text.RegularExpressions;

namespace DaprDynamo.Backup.Formats;

/// <summary>A key that is made of several columns or properties: a list, <c>pk,sk</c>, or a template, <c>{pk}#{sk}</c>.</summary>
/// <param name="Paths">The column or <see cref="JsonPath"/> of each part.</param>
/// <param name="Texts">The text before each part, and that after the last.</param>
internal sealed partial record KeyPattern(IReadOnlyList<string> Paths, IReadOnlyList<string> Texts)
{
    private const string ListSeparator = "/";

    [GeneratedRegex(@"\{([^{}]+)\}")]
    private static partial Regex Placeholder { get; }

    /// <exception cref="ImportException">A template has a brace without its counterpart.</exception>
    internal static KeyPattern Parse(string text)
    {
        if (Placeholder.Split(text) is { Length: > 1 } pieces)
        {
            List<string> texts = [.. pieces.Where((_, index) => index % 2 == 0)];
            return texts.Exists(static between => between.AsSpan().ContainsAny('{', '}'))
                ? throw new ImportException($"The key template {ImportMessage.Quote(text)} has a brace that encloses no property.")
                : new([.. pieces.Where((_, index) => index % 2 == 1)], texts);
        }

        var paths = text.Split(',', StringSplitOptions.TrimEntries);
        return new(paths, ["", .. Enumerable.Repeat(ListSeparator, paths.Length - 1), ""]);
    }

    /// <summary>Parses the key of a table. The name of a column is not split, even if it contains a comma or braces.</summary>
    internal static KeyPattern Parse(string text, IReadOnlyList<string> columns) =>
        FieldNames.FindAll(columns, text).Count > 0 ? new([text], ["", ""]) : Parse(text);

    /// <summary>Returns advice for a repeated key, because <c>a/b</c> and <c>c</c> give the key of <c>a</c> and <c>b/c</c>.</summary>
    /// <returns>A sentence after a space; empty unless a part of the key contains the separator.</returns>
    internal static string AdviseOnDuplicate(string key, ImportOptions options)
    {
        var paths = options.KeyField?.Split(',', StringSplitOptions.TrimEntries) ?? [];
        return paths.Length > 1 && key.AsSpan(options.Prefix.Length).Count(ListSeparator) >= paths.Length
            ? $" If the parts differ, join them with another text: set {options.Names.Key} to '{{{string.Join("}|{", paths)}}}'."
            : "";
    }

    internal string Join(IEnumerable<string> parts) => Texts[0] + string.Concat(parts.Select((part, index) => part + Texts[index + 1]));
}
