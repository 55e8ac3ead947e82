using System.Text;
using System.Text.Json;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Backup.Formats;

/// <summary>Reads one JSON value at a time from a text of any size, and tracks the line and the column for error messages.</summary>
/// <param name="text">The text, in UTF-8.</param>
/// <param name="options">Determine the size at which a value is rejected, without reading the rest of it.</param>
internal sealed class JsonScanner(Stream text, ImportOptions options)
{
    internal const int EndOfText = -1;

    private static readonly JsonReaderOptions ReaderOptions = new() { AllowMultipleValues = true, MaxDepth = KeyApi.MaxAnswerDepth };

    private readonly RecordSizeLimit _limit = RecordSizeLimit.For(options);
    private byte[] _buffer = new byte[64 * 1024];
    private Memory<byte> _unread;
    private LineCounter _lines;
    private long _column = 1;
    private bool _hasTextEnded;
    private bool _isFirstValue = true;

    /// <summary>The line of the next byte.</summary>
    internal long Line => _lines.Line;

    private static ReadOnlySpan<byte> ByteOrderMark => "\uFEFF"u8;

    /// <summary>Reads the value that starts at the byte which <see cref="SkipWhiteSpaceAsync"/> has returned.</summary>
    /// <param name="item">The value's number in its array; null if it is not in one.</param>
    /// <exception cref="ImportException">The value is not valid JSON, or is too large.</exception>
    internal async ValueTask<JsonRecord> ReadValueAsync(long? item, CancellationToken cancellationToken)
    {
        var position = new RecordPosition(Line, item);
        int? length;
        try
        {
            while ((length = MeasureValue()) is null && !_hasTextEnded)
            {
                RejectIfTooLarge(_unread.Span, position);
                await FillAsync(cancellationToken);
            }
        }
        catch (JsonException)
        {
            // The diagnosis needs the text after the error, for example to recognize NaN.
            await FillAsync(cancellationToken);
            length = null;
        }

        // The reader accepts unpaired surrogates, so a complete value is checked too.
        var json = _unread[..(length ?? _unread.Length)];
        RejectIfInvalid(json.Span);
        RejectIfTooLarge(json.Span, position);
        _isFirstValue = false;
        Consume(json.Length);
        return new(position, json);
    }

    /// <summary>Returns the next byte that is not white space, without consuming it.</summary>
    internal async ValueTask<int> SkipWhiteSpaceAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            if (_unread.Length < ByteOrderMark.Length)
            {
                await FillAsync(cancellationToken);
            }

            // Joining files that were saved on Windows leaves their byte order marks between the records.
            var rest = _unread.Span.StartsWith(ByteOrderMark) ? _unread.Span[ByteOrderMark.Length..] : _unread.Span.TrimStart(" \t\r\n"u8);
            if (rest.Length == _unread.Length)
            {
                return rest.IsEmpty ? EndOfText : rest[0];
            }

            Consume(_unread.Length - rest.Length);
        }
    }

    /// <summary>Consumes the byte that <see cref="SkipWhiteSpaceAsync"/> has returned, and skips to the next one.</summary>
    internal ValueTask<int> AdvanceAsync(CancellationToken cancellationToken)
    {
        Consume(1);
        return SkipWhiteSpaceAsync(cancellationToken);
    }

    /// <summary>Returns an exception for an error at the next byte.</summary>
    internal ImportException SyntaxError(string cause) => new(Line, $"Invalid JSON at column {_column}: {cause}");

    /// <param name="json">A text that is valid as far as it goes.</param>
    private static bool EndsInString(ReadOnlySpan<byte> json)
    {
        var isInString = false;
        for (var i = 0; i < json.Length; i += json[i] == '\\' ? 2 : 1)
        {
            isInString ^= json[i] == '"';
        }

        return isInString;
    }

    /// <returns>The length of the next value; null if the buffer does not contain its end.</returns>
    private int? MeasureValue()
    {
        var reader = new Utf8JsonReader(_unread.Span, _hasTextEnded, new(ReaderOptions));
        return reader.Read() && reader.TrySkip() ? (int)reader.BytesConsumed : null;
    }

    /// <summary>Reads more text. The buffer grows only when one value fills it, and to just above the size limit at most.</summary>
    private async ValueTask FillAsync(CancellationToken cancellationToken)
    {
        if (_hasTextEnded)
        {
            return;
        }

        _buffer = _unread.Length < _buffer.Length ? _buffer : new byte[Math.Min(2 * _buffer.Length, _limit.SizeBytes) + 1];
        _unread.CopyTo(_buffer);
        var free = _buffer.AsMemory(_unread.Length);
        var length = await text.ReadAtLeastAsync(free, free.Length, throwOnEndOfStream: false, cancellationToken);
        _hasTextEnded = length < free.Length;
        _unread = _buffer.AsMemory(0, _unread.Length + length);
    }

    private void Consume(int length)
    {
        var consumed = _unread.Span[..length];
        var lineStart = consumed.LastIndexOfAny((byte)'\n', (byte)'\r') + 1;
        _column = (lineStart > 0 ? 1 : _column) + Encoding.UTF8.GetCharCount(consumed[lineStart..]);
        _lines.Advance(consumed);
        _unread = _unread[length..];
    }

    private void RejectIfTooLarge(ReadOnlySpan<byte> json, RecordPosition position)
    {
        // Only an exported key may be larger than a record. If the first value holds an array of records, the rest need not be read.
        var isWrapper = _isFirstValue && json.Length > RecordSizeLimit.ForRecords.SizeBytes
            && JsonOutline.Of(json).Exists(property => property is { ObjectCount: > 0, Name: not ("value" or "siblings") });
        if (isWrapper || json.Length > _limit.SizeBytes)
        {
            throw (isWrapper ? RecordSizeLimit.ForRecords : _limit).Exceeded(position, JsonOutline.AdviseOnWrapper(json, options));
        }
    }

    private void RejectIfInvalid(Span<byte> json)
    {
        if (JsonInput.FindSyntaxError(json, KeyApi.MaxAnswerDepth) is null)
        {
            return;
        }

        // The error's position counts only LF as a line break. The text is abandoned, so it can be changed in place.
        for (var i = 0; i < json.Length; i++)
        {
            if (json[i] == '\r' && !json[i..].StartsWith("\r\n"u8))
            {
                json[i] = (byte)'\n';
            }
        }

        var error = JsonInput.FindSyntaxError(json, KeyApi.MaxAnswerDepth)!;
        if (error.IsIncomplete && EndsInString(json))
        {
            // The diagnosis ignores a final line break, so it takes a last line without its closing quote for a truncated one.
            var cause = json[^1] == '\n'
                ? "a line break, tab or other control character in a string must be escaped, or a quote is missing"
                : "the input ends inside a string, so a quote is missing, or the file is cut off";
            error = error with { Cause = cause };
        }

        throw error.Line == 1
            ? new ImportException(Line, $"Invalid JSON at column {_column + error.Column - 1}: {error.Cause}.")
            : new(Line + error.Line - 1, $"Invalid JSON at column {error.Column}: {error.Cause}. The record starts on line {Line}.");
    }
}
