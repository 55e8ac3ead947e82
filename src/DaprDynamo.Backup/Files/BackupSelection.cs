using System.Runtime.CompilerServices;
using DaprDynamo.Backup.Entries;

namespace DaprDynamo.Backup.Files;

/// <summary>
/// Some of the keys of a backup file. Each reading starts at its beginning, so that a caller can verify the whole file before it restores
/// anything.
/// </summary>
/// <param name="input">The file, which must be able to seek. The caller disposes of it.</param>
/// <param name="filter">Selects the keys.</param>
public sealed class BackupSelection(Stream input, KeyFilter filter)
{
    private readonly long _start = input.Position;
    private readonly HashSet<string> _foundPrefixes = [];

    /// <summary>Whether the file is an increment.</summary>
    public bool IsIncrement { get; init; }

    /// <summary>Whether damage after intact entries ends a reading and sets <see cref="Damage"/>, instead of throwing.</summary>
    public bool Salvages { get; init; }

    /// <summary>The number of selected keys that the latest reading has returned.</summary>
    public long KeyCount { get; private set; }

    /// <summary>The origin of the file; null until a reading has ended.</summary>
    public BackupOrigin? Origin { get; private set; }

    /// <summary>The description of the file; null until it has been read to its end without an error.</summary>
    public BackupInfo? Info { get; private set; }

    /// <summary>What is wrong with a file that was salvaged; null if nothing is known.</summary>
    public string? Damage { get; private set; }

    /// <summary>The prefixes of the keys that are both selected and covered by the backup, in order. None is part of another.</summary>
    public IReadOnlyList<string> CoveredPrefixes => filter.Within(Origin!.Prefix);

    /// <summary>The selecting prefixes of which no reading has found a key.</summary>
    public IReadOnlyList<string> EmptyPrefixes => [.. filter.Prefixes.Except(_foundPrefixes)];

    internal KeyFilter Filter => filter;

    /// <summary>Reads the selected entries.</summary>
    /// <inheritdoc cref="BackupFileReader.ReadAsync" path="/exception"/>
    public async IAsyncEnumerable<Entry> ReadAsync([EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        input.Position = _start;
        KeyCount = 0;
        var file = new BackupFileReader(input, IsIncrement);
        await using var entries = file.ReadAsync(cancellationToken).GetAsyncEnumerator(cancellationToken);
        while (await MoveNextAsync(entries))
        {
            if (filter.FindPrefixOf(entries.Current.Key) is { } prefix)
            {
                _foundPrefixes.Add(prefix);
                KeyCount++;
                yield return entries.Current;
            }
        }

        (Origin, Info) = (file.Origin, file.Info);
    }

    private async ValueTask<bool> MoveNextAsync(IAsyncEnumerator<Entry> entries)
    {
        try
        {
            return await entries.MoveNextAsync();
        }
        catch (BackupFileException damage) when (Salvages && damage.IsSalvageable)
        {
            Damage = damage.Message;
            return false;
        }
    }
}
