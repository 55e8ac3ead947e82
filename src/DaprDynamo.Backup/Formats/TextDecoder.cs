using System.Buffers;
using System.Text;
using System.Text.Unicode;
using DaprDynamo.Backup.Files;

namespace DaprDynamo.Backup.Formats;

/// <summary>
/// Converts a file to UTF-8, chunk by chunk, and never replaces an invalid byte. A byte order mark or the zero bytes of the first character
/// identify UTF-16 and UTF-32. Otherwise, the first non-ASCII character decides between UTF-8 and Windows-1252, and the rest of the file
/// must agree with that decision.
/// </summary>
/// <param name="options">The encoding that the user named, if any.</param>
/// <param name="notes">Receives a note if the encoding is a guess.</param>
internal sealed class TextDecoder(ImportOptions options, ImportNotes notes)
{
    private const int MaxWordSizeBytes = 256;

    private static readonly Encoding Windows1252 = ImportOptionParser.ParseEncoding("windows-1252");
    private static readonly SearchValues<byte> WordSeparators = SearchValues.Create(" \t\r\n,;|\""u8);

    private Encoding? _guessed;
    private Encoding? _declared;
    private Decoder? _decoder;
    private bool _hasStarted;
    private LineCounter _lines;

    /// <summary>The name of the encoding, as far as the file has been read.</summary>
    internal string EncodingName => (_declared ?? _guessed ?? Encoding.UTF8).WebName;

    /// <summary>Decodes the next chunk. The first chunk must hold at least the first four bytes of the file.</summary>
    /// <returns>The number of bytes consumed. The caller passes the remaining bytes again at the start of the next chunk.</returns>
    /// <exception cref="ImportException">The bytes are not text in the encoding.</exception>
    internal int Decode(ReadOnlySpan<byte> chunk, bool isFinal, ArrayBufferWriter<byte> utf8)
    {
        var start = _hasStarted ? 0 : ReadSignature(chunk);
        var end = isFinal || _decoder is not null ? chunk.Length : FindWordBoundary(chunk);
        var previousSize = utf8.WrittenCount;
        if (_decoder is null)
        {
            DecodeByGuess(chunk[start..end], utf8);
        }
        else
        {
            DecodeAsDeclared(chunk[start..end], isFinal, utf8);
        }

        _lines.Advance(utf8.WrittenSpan[previousSize..]);
        return end;
    }

    private static string? DescribeBinaryFile(ReadOnlySpan<byte> start) => start switch
    {
        _ when start.StartsWith(BackupFormat.HeaderStart) => "The file is a backup. Use 'daprdynamo restore'.",
        _ when start.StartsWith(UnpackedStream.Signature) => "The file is compressed twice. Unpack it once.",
        [0x50, 0x4B, 3, 4, ..] => "The file is a spreadsheet workbook or a ZIP archive. Save the sheet as CSV, or unpack the archive.",
        [0xD0, 0xCF, 0x11, 0xE0, ..] => "The file is an Excel workbook. Save the sheet as CSV.",
        _ => null,
    };

    /// <summary>Finds a place near the end of a chunk that splits neither a word nor a UTF-8 sequence.</summary>
    private static int FindWordBoundary(ReadOnlySpan<byte> chunk)
    {
        var separator = chunk.LastIndexOfAny(WordSeparators);
        if (separator >= 0 && separator >= chunk.Length - MaxWordSizeBytes)
        {
            return separator + 1;
        }

        var isComplete = Rune.DecodeLastFromUtf8(chunk, out _, out var length) == OperationStatus.Done;
        return isComplete ? chunk.Length : chunk.Length - length;
    }

    private static int IndexOfInvalidUtf8(ReadOnlySpan<byte> text)
    {
        var offset = 0;
        while (Rune.DecodeFromUtf8(text[offset..], out _, out var length) == OperationStatus.Done)
        {
            offset += length;
        }

        return offset;
    }

