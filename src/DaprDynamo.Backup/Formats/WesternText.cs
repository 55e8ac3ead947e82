namespace DaprDynamo.Backup.Formats;

/// <summary>
/// Judges whether bytes that are not UTF-8 are Windows-1252, in which Excel saves CSV in Western Europe and the Americas. Any bytes decode
/// in that encoding, so without this check a Russian or Japanese file would be imported as nonsense. The check rests on how Western
/// languages use their non-ASCII characters: sparsely, and as letters inside words that are mostly ASCII.
/// </summary>
internal static class WesternText
{
    private const int MaxRunLength = 3;
    private const byte NoBreakSpace = 0xA0;

    // The characters that may join two letters: the ellipsis, apostrophes, dashes, the no-break space, the soft hyphen, the middle dot,
    // quotation marks, the signs for trademarks, degrees and multiplication, and the ordinal indicators.
    private static ReadOnlySpan<byte> Joiners =>
        [0x85, 0x91, 0x92, 0xB4, 0x96, 0x97, NoBreakSpace, 0xAD, 0xB7, 0x93, 0x94, 0x99, 0xAE, 0xB0, 0xD7, 0xAA, 0xBA];

    /// <summary>Returns the offset of the first run of non-ASCII bytes that Western text would not contain; -1 if there is none.</summary>
    internal static int IndexOfImplausibleRun(ReadOnlySpan<byte> text)
    {
        var end = 0;
        while (text[end..].IndexOfAnyInRange((byte)0x80, (byte)0xFF) is >= 0 and var distance)
        {
            var start = end + distance;
            var length = text[start..].IndexOfAnyInRange((byte)0, (byte)0x7F);
            end = length < 0 ? text.Length : start + length;
            var before = start > 0 ? (char)text[start - 1] : ' ';
            var after = end < text.Length ? (char)text[end] : ' ';
            if (!IsPlausible(text[start..end], before, after))
            {
                return start;
            }
        }

        return -1;
    }

    private static bool IsPlausible(ReadOnlySpan<byte> run, char before, char after)
    {
        var letterCount = 0;
        for (var i = 0; i < run.Length; i++)
        {
            if (IsUnused(run[i]) || StartsWithUtf8(run[i..]))
            {
                return false;
            }

            letterCount += IsLetter(run[i]) ? 1 : 0;
        }

        var isLong = run.Length - run.Count(NoBreakSpace) > MaxRunLength && run.ContainsAnyExcept(run[0]);
        var isWordWithoutAscii = letterCount > 1 && !char.IsAsciiLetter(before) && !char.IsAsciiLetter(after);
        var isSymbolInWord = letterCount < run.Length && char.IsAsciiLetter(before) && char.IsAsciiLetter(after) && HasOddSymbol(run);
        var isCapitalInWord = char.IsAsciiLetterLower(before) && IsCapital(run[0]);
        return !isLong && !isWordWithoutAscii && !isSymbolInWord && !isCapitalInWord;
    }

    private static bool HasOddSymbol(ReadOnlySpan<byte> run)
    {
        foreach (var code in run)
        {
            if (!IsLetter(code) && !Joiners.Contains(code))
            {
                return true;
            }
        }

        return false;
    }

    // Five of these codes are undefined. The sixth, the florin sign, is obsolete, but starts every katakana in Shift JIS.
    private static bool IsUnused(byte code) => code is 0x81 or 0x8D or 0x8F or 0x90 or 0x9D or 0x83;

    /// <summary>Recognizes Latin letters and punctuation in UTF-8, which indicate a file that was joined from two encodings.</summary>
    private static bool StartsWithUtf8(ReadOnlySpan<byte> run) => run is [0xC2 or 0xC3, >= 0x80 and <= 0xBF, ..] or [0xE2, 0x80, ..];

    private static bool IsCapital(byte code) => code is (>= 0xC0 and <= 0xDE and not 0xD7) or 0x8A or 0x8C or 0x8E or 0x9F;

    private static bool IsLetter(byte code) => IsCapital(code) || code is (>= 0xDF and not 0xF7) or 0x9A or 0x9C or 0x9E;
}
