using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Node.Configuration;
using DaprDynamo.ServiceDefaults.Guard;
using DaprDynamo.Storage;
using DaprDynamo.Storage.Configuration;

namespace DaprDynamo.Node.Hosting;

/// <summary>Opens the configured record store: SQLite or in-memory. Tests override it to measure disk access.</summary>
internal class RecordStoreFactory(
    NodeOptions options, ClusterSettings settings, TimeProvider time, ILogger<SqliteRecordStore> logger)
{
    private const double CacheMemoryFraction = 1 / 8.0;
    private const double RecordsMemoryFraction = 1 / 2.0;

    internal virtual async Task<IRecordStore> OpenAsync(CancellationToken cancellationToken) =>
        options.Storage == StorageKind.Memory
            ? new MemoryRecordStore(
                settings.Space, maxSizeBytes: ProcessLimits.ShareOfMemory(RecordsMemoryFraction, MemoryRecordStore.DefaultMaxSizeBytes))
            : await SqliteRecordStore.OpenAsync(CreateSqliteOptions(), settings.Space, time, logger, cancellationToken);

    protected SqliteStoreOptions CreateSqliteOptions()
    {
        var defaults = new SqliteStoreOptions { Folder = options.EffectiveDataDirectory };
        return defaults with { MaxCacheSizeBytes = ProcessLimits.ShareOfMemory(CacheMemoryFraction, defaults.MaxCacheSizeBytes) };
    }
}
