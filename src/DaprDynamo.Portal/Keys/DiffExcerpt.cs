using System.Globalization;
using DaprDynamo.Backup.Text;

namespace DaprDynamo.Portal.Keys;

/// <summary>Shortens a diff for display. Every difference is either shown or announced by a placeholder line.</summary>
internal static class DiffExcerpt
{
    private const int MaxLines = 400;
    private const int MaxLineLength = 2000;

    // The number of characters before a difference. It is small, so that the difference is visible without scrolling.
    private const int ContextLength = 20;

    /// <summary>Returns the lines to display.</summary>
    internal static IReadOnlyList<DiffLine> Of(IReadOnlyList<DiffLine> diff)
    {
        var shown = diff.Take(MaxLines).ToList();
        var lines = shown.SelectMany(line => Shorten(line, shown)).ToList();
        if (diff.Count > MaxLines)
        {
            var changedCount = diff.Skip(MaxLines).Count(IsChanged);
            var note = string.Create(
                CultureInfo.InvariantCulture, $"Lines not shown: {diff.Count - MaxLines:N0}, of which {changedCount:N0} changed.");
            lines.Add(new(DiffKind.Gap, note));
        }

        return lines;
    }

    private static bool IsChanged(DiffLine line) => line.Kind is DiffKind.Added or DiffKind.Removed;

    /// <summary>Cuts a long line. A changed line is shown from its first difference from the most similar line of the other text.</summary>
    private static IEnumerable<DiffLine> Shorten(DiffLine line, List<DiffLine> shown)
    {
        var text = line.Text;
        if (text.Length <= MaxLineLength)
        {
            return [line];
        }

        if (!IsChanged(line))
        {
            return [line with { Text = TextExcerpt.Of(text, start: 0, MaxLineLength).ToString() }];
        }

        var similar = shown.Where(other => IsChanged(other) && other.Kind != line.Kind).Select(other => other.Text)
            .MaxBy(other => text.AsSpan().CommonPrefixLength(other)) ?? "";
        var excerpt = TextExcerpt.Of(text, Math.Max(0, text.AsSpan().CommonPrefixLength(similar) - ContextLength), MaxLineLength);
        var warning = similar.AsSpan().EndsWith(text.AsSpan(excerpt.End)) ? "" : "More changes follow. ";
        var range = string.Create(
            CultureInfo.InvariantCulture, $"Shown: characters {excerpt.Start + 1:N0} to {excerpt.End:N0} of {text.Length:N0}.");
        return [line with { Text = excerpt.ToString() }, new(DiffKind.Gap, warning + range)];
    }
}
