using System.Buffers;
using System.Runtime.InteropServices;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Backup.Formats;

/// <summary>
/// Reads one JSON value at a time from a text of any size. It only follows brackets and strings; a JSON reader validates each value.
/// </summary>
/// <param name="text">The text, in UTF-8.</param>
/// <param name="options">Determine the size at which a value is rejected, without reading the rest of it.</param>
internal sealed class JsonScanner(Stream text, ImportOptions options)
{
    internal const int EndOfText = -1;

    private static readonly SearchValues<byte> StringDelimiters = SearchValues.Create("\"\\\r\n"u8);
    private static readonly SearchValues<byte> Structure = SearchValues.Create("\"{}[]"u8);
    private static readonly SearchValues<byte> LiteralEnds = SearchValues.Create(",]} \t\r\n"u8);

    private readonly RecordSizeLimit _limit = RecordSizeLimit.For(options);
    private readonly byte[] _chunk = new byte[64 * 1024];
    private readonly ArrayBufferWriter<byte> _record = new();
    private ReadOnlyMemory<byte> _unread;
    private LineCounter _lines;
    private long _column = 1;
    private long _recordColumn;
    private bool _isFirstValue = true;

    /// <summary>The line of the next byte.</summary>
    internal long Line => _lines.Line;

    /// <summary>The position of the current value.</summary>
    internal RecordPosition Position { get; private set; }

    /// <summary>The current value, which is valid JSON. The next read overwrites it.</summary>
    internal ReadOnlyMemory<byte> Record => _record.WrittenMemory;

    /// <summary>Reads the value that starts at the byte which <see cref="SkipWhiteSpaceAsync"/> has returned.</summary>
    /// <param name="item">The value's number in its array; null if it is not in one.</param>
    /// <exception cref="ImportException">The value is not valid JSON, or is too large.</exception>
    internal async ValueTask ReadValueAsync(long? item, CancellationToken cancellationToken)
    {
        if (_unread.IsEmpty)
        {
            throw SyntaxError("the input ends before the value is complete.");
        }

        _recordColumn = _column;
        Position = new RecordPosition(_lines.Line, item);
        _record.ResetWrittenCount();
        await CopyValueAsync(cancellationToken);
        _isFirstValue = false;
        if (FindSyntaxError() is { } error)
        {
            throw Locate(error);
        }
    }

    /// <summary>Returns the next byte that is not white space, without consuming it.</summary>
    internal async ValueTask<int> SkipWhiteSpaceAsync(CancellationToken cancellationToken)
    {
        while (await FillAsync(cancellationToken))
        {
            switch (_unread.Span)
            {
                case [(byte)' ' or (byte)'\t' or (byte)'\r' or (byte)'\n', ..]:
                    Consume(1);
                    break;
                case [0xEF, 0xBB, 0xBF, ..]:
                    // Joining files that were saved on Windows leaves their byte order marks between the records.
                    Consume(3);
                    break;
                case var text:
                    return text[0];
            }
        }

        return EndOfText;
    }

    /// <summary>Consumes the byte that <see cref="SkipWhiteSpaceAsync"/> has returned, and skips to the next one.</summary>
    internal ValueTask<int> AdvanceAsync(CancellationToken cancellationToken)
    {
        Consume(1);
        return SkipWhiteSpaceAsync(cancellationToken);
    }

    /// <summary>Returns an exception for an error at the next byte.</summary>
    internal ImportException SyntaxError(string cause) => new(_lines.Line, $"Invalid JSON at column {_column}: {cause}");

    /// <summary>Copies the next value to the record. An invalid value may be copied only in part, but always including its error.</summary>
    private async ValueTask CopyValueAsync(CancellationToken cancellationToken)
    {
        if (_unread.Span[0] is not ((byte)'{' or (byte)'[' or (byte)'"'))
        {
            Copy(1);
            await CopyUntilAsync(LiteralEnds, cancellationToken);
            return;
        }

        var depth = 0;
        do
        {
            var token = await CopyUntilAsync(Structure, cancellationToken);
            if (token == EndOfText)
            {
                return;
            }

            Copy(1);
            depth += token switch { '{' or '[' => 1, '}' or ']' => -1, _ => 0 };
            var isComplete = token != '"' || await CopyRestOfStringAsync(cancellationToken);
            if (!isComplete)
            {
                return;
            }
        }
        while (depth > 0);
    }

