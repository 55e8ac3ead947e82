namespace DaprDynamo.Backup.Text;

/// <summary>A part of a long text, for display. It never splits a surrogate pair, because half of a pair is not valid text.</summary>
/// <param name="Text">The whole text.</param>
/// <param name="Start">The index of the part's first UTF-16 code unit.</param>
/// <param name="End">The index after the part's last UTF-16 code unit.</param>
public readonly record struct TextExcerpt(string Text, int Start, int End)
{
    /// <summary>Selects up to <paramref name="maxLength"/> UTF-16 code units, from the character at an index on.</summary>
    public static TextExcerpt Of(string text, int start, int maxLength)
    {
        var alignedStart = AlignToCharacter(text, start);
        return new(text, alignedStart, AlignToCharacter(text, Math.Min(text.Length, alignedStart + maxLength)));
    }

    /// <summary>Returns the part, with an ellipsis at each end where text is omitted.</summary>
    public override string ToString() => $"{(Start > 0 ? "…" : "")}{Text[Start..End]}{(End < Text.Length ? "…" : "")}";

    private static int AlignToCharacter(string text, int index) =>
        index > 0 && index < text.Length && char.IsLowSurrogate(text[index]) ? index - 1 : index;
}
