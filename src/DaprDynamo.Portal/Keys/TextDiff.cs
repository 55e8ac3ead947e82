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

/// <summary>Computes a line-based diff with a few lines of context, using the longest common subsequence.</summary>
public static class TextDiff
{
    private const int ContextLines = 3;

    // The limit on old lines times new lines for the quadratic diff algorithm. Above it, the whole changed region is shown as removed and
    // added.
    private const int MaxComparedLinePairs = 4_000_000;

    /// <summary>Returns the diff between two texts.</summary>
    public static IReadOnlyList<DiffLine> Of(string before, string after)
    {
        ArgumentNullException.ThrowIfNull(before);
        ArgumentNullException.ThrowIfNull(after);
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

        // common[i, j] is the length of the longest common subsequence of old[i..] and now[j..].
        var common = new int[old.Length + 1, now.Length + 1];
        for (var i = old.Length - 1; i >= 0; i--)
        {
            for (var j = now.Length - 1; j >= 0; j--)
            {
                common[i, j] = old[i] == now[j] ? common[i + 1, j + 1] + 1 : Math.Max(common[i + 1, j], common[i, j + 1]);
            }
        }

        var lines = new List<DiffLine>();
        var at = 0;
        var to = 0;
        while (at < old.Length || to < now.Length)
        {
            if (at < old.Length && to < now.Length && old[at] == now[to])
            {
                lines.Add(new(DiffKind.Same, old[at]));
                at++;
                to++;
            }
            else if (to == now.Length || (at < old.Length && common[at + 1, to] >= common[at, to + 1]))
            {
                lines.Add(new(DiffKind.Removed, old[at++]));
            }
            else
            {
                lines.Add(new(DiffKind.Added, now[to++]));
            }
        }

        return CollapseUnchangedLines(lines);
    }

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
