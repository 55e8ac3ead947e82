using System.Globalization;
using System.Text;

namespace DaprDynamo.Portal.Components.Shared;

/// <summary>How a run of stored text must be displayed, so that it cannot be mistaken for other text.</summary>
public enum TextRunKind
{
    /// <summary>Printable ASCII characters.</summary>
    Ascii,

    /// <summary>Visible characters outside ASCII. They may resemble ASCII characters, as Cyrillic and Greek letters do.</summary>
    NonAscii,

    /// <summary>A phrase in a right-to-left script, with its numbers and punctuation. It is isolated from the text around it.</summary>
    RightToLeft,

    /// <summary>One character that is invisible, or that merges with its neighbor. It is displayed as its code point.</summary>
    Hidden,
}

/// <summary>Consecutive characters that are displayed in the same way.</summary>
/// <param name="Kind">How the characters are displayed.</param>
/// <param name="Text">The characters.</param>
public readonly record struct TextRun(TextRunKind Kind, string Text)
{
    /// <summary>The runs within a right-to-left phrase, which can contain hidden characters too; null for other kinds.</summary>
    public IReadOnlyList<TextRun>? Parts { get; init; }
}

/// <summary>Splits keys and values into runs, so that the portal can reveal the characters that a browser would hide or reorder.</summary>
public static class TextRuns
{
    // A phrase ends at these characters, so that a key's path and a value's JSON keep their stored order.
    private const string KeySeparators = "/|:";
    private const string ValueSeparators = "\"";

    /// <summary>Splits a key. Spaces at either end and repeated spaces count as hidden.</summary>
    public static IReadOnlyList<TextRun> OfKey(string key)
    {
        return Split(key, isKey: true);
    }

    /// <summary>Splits a line of a value. Spaces count as ordinary characters, because quotation marks enclose those that matter.</summary>
    public static IReadOnlyList<TextRun> OfValue(string text)
    {
        return Split(text, isKey: false);
    }