    /// <returns>False if the line or the text ends before the closing quote.</returns>
    private async ValueTask<bool> CopyRestOfStringAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            var delimiter = await CopyUntilAsync(StringDelimiters, cancellationToken);
            Copy(delimiter == EndOfText ? 0 : 1);
            if (delimiter is '\r' or '\n')
            {
                // Close the string, so that the error is reported as a line break in it, and not as a file that ends too early.
                _record.Write("\""u8);
            }

            if (delimiter != '\\')
            {
                return delimiter == '"';
            }

            var hasEscapedCharacter = await FillAsync(cancellationToken);
            Copy(hasEscapedCharacter ? 1 : 0);
        }
    }

    /// <summary>Copies the text before the next delimiter, and returns that delimiter without consuming it.</summary>
    private async ValueTask<int> CopyUntilAsync(SearchValues<byte> delimiters, CancellationToken cancellationToken)
    {
        while (await FillAsync(cancellationToken))
        {
            var index = _unread.Span.IndexOfAny(delimiters);
            Copy(index < 0 ? _unread.Length : index);
            if (index >= 0)
            {
                return _unread.Span[0];
            }
        }

        return EndOfText;
    }

    /// <returns>False if the whole text has been consumed.</returns>
    private async ValueTask<bool> FillAsync(CancellationToken cancellationToken)
    {
        if (_unread.IsEmpty)
        {
            _unread = _chunk.AsMemory(0, await text.ReadAsync(_chunk, cancellationToken));
        }

        return !_unread.IsEmpty;
    }

    private void Copy(int length)
    {
        var previousSizeBytes = _record.WrittenCount;
        _record.Write(_unread.Span[..length]);
        Consume(length);
        if (IsLargeWrapper(previousSizeBytes))
        {
            throw RecordSizeLimit.ForRecords.Exceeded(Position, JsonOutline.AdviseOnWrapper(Record.Span, options));
        }

        if (_record.WrittenCount > _limit.SizeBytes)
        {
            // A missing bracket makes a record swallow the following ones. The JSON reader then finds an error well before the end.
            var error = FindSyntaxError();
            throw error is { IsIncomplete: false }
                ? Locate(error)
                : _limit.Exceeded(Position, JsonOutline.AdviseOnWrapper(Record.Span, options));
        }
    }

    /// <summary>
    /// Whether the file's first value has just outgrown a record, and holds an array of records. Only an exported key may be larger, so
    /// the rest need not be read.
    /// </summary>
    private bool IsLargeWrapper(int previousSizeBytes)
    {
        var limit = RecordSizeLimit.ForRecords.SizeBytes;
        return _isFirstValue && previousSizeBytes <= limit && _record.WrittenCount > limit
            && JsonOutline.Of(Record.Span).Exists(property => property is { ObjectCount: > 0, Name: not ("value" or "siblings") });
    }

    private void Consume(int length)
    {
        var consumed = _unread.Span[..length];
        var lineStart = consumed.LastIndexOfAny((byte)'\n', (byte)'\r') + 1;
        _column = lineStart > 0 ? 1 : _column;
        foreach (var code in consumed[lineStart..])
        {
            // A UTF-8 continuation byte does not start a character.
            _column += code is >= 0x80 and < 0xC0 ? 0 : 1;
        }

        _lines.Advance(consumed);
        _unread = _unread[length..];
    }

    private JsonSyntaxError? FindSyntaxError()
    {
        var error = JsonInput.FindSyntaxError(Record.Span, KeyApi.MaxAnswerDepth);
        if (error is null)
        {
            return null;
        }

        // The error's position counts only LF as a line break. The record is abandoned, so it can be changed in place.
        var record = MemoryMarshal.AsMemory(Record).Span;
        for (var i = 0; i < record.Length; i++)
        {
            if (record[i] == '\r' && !record[i..].StartsWith("\r\n"u8))
            {
                record[i] = (byte)'\n';
            }
        }

        return JsonInput.FindSyntaxError(record, KeyApi.MaxAnswerDepth);
    }

    private ImportException Locate(JsonSyntaxError error) => error.Line == 1
        ? new(Position.Line, $"Invalid JSON at column {_recordColumn + error.Column - 1}: {error.Cause}.")
        : new(
            Position.Line + error.Line - 1,
            $"Invalid JSON at column {error.Column}: {error.Cause}. The record starts on line {Position.Line}.");
}
