using DaprDynamo.Backup.Consistency;
using DaprDynamo.Backup.Files;

namespace DaprDynamo.Backup.Chains;

/// <summary>Verifies consecutive files of a chain, and merges them into one, in constant memory.</summary>
/// <param name="createFile">Creates an empty temporary file, or throws an <see cref="IOException"/>.</param>
public sealed class ChainMerge(Func<Stream> createFile) : IDisposable
{
    /// <summary>What is wrong with an intact file that does not fit.</summary>
    public const string ForeignFileReason = "The file does not continue the previous one, so one of them belongs to another chain.";

    private readonly EntrySpool _spool = new(createFile);
    private BackupOrigin? _first;
    private BackupInfo? _last;

    /// <summary>Adds the next file. Only the first may be a full backup. After an exception, the merge is unusable.</summary>
    /// <exception cref="BackupFileException">The file is damaged, or does not continue the previous one.</exception>
    /// <exception cref="IOException">The file could not be read, or there is no temporary space.</exception>
    public async Task<BackupInfo> AddAsync(Stream file, bool isIncrement, CancellationToken cancellationToken)
    {
        var reader = new BackupFileReader(file, isIncrement);
        await foreach (var entry in reader.ReadAsync(cancellationToken))
        {
            if (isIncrement)
            {
                _spool.AddChange(entry);
            }
            else
            {
                _spool.AddScanned([entry]);
            }
        }

        if (_last is not null && reader.Origin!.Predecessor != _last.Checksum)
        {
            throw new BackupFileException(ForeignFileReason);
        }

        _first = (_first ?? reader.Origin!) with { Interval = reader.Origin!.Interval };
        _last = reader.Info;
        return _last!;
    }

    /// <summary>Writes the state of the last file's moment: as a full backup if the first file is one, and else as an increment.</summary>
    /// <exception cref="IOException">The output could not be written.</exception>
    public Task<BackupInfo> WriteAsync(Stream output, CancellationToken cancellationToken)
    {
        _spool.CompleteScan();
        var moment = _last!.ConsistentAt!.Value;
        var entries = _first!.Predecessor is null ? _spool.ReadStateAt(moment) : _spool.ReadChanges();
        var origin = _first with { ConsistentAt = moment, Position = _last.Position };
        return BackupFileWriter.WriteAllAsync(output, origin, entries, cancellationToken);
    }

    /// <inheritdoc/>
    public void Dispose() => _spool.Dispose();
}