    /// <summary>Selects the encoding that the user or the file's first bytes declare, if any.</summary>
    /// <returns>The size of the byte order mark.</returns>
    private int ReadSignature(ReadOnlySpan<byte> start)
    {
        _hasStarted = true;
        if (DescribeBinaryFile(start) is { } description)
        {
            throw new ImportException(description);
        }

        var (name, markSize) = start switch
        {
            [0xEF, 0xBB, 0xBF, ..] => ("utf-8", 3),
            [0xFF, 0xFE, 0, 0, ..] => ("utf-32LE", 4),
            [0, 0, 0xFE, 0xFF, ..] => ("utf-32BE", 4),
            [0xFF, 0xFE, ..] => ("utf-16LE", 2),
            [0xFE, 0xFF, ..] => ("utf-16BE", 2),
            [not 0, 0, 0, 0, ..] => ("utf-32LE", 0),
            [0, 0, 0, not 0, ..] => ("utf-32BE", 0),
            [not 0, 0, ..] => ("utf-16LE", 0),
            [0, not 0, ..] => ("utf-16BE", 0),
            _ => ((string?)null, 0),
        };
        var marked = name is null ? null : ImportOptionParser.ParseEncoding(name);
        if (markSize > 0 && options.Encoding is { } named && named.CodePage != marked!.CodePage)
        {
            throw new ImportException(1, $"The file's byte order mark says that it is {name}. Do not set {options.Names.Encoding}.");
        }

        _declared = options.Encoding ?? marked;
        _decoder = _declared?.GetDecoder();
        return markSize;
    }

    private void DecodeAsDeclared(ReadOnlySpan<byte> bytes, bool isFinal, ArrayBufferWriter<byte> utf8)
    {
        var characters = ArrayPool<char>.Shared.Rent(_declared!.GetMaxCharCount(bytes.Length));
        try
        {
            var length = _decoder!.GetChars(bytes, characters, flush: isFinal);
            Encoding.UTF8.GetBytes(characters.AsSpan(0, length), utf8);
        }
        catch (DecoderFallbackException invalid)
        {
            var lenient = (Encoding)_declared.Clone();
            lenient.DecoderFallback = DecoderFallback.ReplacementFallback;
            var before = Encoding.UTF8.GetBytes(lenient.GetString(bytes[..Math.Clamp(invalid.Index, 0, bytes.Length)]));
            throw new ImportException(
                _lines.LineAfter(before), $"The text is not valid {_declared.WebName}. The file is cut off, or has another encoding.");
        }
        finally
        {
            ArrayPool<char>.Shared.Return(characters);
        }
    }

    private void DecodeByGuess(ReadOnlySpan<byte> bytes, ArrayBufferWriter<byte> utf8)
    {
        var first = bytes.IndexOfAnyInRange((byte)0x80, (byte)0xFF);
        if (_guessed is null && first >= 0)
        {
            Guess(bytes, first);
        }

        if (_guessed == Windows1252)
        {
            var implausible = WesternText.IndexOfImplausibleRun(bytes);
            Encoding.UTF8.GetBytes(implausible < 0 ? Windows1252.GetString(bytes) : throw UnknownEncoding(bytes, implausible), utf8);
        }
        else
        {
            utf8.Write(Utf8.IsValid(bytes) ? bytes : throw UnknownEncoding(bytes, IndexOfInvalidUtf8(bytes)));
        }
    }

    private void Guess(ReadOnlySpan<byte> bytes, int firstNonAscii)
    {
        if (Rune.DecodeFromUtf8(bytes[firstNonAscii..], out _, out _) == OperationStatus.Done)
        {
            _guessed = Encoding.UTF8;
            return;
        }

        _guessed = Windows1252;
        var rest = bytes[(bytes[..firstNonAscii].LastIndexOfAny(WordSeparators) + 1)..];
        var word = rest.IndexOfAny(WordSeparators) is >= 0 and var length ? rest[..length] : rest;
        notes.Add(
            _lines.LineAfter(bytes[..firstNonAscii]),
            $"The file is not UTF-8, so it was read as Windows-1252, which gives {ImportMessage.Quote(Windows1252.GetString(word))}. "
            + $"If that is wrong, set {options.Names.Encoding}.");
    }

    private ImportException UnknownEncoding(ReadOnlySpan<byte> bytes, int offset) => new(
        _lines.LineAfter(bytes[..offset]),
        $"The encoding is unknown or mixed: the file is not UTF-8, and does not look like Windows-1252 (byte 0x{bytes[offset]:X2}). "
        + $"Save it as UTF-8, or set {options.Names.Encoding}, such as windows-1250, windows-1251, windows-1252, macintosh or shift_jis.");
}
