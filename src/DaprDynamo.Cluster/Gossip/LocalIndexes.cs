using System.Collections.Immutable;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Messages.Wire;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Filtering;

namespace DaprDynamo.Cluster.Gossip;

/// <summary>Persists this node's <see cref="IndexCatalog"/>, and makes the store's indexes follow it. Thread-safe.</summary>
internal sealed class LocalIndexes(NodeContext node, IRecordStore store, IndexCatalog saved)
{
    private const string MetadataName = "indexes";

    // The pause between steps leaves CPU time and the disk for requests.
    private static readonly TimeSpan StepInterval = TimeSpan.FromMilliseconds(15);

    // The store drops its indexes if it finds them corrupt, and builds none while its disk is nearly full.
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(5);

    private readonly AsyncSerializer _updates = new();
    private readonly AsyncAutoResetEvent _changed = new();
    private volatile IndexCatalog _catalog = saved;
    private volatile IndexingStep _lastStep = new([], HasChanged: false);

    internal IndexCatalog Catalog => _catalog;

    /// <summary>The indexes that this node has built.</summary>
    internal ImmutableArray<IndexDefinition> Complete => _lastStep.Complete;

    internal static async Task<LocalIndexes> OpenAsync(NodeContext node, IRecordStore store, CancellationToken cancellationToken)
    {
        var bytes = await store.ReadMetadataAsync(MetadataName, cancellationToken);
        var changes = bytes is null ? [] : FieldCodec.Read<SyncIndexes>(bytes, SyncIndexes.IndexFields).Changes;
        return new(node, store, IndexCatalog.Empty.Merge(changes));
    }

    /// <summary>Changes the catalog, and completes with it when it is durable.</summary>
    /// <exception cref="StoreException">The catalog could not be persisted, and is unchanged.</exception>
    internal Task<IndexCatalog> UpdateAsync(Func<IndexCatalog, IndexCatalog> change) => _updates.RunAsync(async () =>
    {
        var next = change(_catalog);
        if (next.Digest != _catalog.Digest)
        {
            var bytes = FieldCodec.Write(new SyncIndexes(next.Changes), SyncIndexes.IndexFields).ToArray();
            await store.WriteMetadataAsync(MetadataName, bytes, CancellationToken.None);
            _catalog = next;
            _changed.Raise();
        }

        return next;
    });

    /// <summary>Builds and deletes the store's indexes, one step at a time.</summary>
    internal async Task RunAsync(BackgroundLoop loop, CancellationToken stopping)
    {
        while (true)
        {
            var catalog = _catalog;
            var step = catalog.Changes.IsEmpty ? null : await RunStepAsync(catalog, stopping);
            _lastStep = step ?? _lastStep;
            loop.CompletePass();
            await loop.IdleAsync(_changed.WaitAsync(PauseAfter(step, catalog), node.Time, stopping));
        }
    }

    /// <param name="step">Null if no step has succeeded.</param>
    private static TimeSpan PauseAfter(IndexingStep? step, IndexCatalog catalog) => (step, catalog) switch
    {
        ({ HasChanged: true }, _) => StepInterval,
        (_, { Changes.IsEmpty: true }) or (not null, { Indexes.IsEmpty: true }) => Timeout.InfiniteTimeSpan,
        _ => CheckInterval,
    };

    private async Task<IndexingStep?> RunStepAsync(IndexCatalog catalog, CancellationToken stopping)
    {
        try
        {
            return await store.RunIndexingStepAsync(catalog.Indexes, stopping);
        }
        catch (StoreException)
        {
            // The disk's health reports the fault. Filters scan until a later step succeeds.
            return null;
        }
    }
}
