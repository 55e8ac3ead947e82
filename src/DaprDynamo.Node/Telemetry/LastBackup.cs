using System.Buffers.Binary;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Node.Hosting;

namespace DaprDynamo.Node.Telemetry;

/// <summary>
/// Remembers when the last complete backup that was reported to this node began. The time is kept with the node's data, and not in a key,
/// so that a backup needs no right to write, and a restore cannot bring an old time into a new cluster. Thread-safe.
/// </summary>
internal sealed class LastBackup(RunningNode running)
{
    private const string MetadataName = "last-backup";
    private const long NotLoaded = -1;
    private const long Never = 0;

    private long _unixTimeMs = NotLoaded;

    /// <summary>Null if no backup has been reported, or the time has not been loaded yet.</summary>
    internal DateTimeOffset? StartedAt =>
        Interlocked.Read(ref _unixTimeMs) is > Never and var unixTimeMs ? DateTimeOffset.FromUnixTimeMilliseconds(unixTimeMs) : null;

    /// <summary>Reads the time from the store, unless it is known.</summary>
    internal async Task LoadAsync()
    {
        if (Interlocked.Read(ref _unixTimeMs) != NotLoaded)
        {
            return;
        }

        try
        {
            var bytes = await running.Store.ReadMetadataAsync(MetadataName, CancellationToken.None);
            var stored = bytes is { Length: sizeof(long) } ? BinaryPrimitives.ReadInt64LittleEndian(bytes) : Never;
            Interlocked.CompareExchange(ref _unixTimeMs, stored, NotLoaded);
        }
        catch (StoreException)
        {
            // The next call tries again. Other metrics report the failing store.
        }
    }

    /// <summary>Replaces the time, even with an earlier one, so that a time from a wrong clock does not last.</summary>
    /// <exception cref="StoreException">The time could not be stored. It is still reported until the node restarts.</exception>
    internal async Task RecordAsync(DateTimeOffset startedAt)
    {
        var unixTimeMs = startedAt.ToUnixTimeMilliseconds();
        Interlocked.Exchange(ref _unixTimeMs, unixTimeMs);
        var bytes = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(bytes, unixTimeMs);
        await running.Store.WriteMetadataAsync(MetadataName, bytes, CancellationToken.None);
    }
}
