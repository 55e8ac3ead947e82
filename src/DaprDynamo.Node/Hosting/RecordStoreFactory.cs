using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Node.Configuration;
using DaprDynamo.Storage;
using DaprDynamo.Storage.Configuration;

namespace DaprDynamo.Node.Hosting;

/// <summary>Opens the configured record store: SQLite or in-memory. Tests override it to measure or keep the store.</summary>
internal class RecordStoreFactory(
    NodeOptions options, ClusterSettings settings, MemoryPlan memory, TimeProvider time, ILogger<SqliteRecordStore> logger)
{
    internal virtual async Task<IRecordStore> OpenAsync(CancellationToken cancellationToken) =>
        options.Storage == StorageKind.Memory
            ? CreateMemoryStore()
            : await SqliteRecordStore.OpenAsync(CreateSqliteOptions(), settings.Space, time, logger, cancellationToken);

    internal virtual ValueTask CloseAsync(IRecordStore store) => store.DisposeAsync();

    internal Task<byte[]?> PeekMetadataAsync(string name, CancellationToken cancellationToken) => options.Storage == StorageKind.Memory
        ? Task.FromResult<byte[]?>(null)
        : SqliteRecordStore.PeekMetadataAsync(CreateSqliteOptions(), name, cancellationToken);

    protected MemoryRecordStore CreateMemoryStore() => new(settings.Space, maxSizeBytes: memory[MemoryUse.InMemoryStore]);

    protected SqliteStoreOptions CreateSqliteOptions() => new()
    {
        Folder = options.EffectiveDataDirectory,
        MaxCacheSizeBytes = memory[MemoryUse.RecordCache],
        MaxLogSizeBytes = (int)memory[MemoryUse.MemTables],
        MaxCommitSizeBytes = (int)memory[MemoryUse.Commit],
        MaxFiltersSizeBytes = memory[MemoryUse.BloomFilters],
    };
}
