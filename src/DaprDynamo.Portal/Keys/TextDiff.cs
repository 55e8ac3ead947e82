namespace DaprDynamo.Portal.Keys;

/// <summary>What became of a line.</summary>
public enum DiffKind
{
    /// <summary>It is the same in both texts.</summary>
    Same,

    /// <summary>Only the text before has it.</summary>
    Removed,

    /// <summary>Only the text after has it.</summary>
    Added,

    /// <summary>Lines are left out here that are the same in both.</summary>
    Gap,
}

/// <summary>A line of a comparison.</summary>
/// <param name="Kind">What became of it.</param>
/// <param name="Text">The line; for a gap, how many lines are left out.</param>
public readonly record struct DiffLine(DiffKind Kind, string Text);

/// <summary>Compares two texts line by line, and shows what differs with a few lines around it.</summary>
public static class TextDiff
{
    private const int LinesAround = 3;

    // Where this many pairs of lines would have to be compared, all that differs is shown as replaced.
    private const int MaxPairs = 4_000_000;

    /// <summary>Compares.</summary>
    public static IReadOnlyList<DiffLine> Of(string before, string after)
    {
        ArgumentNullException.ThrowIfNull(before);
        ArgumentNullException.ThrowIfNull(after);
        var (old, now) = (before.Split('\n'), after.Split('\n'));
        var start = old.AsSpan().CommonPrefixLength(now);
        var end = 0;
        while (end < Math.Min(old.Length, now.Length) - start && old[^(end + 1)] == now[^(end + 1)])
        {
            end++;
        }

        return
        [
            .. Around(old[..start], isStart: true),
            .. Compare(old[start..^end], now[start..^end]),
            .. Around(old[^end..], isStart: false),
        ];
    }

    private static IEnumerable<DiffLine> Around(string[] same, bool isStart)
    {
        var shown = Math.Min(LinesAround, same.Length);
        var gap = Gap(same.Length - shown);
        return isStart ? [.. gap, .. Same(same[^shown..])] : [.. Same(same[..shown]), .. gap];
    }

    private static IEnumerable<DiffLine> Compare(string[] old, string[] now)
    {
        if ((long)old.Length * now.Length > MaxPairs)
        {
            return [.. old.Select(line => new DiffLine(DiffKind.Removed, line)), .. now.Select(line => new DiffLine(DiffKind.Added, line))];
        }

        // How many lines two ends of the texts have in common at most.
        var common = new int[old.Length + 1, now.Length + 1];
        for (var i = old.Length - 1; i >= 0; i--)
        {
            for (var j = now.Length - 1; j >= 0; j--)
            {
                common[i, j] = old[i] == now[j] ? common[i + 1, j + 1] + 1 : Math.Max(common[i + 1, j], common[i, j + 1]);
            }
        }

        var lines = new List<DiffLine>();
        var (at, to) = (0, 0);
        while (at < old.Length || to < now.Length)
        {
            if (at < old.Length && to < now.Length && old[at] == now[to])
            {
                lines.Add(new(DiffKind.Same, old[at]));
                (at, to) = (at + 1, to + 1);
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

        return Shorten(lines);
    }

    private static IEnumerable<DiffLine> Shorten(List<DiffLine> lines)
    {
        for (var i = 0; i < lines.Count; i++)
        {
            var same = lines.Skip(i).TakeWhile(line => line.Kind == DiffKind.Same).Count();
            if (same <= (2 * LinesAround) + 1)
            {
                yield return lines[i];
                continue;
            }

            foreach (var line in (IEnumerable<DiffLine>)[.. lines.GetRange(i, LinesAround), .. Gap(same - (2 * LinesAround)), .. lines.GetRange(i + same - LinesAround, LinesAround)])
            {
                yield return line;
            }

            i += same - 1;
        }
    }

    private static IEnumerable<DiffLine> Same(IEnumerable<string> lines) => lines.Select(line => new DiffLine(DiffKind.Same, line));

    private static IEnumerable<DiffLine> Gap(int lines) =>
        lines == 0 ? [] : [new(DiffKind.Gap, $"{lines:N0} unchanged {(lines == 1 ? "line" : "lines")}")];
}
