namespace DaprDynamo.Backup.Formats;

/// <summary>Tracks the line number in text that arrives in pieces. LF, CR and CR LF each end one line, as in an editor.</summary>
internal struct LineCounter
{
    private long _lineBreaks;
    private bool _isAfterCarriageReturn;

    /// <summary>The current line, counting from 1.</summary>
    internal readonly long Line => _lineBreaks + 1;

    internal void Advance(ReadOnlySpan<byte> text)
    {
        if (text.IsEmpty)
        {
            return;
        }

        var splitPairs = _isAfterCarriageReturn && text[0] == '\n' ? 1 : 0;
        _lineBreaks += text.Count((byte)'\n') + text.Count((byte)'\r') - text.Count("\r\n"u8) - splitPairs;
        _isAfterCarriageReturn = text[^1] == '\r';
    }
}
