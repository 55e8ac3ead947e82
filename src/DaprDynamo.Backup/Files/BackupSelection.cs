using System.Runtime.CompilerServices;
using DaprDynamo.Backup.Entries;

namespace DaprDynamo.Backup.Files;

/// <summary>
/// Some of the keys of a backup file. If the file can seek, each reading starts at its beginning, so that a caller can verify
/// the whole file before it restores anything.
/// </summary>
/// <param name="input">The file or pipe, which the caller disposes of.</param>
/// <param name="filter">Selects the keys.</param>
public sealed class BackupSelection(Stream input, KeyFilter filter)
{
    private readonly long? _start = input.CanSeek ? input.Position : null;

    /// <summary>Whether the file is an increment.</summary>
    public bool IsIncrement { get; init; }

    /// <summary>The number of selected keys that the latest reading has returned. It remains available after a failure.</summary>
    public long KeyCount { get; private set; }

    /// <summary>The description of the file; null until it has been read to its end without an error.</summary>
    public BackupInfo? Info { get; private set; }

    /// <summary>Reads the selected entries.</summary>
    /// <inheritdoc cref="BackupFileReader.ReadAsync" path="/exception"/>
    public async IAsyncEnumerable<Entry> ReadAsync([EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        if (_start is { } start)
        {
            input.Position = start;
        }

        KeyCount = 0;
        Info = null;
        var file = new BackupFileReader(input, IsIncrement);
        await foreach (var entry in file.ReadAsync(cancellationToken))
        {
            if (filter.Includes(entry.Key))
            {
                KeyCount++;
                yield return entry;
            }
        }

        Info = file.Info;
    }

    /// <summary>Reads the whole file, which sets <see cref="KeyCount"/> and <see cref="Info"/>.</summary>
    /// <inheritdoc cref="BackupFileReader.ReadAsync" path="/exception"/>
    public async Task VerifyAsync(CancellationToken cancellationToken = default) =>
        await ReadAsync(cancellationToken).LongCountAsync(cancellationToken);
}
