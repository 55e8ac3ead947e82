namespace DaprDynamo.Portal.Components.Shared;

/// <summary>Consecutive characters of a key that are truncated together, or not at all.</summary>
/// <param name="IsPinned">Whether the part stays visible when the key does not fit.</param>
/// <param name="Runs">The characters.</param>
internal sealed record KeyPart(bool IsPinned, IReadOnlyList<TextRun> Runs);

/// <summary>A key that is split for display on one line, so that truncation spares its end and its differences from similar keys.</summary>
/// <param name="Parts">The parts before the end.</param>
/// <param name="End">The last characters of a long key; empty for a short key.</param>
internal sealed record KeyParts(IReadOnlyList<KeyPart> Parts, IReadOnlyList<TextRun> End)
{
    /// <summary>The maximum width of the end, in characters.</summary>
    internal const int MaxEndLength = 12;

    // The number of characters that are pinned from each difference on. A truncatable part is at least as long, or it would save no space.
    private const int PinnedLength = 4;

    /// <summary>Splits a key.</summary>
    /// <param name="differences">The indexes of the characters to pin.</param>
    internal static KeyParts Of(string key, IReadOnlyList<int> differences)
    {
        var head = TextRuns.OfKey(key).ToList();
        var end = key.Length > 2 * MaxEndLength ? RemoveEnd(head) : [];
        var headText = key.AsSpan(0, head.Sum(run => run.Text.Length));
        return new(differences.Count == 0 ? [new(IsPinned: false, head)] : Split(head, MarkPinned(headText, differences)), end);
    }

    /// <summary>Whether two keys are sure to show different ends, however narrow their lines are.</summary>
    internal static bool HaveDifferentEnds(string one, string other) =>
        HasPlainEnd(one) && HasPlainEnd(other) && !one.AsSpan()[^MaxEndLength..].SequenceEqual(other.AsSpan()[^MaxEndLength..]);

    // An end with other characters can be shorter, because labels are wide and right-to-left runs are not split.
    private static bool HasPlainEnd(string key) =>
        key.Length > 2 * MaxEndLength && !key.AsSpan()[^MaxEndLength..].ContainsAnyExceptInRange('!', '~');

    // A label is not split, and the two parts of a right-to-left run would appear in the wrong order.
    private static bool CanSplit(TextRun run) => run.Kind is TextRunKind.Ascii or TextRunKind.NonAscii;

    private static List<TextRun> RemoveEnd(List<TextRun> head)
    {
        var end = new List<TextRun>();
        var remaining = MaxEndLength;
        while (remaining > 0 && head.Count > 0)
        {
            var last = head[^1];
            var width = last.Kind == TextRunKind.Hidden ? TextRuns.LabelOf(last).Length : last.Text.Length;
            if (width <= remaining)
            {
                head.RemoveAt(head.Count - 1);
                end.Insert(0, last);
            }
            else if (CanSplit(last))
            {
                var cut = last.Text.Length - remaining;
                cut += char.IsLowSurrogate(last.Text[cut]) ? 1 : 0;
                head[^1] = last with { Text = last.Text[..cut] };
                end.Insert(0, last with { Text = last.Text[cut..] });
            }

            remaining -= width;
        }

        return end;
    }

    private static List<KeyPart> Split(List<TextRun> runs, bool[] isPinned)
    {
        var parts = new List<KeyPart>();
        var partRuns = new List<TextRun>();
        var offset = 0;
        foreach (var run in runs)
        {
            for (var start = 0; start < run.Text.Length;)
            {
                var marks = isPinned.AsSpan(offset + start, run.Text.Length - start);
                var change = CanSplit(run) ? marks.IndexOf(!marks[0]) : -1;
                var length = change < 0 ? marks.Length : change;
                var isPiecePinned = marks[..length].Contains(true);
                if (parts.Count == 0 || parts[^1].IsPinned != isPiecePinned)
                {
                    partRuns = [];
                    parts.Add(new(isPiecePinned, partRuns));
                }

                partRuns.Add(run with { Text = run.Text.Substring(start, length) });
                start += length;
            }

            offset += run.Text.Length;
        }

        return parts;
    }

    private static bool[] MarkPinned(ReadOnlySpan<char> text, IReadOnlyList<int> differences)
    {
        var length = text.Length;
        var isPinned = new bool[length];
        var pinnedUpTo = 0;
        foreach (var difference in differences.Where(index => index < length).Order())
        {
            var from = difference - pinnedUpTo < PinnedLength ? Math.Min(pinnedUpTo, difference) : difference;
            pinnedUpTo = length - difference < 2 * PinnedLength ? length : difference + PinnedLength;

            // Pin both halves of a surrogate pair.
            from -= from > 0 && char.IsLowSurrogate(text[from]) ? 1 : 0;
            pinnedUpTo += pinnedUpTo < length && char.IsLowSurrogate(text[pinnedUpTo]) ? 1 : 0;
            isPinned.AsSpan(from..pinnedUpTo).Fill(true);
        }

        return isPinned;
    }
}