    /// <summary>
    /// Returns a key as a JSON string of printable ASCII characters, which differs visibly from that of every other key. Returns null if
    /// the key already consists of such characters.
    /// </summary>
    public static string? SpellOut(string key)
    {
        var runs = SplitByKind(key, 0, key.Length, isKey: true);
        if (runs.All(run => run.Kind == TextRunKind.Ascii))
        {
            return null;
        }

        var parts = runs.Select(run => run.Kind == TextRunKind.Ascii
            ? run.Text.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal)
            : string.Concat(run.Text.Select(unit => string.Create(CultureInfo.InvariantCulture, $"\\u{(int)unit:X4}"))));
        return $"\"{string.Concat(parts)}\"";
    }

    /// <summary>Returns the label that replaces a hidden character: a symbol for a space, and otherwise its code point.</summary>
    public static string LabelOf(TextRun hidden)
    {
        var codePoint = Rune.TryGetRuneAt(hidden.Text, 0, out var rune) ? rune.Value : hidden.Text[0];
        return codePoint == ' ' ? "\u2423" : string.Create(CultureInfo.InvariantCulture, $"U+{codePoint:X4}");
    }

    private static List<TextRun> Split(string text, bool isKey)
    {
        var runs = new List<TextRun>(1);
        var splitUpTo = 0;
        foreach (var (start, end) in Ascii.IsValid(text) ? [] : FindPhrases(text, isKey))
        {
            runs.AddRange(SplitByKind(text, splitUpTo, start, isKey));
            runs.Add(new(TextRunKind.RightToLeft, text[start..end]) { Parts = SplitByKind(text, start, end, isKey) });
            splitUpTo = end;
        }

        runs.AddRange(SplitByKind(text, splitUpTo, text.Length, isKey));
        return runs;
    }

    /// <summary>Finds the ranges to lay out from right to left. Splitting a phrase into several would reverse its words.</summary>
    private static List<(int Start, int End)> FindPhrases(string text, bool isKey)
    {
        var phrases = new List<(int Start, int End)>();
        var separators = isKey ? KeySeparators : ValueSeparators;
        var start = 0;
        for (var index = 0; index < text.Length; index++)
        {
            if (!isKey && text[index] == '\\')
            {
                // An escaped quotation mark does not end a JSON string.
                index++;
            }
            else if (separators.Contains(text[index], StringComparison.Ordinal))
            {
                phrases.AddRange(FindPhrasesInSegment(text, start, index));
                start = index + 1;
            }
        }

        phrases.AddRange(FindPhrasesInSegment(text, start, text.Length));
        return phrases;
    }

    /// <summary>
    /// Applies the rule of <c>dir="auto"</c>: a segment whose first letter is right-to-left is one phrase. In any other segment, a phrase
    /// extends to the last right-to-left letter or digit before the next left-to-right letter.
    /// </summary>
    private static List<(int Start, int End)> FindPhrasesInSegment(string text, int start, int end)
    {
        var phrases = new List<(int Start, int End)>();
        var hasLeftToRightLetter = false;
        var isInPhrase = false;
        var index = start;
        foreach (var rune in text.AsSpan(start..end).EnumerateRunes())
        {
            var isRightToLeft = IsRightToLeftLetter(rune) && !IsInvisible(rune);
            var next = index + rune.Utf16SequenceLength;
            if (isRightToLeft && !hasLeftToRightLetter)
            {
                return [(start, end)];
            }

            if (isInPhrase && (isRightToLeft || Rune.IsDigit(rune)))
            {
                phrases[^1] = (phrases[^1].Start, next);
            }
            else if (isRightToLeft)
            {
                phrases.Add((index, next));
                isInPhrase = true;
            }
            else if (Rune.IsLetter(rune))
            {
                hasLeftToRightLetter = true;
                isInPhrase = false;
            }

            index = next;
        }

        return phrases;
    }

    private static List<TextRun> SplitByKind(string text, int start, int end, bool isKey)
    {
        var runs = new List<TextRun>(1);
        var runKind = TextRunKind.Ascii;
        for (var index = start; index < end; index += char.IsSurrogatePair(text, index) ? 2 : 1)
        {
            var kind = isKey && IsStraySpace(text, index) ? TextRunKind.Hidden : KindAt(text, index);
            if (index > start && (kind != runKind || kind == TextRunKind.Hidden))
            {
                runs.Add(new(runKind, text[start..index]));
                start = index;
            }

            runKind = kind;
        }

        if (start < end)
        {
            runs.Add(new(runKind, text[start..end]));
        }

        return runs;
    }

    private static bool IsStraySpace(string text, int index) =>
        text[index] == ' ' && (index == 0 || index == text.Length - 1 || text[index - 1] == ' ' || text[index + 1] == ' ');

    private static TextRunKind KindAt(string text, int index)
    {
        if (text[index] is >= ' ' and <= '~')
        {
            return TextRunKind.Ascii;
        }

        if (!Rune.TryGetRuneAt(text, index, out var rune) || IsInvisible(rune) || IsPartOfDecomposedLetter(rune))
        {
            return TextRunKind.Hidden;
        }

        return IsRightToLeftLetter(rune) ? TextRunKind.RightToLeft : TextRunKind.NonAscii;
    }

    // Besides whole categories, this covers the Hangul fillers, the Khmer inherent vowels, the variation selectors, the blank Braille
    // pattern and the object replacement character. Unicode classifies them as letters, marks or symbols, but they have no glyph.
    private static bool IsInvisible(Rune rune) =>
        Rune.GetUnicodeCategory(rune) is UnicodeCategory.Control or UnicodeCategory.Format or UnicodeCategory.SpaceSeparator
            or UnicodeCategory.LineSeparator or UnicodeCategory.ParagraphSeparator or UnicodeCategory.PrivateUse
            or UnicodeCategory.OtherNotAssigned
        || rune.Value is 0x3164 or 0xFFA0 or 0x17B4 or 0x17B5 or (>= 0x180B and <= 0x180F) or (>= 0xFE00 and <= 0xFE0F)
            or (>= 0xE0100 and <= 0xE01EF) or 0x2800 or 0xFFFC;

    // Combining accents, conjoining Hangul letters and the kana voicing marks. With them, a key in normalization form D looks exactly like
    // the different key in form C.
    private static bool IsPartOfDecomposedLetter(Rune rune) =>
        rune.Value is (>= 0x0300 and <= 0x036F) or (>= 0x1AB0 and <= 0x1AFF) or (>= 0x1DC0 and <= 0x1DFF) or (>= 0x20D0 and <= 0x20FF)
            or (>= 0xFE20 and <= 0xFE2F) or (>= 0x1100 and <= 0x11FF) or 0x3099 or 0x309A;

    // The blocks of Hebrew, Arabic and the other right-to-left scripts. Their digits are excluded, because numbers run left to right.
    private static bool IsRightToLeftLetter(Rune rune) =>
        !Rune.IsDigit(rune)
        && rune.Value is (>= 0x0590 and <= 0x08FF) or (>= 0xFB1D and <= 0xFDFF) or (>= 0xFE70 and <= 0xFEFC)
            or (>= 0x10800 and <= 0x10FFF) or (>= 0x1E800 and <= 0x1EFFF);
}
