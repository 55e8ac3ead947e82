using System.Buffers.Binary;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Node.Hosting;

namespace DaprDynamo.Node.Telemetry;

/// <summary>
/// Remembers when the cluster's last complete backup began. One node receives the report, and the others adopt it from heartbeats. The time
/// is kept with each node's data, and not in a key, so that a backup needs no right to write, and a restore cannot bring an old time into a
/// new cluster. Thread-safe.
/// </summary>
internal sealed class LastBackup(RunningNode running, TimeProvider time)
{
    private const string StartName = "last-backup";
    private const string IntervalName = "last-backup-interval";

    private readonly Lock _lock = new();
    private volatile ReportedBackup? _latest;
    private volatile ReportedBackup? _stored;
    private volatile bool _isLoaded;

    /// <summary>Null if no backup has been reported, or the time has not been loaded yet.</summary>
    internal DateTimeOffset? StartedAt => ReadLatest() is { } backup ? DateTimeOffset.FromUnixTimeMilliseconds(backup.StartedAtMs) : null;

    /// <summary>The time between two moments of the continuous backup; null if none is expected.</summary>
    internal TimeSpan? Interval => ReadLatest() is { IntervalSeconds: > 0 } backup ? TimeSpan.FromSeconds(backup.IntervalSeconds) : null;

    /// <summary>Returns the latest report that this node or a responding peer knows; null if there is none.</summary>
    internal ReportedBackup? ReadLatest() => running.IsRunning
        ? running.Node.Admin.Reports.ListBulletinsOfPeers().Aggregate(_latest, static (latest, peer) => LaterOf(latest, peer.LastBackup))
        : _latest;

    /// <summary>Keeps the peers' latest report, so that it outlasts the peer that has received it.</summary>
    internal void AdoptReportsOfPeers() => AdoptIfLater(ReadLatest());

    /// <summary>Loads the stored report once, and stores a later one that came from a peer.</summary>
    internal async Task SynchronizeStoreAsync()
    {
        try
        {
            if (!_isLoaded)
            {
                await LoadAsync();
            }

            AdoptReportsOfPeers();
            if (_latest is { } latest && latest != _stored)
            {
                await StoreAsync(latest);
            }
        }
        catch (StoreException)
        {
            // The next call tries again. Other metrics report the failing store.
        }
    }

    /// <summary>Replaces the time, even with an earlier one, so that a time from a wrong clock does not last.</summary>
    /// <param name="intervalSeconds">Null keeps the interval, so that a nightly backup does not hide a follower that has died.</param>
    /// <exception cref="StoreException">The time could not be stored yet. It is reported and shared nevertheless.</exception>
    internal Task RecordAsync(DateTimeOffset startedAt, long? intervalSeconds)
    {
        var previous = ReadLatest();
        var sequence = Math.Max(time.GetUtcNow().ToUnixTimeMilliseconds(), (previous?.Sequence ?? 0) + 1);
        AdoptIfLater(new(startedAt.ToUnixTimeMilliseconds(), sequence, intervalSeconds ?? previous?.IntervalSeconds ?? 0));
        return StoreAsync(_latest!);
    }

    private static ReportedBackup? LaterOf(ReportedBackup? one, ReportedBackup? other) =>
        one is null || (other is not null && (other.Sequence, other.StartedAtMs).CompareTo((one.Sequence, one.StartedAtMs)) > 0)
            ? other
            : one;

    private void AdoptIfLater(ReportedBackup? report)
    {
        lock (_lock)
        {
            _latest = LaterOf(_latest, report);
        }
    }

    private async Task LoadAsync()
    {
        if (await ReadNumberAsync(StartName) is { } startedAtMs)
        {
            // The start time is a lower bound of the report's sequence number, unless it came from a clock that was ahead.
            var sequence = startedAtMs <= time.GetUtcNow().ToUnixTimeMilliseconds() ? startedAtMs : 0;
            _stored = new(startedAtMs, sequence, await ReadNumberAsync(IntervalName) ?? 0);
            AdoptIfLater(_stored);
        }

        _isLoaded = true;
    }

    private async Task StoreAsync(ReportedBackup backup)
    {
        await WriteNumberAsync(StartName, backup.StartedAtMs);
        await WriteNumberAsync(IntervalName, backup.IntervalSeconds);
        _stored = backup;
    }

    private async Task<long?> ReadNumberAsync(string name) =>
        await running.Store.ReadMetadataAsync(name, CancellationToken.None) is { Length: sizeof(long) } bytes
            ? BinaryPrimitives.ReadInt64LittleEndian(bytes)
            : null;

    private async Task WriteNumberAsync(string name, long number)
    {
        var bytes = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(bytes, number);
        await running.Store.WriteMetadataAsync(name, bytes, CancellationToken.None);
    }
}
