using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Node.Configuration;
using DaprDynamo.Node.Hosting;
using DaprDynamo.Storage;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Testing.Hosting;

/// <summary>Keeps a node's in-memory store from one run to the next, as a disk would.</summary>
internal sealed class RetainedStore
{
    private IRecordStore? _store;

    internal void AddTo(IServiceCollection services) => services.AddSingleton(this).AddSingleton<RecordStoreFactory, Factory>();

    /// <summary>Makes the next run start with an empty store. The node must be stopped.</summary>
    internal void Discard() => _store = null;

    private sealed class Factory(
        RetainedStore retained, NodeOptions options, ClusterSettings settings, MemoryPlan memory, TimeProvider time,
        ILogger<SqliteRecordStore> logger)
        : RecordStoreFactory(options, settings, memory, time, logger)
    {
        internal override Task<IRecordStore> OpenAsync(CancellationToken cancellationToken)
        {
            retained._store ??= CreateMemoryStore();
            return Task.FromResult(retained._store);
        }

        internal override ValueTask CloseAsync(IRecordStore store) => ValueTask.CompletedTask;
    }
}
