using DiffPlex.Chunkers;
using DiffPlex.DiffBuilder;
using DiffPlex.DiffBuilder.Model;

namespace DaprDynamo.Portal.Keys;

/// <summary>The kind of a line in a diff.</summary>
public enum DiffKind
{
    /// <summary>The line is in both texts.</summary>
    Same,

    /// <summary>The line is only in the old text.</summary>
    Removed,

    /// <summary>The line is only in the new text.</summary>
    Added,

    /// <summary>A placeholder for omitted lines or characters.</summary>
    Gap,
}

/// <summary>A line of a diff.</summary>
/// <param name="Kind">Whether the line is unchanged, removed, added or a placeholder.</param>
/// <param name="Text">The line's text or, for a gap, a note that says what is omitted.</param>
public readonly record struct DiffLine(DiffKind Kind, string Text);

/// <summary>Computes a line-based diff with a few lines of context.</summary>
public static class TextDiff
{
    private const int ContextLines = 3;

    // The limit on old lines times new lines, because the diff takes quadratic time at worst. Above it, the whole changed region is
    // shown as removed and added.
    private const int MaxComparedLinePairs = 4_000_000;

    // DiffPlex's own line chunker also splits at a carriage return, which would hide a change of line endings.
    private static readonly CustomFunctionChunker Lines = new(static text => text.Split('\n')[..^1]);

    /// <summary>Returns the diff between two texts.</summary>
    public static IReadOnlyList<DiffLine> Of(string before, string after)
    {
        var old = before.Split('\n');
        var now = after.Split('\n');
        var start = old.AsSpan().CommonPrefixLength(now);
        var end = 0;
        while (end < Math.Min(old.Length, now.Length) - start && old[^(end + 1)] == now[^(end + 1)])
        {
            end++;
        }

        return
        [
            .. ContextLinesOf(old[..start], isStart: true),
            .. Compare(old[start..^end], now[start..^end]),
            .. ContextLinesOf(old[^end..], isStart: false),
        ];
    }

    private static IEnumerable<DiffLine> ContextLinesOf(string[] same, bool isStart)
    {
        var shown = Math.Min(ContextLines, same.Length);
        var gap = CreateGapPlaceholder(same.Length - shown);
        return isStart ? [.. gap, .. AsUnchangedLines(same[^shown..])] : [.. AsUnchangedLines(same[..shown]), .. gap];
    }

    private static IEnumerable<DiffLine> Compare(string[] old, string[] now)
    {
        if ((long)old.Length * now.Length > MaxComparedLinePairs)
        {
            return [.. old.Select(line => new DiffLine(DiffKind.Removed, line)), .. now.Select(line => new DiffLine(DiffKind.Added, line))];
        }

        var diff = InlineDiffBuilder.Diff(TextOf(old), TextOf(now), ignoreWhiteSpace: false, chunker: Lines);
        return CollapseUnchangedLines(diff.Lines.ConvertAll(static line => new DiffLine(KindOf(line.Type), line.Text)));
    }

    // Terminates every line, because DiffPlex would take a single empty line for no lines.
    private static string TextOf(string[] lines) => string.Concat(lines.Select(static line => line + '\n'));

    private static DiffKind KindOf(ChangeType type) => type switch
    {
        ChangeType.Deleted => DiffKind.Removed,
        ChangeType.Inserted => DiffKind.Added,
        _ => DiffKind.Same,
    };

    private static IEnumerable<DiffLine> CollapseUnchangedLines(List<DiffLine> lines)
    {
        for (var i = 0; i < lines.Count; i++)
        {
            var same = lines.Skip(i).TakeWhile(line => line.Kind == DiffKind.Same).Count();
            if (same <= (2 * ContextLines) + 1)
            {
                yield return lines[i];
                continue;
            }

            var leading = lines.GetRange(i, ContextLines);
            var trailing = lines.GetRange(i + same - ContextLines, ContextLines);
            foreach (var line in leading.Concat(CreateGapPlaceholder(same - (2 * ContextLines))).Concat(trailing))
            {
                yield return line;
            }

            i += same - 1;
        }
    }

    private static IEnumerable<DiffLine> AsUnchangedLines(IEnumerable<string> lines) =>
        lines.Select(line => new DiffLine(DiffKind.Same, line));

    private static IEnumerable<DiffLine> CreateGapPlaceholder(int lines) =>
        lines == 0 ? [] : [new(DiffKind.Gap, $"{lines:N0} unchanged {(lines == 1 ? "line" : "lines")}")];
}
