using System.Runtime.CompilerServices;
using System.Text.Json;

namespace DaprDynamo.Backup.Formats;

/// <summary>A record of a JSON file.</summary>
/// <param name="Json">One valid JSON value. Reading the next record overwrites it.</param>
internal readonly record struct JsonRecord(RecordPosition Position, ReadOnlyMemory<byte> Json);

/// <summary>
/// Splits JSON into records without holding more than one in memory. The text is one array, or a sequence of values: JSON Lines, or the
/// indented values that jq prints. With <see cref="ImportOptions.RecordsPath"/>, each of them wraps a record or an array of records.
/// </summary>
internal sealed class JsonRecordSplitter(Stream text, ImportOptions options, KnownFormat? format, ImportNotes notes)
{
    private const int EndOfText = JsonScanner.EndOfText;
    private const int MaxListedNames = 20;

    private readonly JsonScanner _scanner = new(text, options);

    // Set if the latest wrapper says that another page follows it.
    private (long Line, string Text)? _continuation;

    /// <summary>Whether the file has an array of records; false until the first read.</summary>
    internal bool IsArray { get; private set; }

    /// <exception cref="ImportException">The text is not valid JSON, a record is too large, or the records' path is missing.</exception>
    internal async IAsyncEnumerable<JsonRecord> ReadAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var isOneArray = await _scanner.SkipWhiteSpaceAsync(cancellationToken) == '[';
        await foreach (var item in isOneArray ? MoveThroughArrayAsync(cancellationToken) : MoveThroughSequenceAsync(cancellationToken))
        {
            if (options.RecordsPath is not { } path)
            {
                yield return await _scanner.ReadValueAsync(item, cancellationToken);
                continue;
            }

            if (_continuation is { } previous)
            {
                notes.Add(previous.Line, "The records are one page of several. The page that follows in the file is taken as the next.");
                _continuation = null;
            }

            await foreach (var record in ReadWrapperAsync(path, cancellationToken))
            {
                yield return record;
            }
        }

        if (await _scanner.SkipWhiteSpaceAsync(cancellationToken) != EndOfText)
        {
            throw _scanner.SyntaxError("text follows the end of the array. A file can hold only one array.");
        }

        if (_continuation is { } last)
        {
            notes.AddLoss(last.Line, last.Text);
        }
    }

    /// <summary>Stops before each value, which the caller must read. The values have no item numbers.</summary>
    private async IAsyncEnumerable<long?> MoveThroughSequenceAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        while (await _scanner.SkipWhiteSpaceAsync(cancellationToken) is not EndOfText and var next)
        {
            if (next == ',')
            {
                throw _scanner.SyntaxError(
                    "a comma between records is allowed only in an array. Remove the commas, or put the records in [ ].");
            }

            yield return null;
        }
    }

    private IAsyncEnumerable<long?> MoveThroughArrayAsync(CancellationToken cancellationToken)
    {
        IsArray = true;
        return MoveThroughAsync("array", ']', cancellationToken);
    }

    /// <summary>Consumes the brackets and commas of an array or object, and stops before each member, which the caller must read.</summary>
    /// <returns>The members' numbers, counting from 1.</returns>
    private async IAsyncEnumerable<long?> MoveThroughAsync(
        string container, char closing, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var next = await _scanner.AdvanceAsync(cancellationToken);
        for (var item = 1L; next != closing; item++)
        {
            if (item > 1 && next != EndOfText)
            {
                next = next == ','
                    ? await _scanner.AdvanceAsync(cancellationToken)
                    : throw _scanner.SyntaxError($"expected a comma or '{closing}'.");
            }

            if (next == EndOfText)
            {
                throw _scanner.SyntaxError($"the {container} has no closing '{closing}'. The file may be cut off.");
            }

            yield return next == closing ? throw _scanner.SyntaxError("a trailing comma is not allowed.") : item;
            next = await _scanner.SkipWhiteSpaceAsync(cancellationToken);
        }

        await _scanner.AdvanceAsync(cancellationToken);
    }

    /// <summary>Reads the next value, and returns the records at a path in it.</summary>
    private async IAsyncEnumerable<JsonRecord> ReadWrapperAsync(string path, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var isObject = await _scanner.SkipWhiteSpaceAsync(cancellationToken) == '{';
        var line = _scanner.Line;
        if (!isObject)
        {
            throw new ImportException(line, $"{options.Names.Records} needs an object with {ImportMessage.Quote(path)} here.");
        }

        var otherNames = new List<string>();
        var isFound = false;
        await foreach (var _ in MoveThroughAsync("object", '}', cancellationToken))
        {
            var name = await ReadNameAsync(cancellationToken);
            if (JsonPath.Enter(path, name) is not { } rest)
            {
                await SkipPropertyAsync(name, otherNames, cancellationToken);
                continue;
            }

            isFound = true;
            await foreach (var record in rest.Length > 0 ? ReadWrapperAsync(rest, cancellationToken) : ReadTargetAsync(cancellationToken))
            {
                yield return record;
            }
        }

        if (!isFound && format is not { OmitsEmptyProperties: true })
        {
            var problem = ImportMessage.DescribeMissingProperty(path, otherNames);
            throw new ImportException(line, $"{problem} Check {options.Names.Records}.");
        }
    }

    private async IAsyncEnumerable<JsonRecord> ReadTargetAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        if (await _scanner.SkipWhiteSpaceAsync(cancellationToken) != '[')
        {
            yield return await _scanner.ReadValueAsync(item: null, cancellationToken);
            yield break;
        }

        await foreach (var item in MoveThroughArrayAsync(cancellationToken))
        {
            yield return await _scanner.ReadValueAsync(item, cancellationToken);
        }
    }

    /// <summary>Reads a property's name and the colon after it.</summary>
    private async ValueTask<string> ReadNameAsync(CancellationToken cancellationToken)
    {
        if (await _scanner.SkipWhiteSpaceAsync(cancellationToken) != '"')
        {
            throw _scanner.SyntaxError("expected a property name in double quotes.");
        }

        var (_, json) = await _scanner.ReadValueAsync(item: null, cancellationToken);
        var name = JsonSerializer.Deserialize<string>(json.Span)!;
        if (await _scanner.SkipWhiteSpaceAsync(cancellationToken) != ':')
        {
            throw _scanner.SyntaxError("expected a colon.");
        }

        await _scanner.AdvanceAsync(cancellationToken);
        return name;
    }

    private async ValueTask SkipPropertyAsync(string name, List<string> skippedNames, CancellationToken cancellationToken)
    {
        var (position, json) = await _scanner.ReadValueAsync(item: null, cancellationToken);
        if (skippedNames.Count < MaxListedNames)
        {
            skippedNames.Add(name);
        }

        var isSet = !json.Span.SequenceEqual("false"u8) && !json.Span.SequenceEqual("null"u8);
        if (isSet && format is not null && format.ContinuationProperties.Contains(name))
        {
            _continuation = (position.Line, $"{ImportMessage.Quote(name)} says that the source has more records than the file.");
        }
    }
}
