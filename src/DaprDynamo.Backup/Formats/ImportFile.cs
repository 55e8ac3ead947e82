using System.Collections;
using System.Runtime.CompilerServices;
using DaprDynamo.Backup.Entries;

namespace DaprDynamo.Backup.Formats;

/// <summary>
/// A JSON Lines, JSON or CSV file that has been checked for an import. The file is read twice: once to find every problem, so that the
/// caller can stop before anything is written, and once to stream its entries. No pass holds the file in memory. The check is
/// repeated if a late record has changed the meaning of earlier ones (see <see cref="FileEvidence"/>).
/// </summary>
public sealed class ImportFile : IAsyncDisposable
{
    private readonly Stream _input;
    private readonly long _start;
    private readonly ImportOptions _options;

    // All passes compare expiries with the same time, so that they find the same records valid.
    private readonly DateTimeOffset _checkedAt = TimeProvider.System.GetUtcNow();

    // The copy of an input that cannot be read twice; otherwise null.
    private readonly Stream? _copy;

    private readonly List<byte?> _tags = [];
    private FileEvidence _evidence = new();

    // One bit per record, which is set if an earlier record has the same key.
    private BitArray _duplicates = new(0);

    private ImportFile(Stream input, ImportOptions options)
    {
        _copy = input.CanSeek ? null : TemporaryFile.Create(options.TemporaryDirectory);
        _input = input;
        _start = input.CanSeek ? input.Position : 0;
        _options = options;
    }

    /// <summary>What the file contains.</summary>
    public ImportCheck Check { get; private set; } = null!;

    /// <summary>The tags of the valid entries that have one.</summary>
    public IEnumerable<byte> Tags => _tags.Where((_, index) => !_duplicates[index]).OfType<byte>();

    /// <summary>Reads and checks a whole file.</summary>
    /// <param name="input">The file or pipe. The caller disposes of it after the result.</param>
    /// <param name="options">How to read the file.</param>
    /// <param name="onProgress">Called after each record with the number of records so far.</param>
    /// <param name="tagOf">Computes <see cref="Tags"/>, with which a caller can count kinds of entries without another pass.</param>
    /// <exception cref="ImportException">The file cannot be read to its end. Invalid records cause no exception.</exception>
    /// <exception cref="IOException">The file could not be read, or a temporary file could not be written.</exception>
    public static async Task<ImportFile> CheckAsync(
        Stream input, ImportOptions options, Action<long>? onProgress = null, Func<Entry, byte?>? tagOf = null,
        CancellationToken cancellationToken = default)
    {
        var file = new ImportFile(input, options);
        try
        {
            var firstPass = new RecordReader(input, options, file._evidence, file._checkedAt, file._copy);
            file.Check = await file.ReadAndCheckAsync(firstPass, onProgress, tagOf, cancellationToken);
            if (file._evidence.Quotes.LiteralLine is not null)
            {
                // The first pass has stopped early, and its other evidence comes from cells that it has misread.
                file._evidence = new() { Quotes = file._evidence.Quotes };
                file.Check = await file.ReadAndCheckAsync(file.Rewind(), onProgress, tagOf, cancellationToken);
            }

            if (file._evidence.KeySpelling.HasLateEvidence)
            {
                file.Check = await file.ReadAndCheckAsync(file.Rewind(), onProgress, tagOf, cancellationToken);
            }

            return file;
        }
        catch
        {
            await file.DisposeAsync();
            throw;
        }
    }

    /// <summary>Reads the valid entries. The records that <see cref="Check"/> counts as invalid are left out.</summary>
    /// <exception cref="ImportException">The file has changed since it was checked.</exception>
    /// <exception cref="IOException">The file could not be read.</exception>
    public async IAsyncEnumerable<Entry> ReadEntriesAsync([EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        var index = 0;
        var validCount = 0L;
        await foreach (var record in Rewind().ReadAsync(cancellationToken))
        {
            var isDuplicate = index < _duplicates.Length ? _duplicates[index] : throw FileChanged();
            index++;
            if (record.Entry is { } entry && !isDuplicate)
            {
                validCount++;
                yield return entry;
            }
        }

        if (validCount != Check.ValidCount)
        {
            throw FileChanged();
        }
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _copy?.DisposeAsync() ?? ValueTask.CompletedTask;

    private static ImportException FileChanged() => new("The file has changed during the import.");

    /// <summary>Returns a reader for another pass over a file that has been read to its end.</summary>
    private RecordReader Rewind()
    {
        var source = _copy ?? _input;
        source.Position = _start;
        return new RecordReader(source, _options, _evidence, _checkedAt, copy: null);
    }

    private async Task<ImportCheck> ReadAndCheckAsync(
        RecordReader reader, Action<long>? onProgress, Func<Entry, byte?>? tagOf, CancellationToken cancellationToken)
    {
        using var keys = new DuplicateFinder(_options.TemporaryDirectory);
        var preview = new List<(int Index, Entry Entry)>();
        var firstProblems = new SortedList<int, ImportMessage>();
        var recordCount = 0;
        var invalidCount = 0L;
        _tags.Clear();
        await foreach (var (position, entry, problem) in reader.ReadAsync(cancellationToken))
        {
            if (entry is null)
            {
                AddProblem(recordCount, position.Describe(problem!));
            }
            else
            {
                keys.Add(entry.Key, recordCount, position);
                if (preview.Count < ImportCheck.MaxPreviewEntries)
                {
                    preview.Add((recordCount, entry));
                }
            }

            if (tagOf is not null)
            {
                _tags.Add(entry is null ? null : tagOf(entry));
            }

            recordCount = checked(recordCount + 1);
            onProgress?.Invoke(recordCount);
        }

        _duplicates = new BitArray(recordCount);
        foreach (var (key, index, position, first) in keys.FindAll(cancellationToken))
        {
            _duplicates[index] = true;
            var advice = KeyPattern.AdviseOnDuplicate(key, _options);
            AddProblem(index, position.Describe($"The key {ImportMessage.Quote(key)} is also on line {first}.{advice}"));
        }

        List<Entry> validPreview = [.. preview.Where(shown => !_duplicates[shown.Index]).Select(shown => shown.Entry)];
        return new ImportCheck(
            reader.Description, recordCount - invalidCount, invalidCount, [.. firstProblems.Values], reader.Notes.ToList(), validPreview)
        {
            OverwriteRefusal = reader.OverwriteRefusal,
        };

        void AddProblem(int index, ImportMessage problem)
        {
            invalidCount++;
            firstProblems.Add(index, problem);
            if (firstProblems.Count > ImportCheck.MaxProblems)
            {
                firstProblems.RemoveAt(ImportCheck.MaxProblems);
            }
        }
    }
}
