using DaprDynamo.Backup.Archives;
using DaprDynamo.Backup.Entries;
using DaprDynamo.Backup.Files;

namespace DaprDynamo.HostTests.Backups;

/// <summary>A file that <see cref="ChainFolder"/> has written.</summary>
internal sealed record ChainLink(string Path, BackupName Full, BackupInfo Info)
{
    internal string Moment => MomentText.Of(Info.ConsistentAt!.Value);
}

/// <summary>Writes chains without a cluster. Times are minutes after a start of two days ago.</summary>
internal sealed class ChainFolder(string folder, string prefix = "")
{
    private static readonly DateTimeOffset Start = new(DateTime.UtcNow.Date.AddDays(-2));

    /// <summary>The interval that the increments record.</summary>
    internal TimeSpan? Interval { get; init; }

    internal static string TimeOf(double minutes) => MomentText.Of(Start.AddMinutes(minutes));

    /// <summary>Adds a full backup that began a minute before its moment.</summary>
    internal async Task<ChainLink> AddFullAsync(double minutes, IEnumerable<Entry> entries, string clusterId = "cluster")
    {
        var origin = new BackupOrigin(Start.AddMinutes(minutes - 1), prefix, clusterId)
        {
            ConsistentAt = Start.AddMinutes(minutes),
            Position = "position",
        };
        using var store = new FolderStore(folder);
        var (summary, backup) = await new BackupArchive(store, static _ => Task.CompletedTask).AddAsync(
            async open => await BackupFileWriter.WriteAllAsync(await open(origin), origin, entries, default), default);
        return new(store.LocationOf(summary.Name.ToString()), summary.Name, backup);
    }

    internal async Task<ChainLink> AppendAsync(ChainLink previous, double minutes, params Entry[] changes)
    {
        var name = new IncrementName(previous.Full, Start.AddMinutes(minutes));
        var origin = new BackupOrigin(previous.Info.ConsistentAt!.Value, prefix, previous.Info.ClusterId)
        {
            ConsistentAt = name.Moment,
            Position = "position",
            Predecessor = previous.Info.Checksum,
            Interval = Interval,
        };
        using var store = new FolderStore(folder);
        var increment = await new BackupArchive(store, static _ => Task.CompletedTask).AddIncrementAsync(name, origin, changes, default);
        return new(store.LocationOf(name.ToString()), previous.Full, increment);
    }
}
