using System.Text;
using DaprDynamo.Backup.Files;

namespace DaprDynamo.Backup.Formats;

/// <summary>
/// Reads a file as UTF-8 without a byte order mark. The file's encoding is the one that its mark or the user names, and otherwise UTF-8.
/// An invalid byte is an error.
/// </summary>
internal sealed class Utf8Text(Stream content, Encoding encoding, ImportOptionNames names) : AsyncReadStream
{
    private const int SignatureSizeBytes = 64;

    // The mark of UTF-32LE starts with that of UTF-16LE, so it comes first.
    private static readonly Encoding[] MarkedEncodings =
        Array.ConvertAll(["utf-8", "utf-32LE", "utf-32BE", "utf-16LE", "utf-16BE"], ImportOptionParser.ParseEncoding);

    private readonly Stream _text = Encoding.CreateTranscodingStream(content, encoding, Encoding.UTF8);
    private LineCounter _lines;

    internal string EncodingName => encoding.WebName;

    /// <param name="content">The file. It is not disposed.</param>
    /// <exception cref="ImportException">The file is not text, or its byte order mark contradicts the options.</exception>
    internal static async Task<Utf8Text> OpenAsync(Stream content, ImportOptions options, CancellationToken cancellationToken)
    {
        var source = new SourceStream(content, copy: null);
        var start = await source.PeekAsync(SignatureSizeBytes, cancellationToken);
        var marked = Array.Find(MarkedEncodings, encoding => start.Span.StartsWith(encoding.Preamble));
        if (marked is not null && options.Encoding is { } named && named.CodePage != marked.CodePage)
        {
            throw new ImportException(
                1, $"The file's byte order mark says that it is {marked.WebName}. Do not set {options.Names.Encoding}.");
        }

        if (DescribeBinaryFile(start.Span) is { } description)
        {
            throw new ImportException(description);
        }

        // UTF-16 without a mark can be valid UTF-8.
        if ((marked ?? options.Encoding) is null && start.Span is [0, ..] or [_, 0, ..])
        {
            throw WrongEncoding("The file starts with a zero byte, so it is not UTF-8 text.", options.Names);
        }

        await source.ReadExactlyAsync(new byte[marked?.Preamble.Length ?? 0], cancellationToken);
        return new Utf8Text(source, marked ?? options.Encoding ?? MarkedEncodings[0], options.Names);
    }

    /// <summary>Fills the buffer unless the text ends, so that the reader of a long record needs few attempts.</summary>
    /// <exception cref="ImportException">The bytes are not text in the encoding.</exception>
    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        try
        {
            var filled = 0;
            while (filled < buffer.Length && await _text.ReadAsync(buffer[filled..], cancellationToken) is > 0 and var length)
            {
                _lines.Advance(buffer.Span.Slice(filled, length));
                filled += length;
            }

            return filled;
        }
        catch (DecoderFallbackException invalid)
        {
            var place = $"0x{Convert.ToHexString(invalid.BytesUnknown ?? [])}, on line {_lines.Line} or later";
            throw WrongEncoding($"The file is not valid {EncodingName} ({place}). It has another encoding, or is cut off.", names);
        }
    }

    protected override void Dispose(bool disposing)
    {
        _text.Dispose();
        base.Dispose(disposing);
    }

    private static ImportException WrongEncoding(string cause, ImportOptionNames names) =>
        new($"{cause} Save it as UTF-8, or set {names.Encoding}, such as windows-1252, windows-1250, shift_jis or utf-16.")
        {
            Question = ImportQuestion.Encoding,
        };

    private static string? DescribeBinaryFile(ReadOnlySpan<byte> start) => start switch
    {
        _ when start.StartsWith(BackupFormat.HeaderStart) => "The file is a backup. Use 'daprdynamo restore'.",
        _ when start.StartsWith(UnpackedStream.Signature) => "The file is compressed twice. Unpack it once.",
        [0x50, 0x4B, 3, 4, ..] => "The file is a spreadsheet workbook or a ZIP archive. Save the sheet as CSV, or unpack the archive.",
        [0xD0, 0xCF, 0x11, 0xE0, ..] => "The file is an Excel workbook. Save the sheet as CSV.",
        _ => null,
    };
}
