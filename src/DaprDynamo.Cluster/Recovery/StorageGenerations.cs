using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Records;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Cluster.Recovery;

/// <summary>
/// Keeps this node from reusing a dot, which a data directory that was rolled back would do. The node switches to a new storage generation
/// (the random number in its dots), at most once per process, whenever it cannot rule out a rollback.
/// </summary>
internal sealed class StorageGenerations(NodeContext node, LocalRecords records, Random random)
{
    private bool _hasRenewed;

    internal ulong Current => records.StorageGeneration;

    /// <summary>
    /// Renews the generation after a declared restore or an unclean shutdown, which looks the same as a snapshot of a running node. Call it
    /// before the node writes any record.
    /// </summary>
    /// <exception cref="StoreException">A write failed for a reason other than a full disk.</exception>
    internal async Task BeginAsync()
    {
        try
        {
            if (node.Recovery.WasShutDownCleanly && !(node.Options.IsRestored && node.Members.WasMemberBeforeStartup))
            {
                await RecordRunningAsync();
                return;
            }
        }
        catch (StoreFullException)
        {
            // The clean-shutdown flag is still set, so the next start would not notice a crash of this process. Renew the generation now.
        }

        try
        {
            await RenewOnceAsync();
            await RecordRunningAsync();
        }
        catch (StoreFullException)
        {
            // The new generation is in use even though it could not be persisted.
        }
    }

    /// <summary>Persists that this process has shut down cleanly, so that the next one can keep the generation.</summary>
    internal Task RecordCleanShutdownAsync() => node.Recovery.State.HasCompletedCheck
        ? node.Recovery.TrySaveWatermarksAsync(static state => state.WithShutDown(true))
        : Task.CompletedTask;

    /// <summary>
    /// Renews the generation of a restarted node that has not synced with a majority. Too few members know that the node is running, so
    /// they might not detect a later restore, after which the node would issue the dots of the old generation again.
    /// </summary>
    internal async Task PrepareToServeWithoutMajorityAsync()
    {
        if (!node.Members.IsRestart)
        {
            return;
        }

        try
        {
            await RenewOnceAsync();
        }
        catch (StoreException failure)
        {
            node.Logger.LogWarning(failure,
                "{NodeId} failed to write to its disk while switching to a new series of version numbers, a precaution at startup. "
                + "The switch still took effect, and the node keeps running. Check the disk", node.SelfId);
        }

        await RecordInUseAsync();
    }

    /// <summary>Protects the values that this node writes from now on from the purge after a late detection.</summary>
    internal Task RecordInUseAsync()
    {
        node.Recovery.ApplyEvidence(state => state.WithGenerationInUse(Current));
        return node.Recovery.TryFlushAsync();
    }

    /// <exception cref="StoreException">The new generation could not be persisted. It is in use all the same.</exception>
    internal async Task RenewOnceAsync()
    {
        if (!_hasRenewed)
        {
            _hasRenewed = true;
            await records.RenewStorageGenerationAsync(random);
        }
    }

    private Task RecordRunningAsync() => node.Recovery.SaveWatermarksAsync(static state => state.WithShutDown(false));
}
