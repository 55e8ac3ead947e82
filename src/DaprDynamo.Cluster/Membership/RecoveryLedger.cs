using System.Collections.Immutable;
using DaprDynamo.Cluster.Diagnostics;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Recovery;

namespace DaprDynamo.Cluster.Membership;

/// <summary>
/// Holds the node's <see cref="RecoveryState"/>, and persists its watermarks and its transfer. It decides nothing. A change that is saved
/// becomes visible only after it is durable. Thread-safe.
/// </summary>
internal sealed class RecoveryLedger(
    IRecordStore store, string selfId, InvariantViolations violations, RecoveryState initial)
{
    private const string WatermarksName = "disk-marks";
    internal const string TransferName = "transfer";

    private readonly AsyncSerializer _watermarkWrites = new();
    private readonly AsyncSerializer _transferWrites = new();
    private readonly Lock _lock = new();
    private volatile RecoveryState _state = initial;

    internal RecoveryState State => _state;

    /// <summary>
    /// Whether this node shut down cleanly last time, or has never been a member. If false, the data directory may have been restored from
    /// a snapshot of the running node, and may lack dots that the node issued after the snapshot.
    /// </summary>
    internal bool WasShutDownCleanly { get; private init; }

    /// <param name="savedView">The persisted membership; null if the node has never belonged to a cluster.</param>
    internal static async Task<RecoveryLedger> OpenAsync(
        IRecordStore store, ClusterView? savedView, string selfId, InvariantViolations violations, CancellationToken cancellationToken)
    {
        var watermarkBytes = await store.ReadMetadataAsync(WatermarksName, cancellationToken);
        var transferBytes = await store.ReadMetadataAsync(TransferName, cancellationToken);
        var watermarks = watermarkBytes is null ? DiskWatermarks.Empty : DiskWatermarks.Decode(watermarkBytes);
        var transfer = transferBytes is null ? TransferTask.None : TransferTask.Decode(transferBytes);
        var self = savedView?.Members.GetValueOrDefault(selfId);
        var state = RecoveryState.Start(watermarks, transfer, self, savedView?.MemberIds.Remove(selfId));
        return new(store, selfId, violations, state) { WasShutDownCleanly = watermarks.IsShutDown || savedView is null };
    }

    /// <summary>Applies a transition immediately.</summary>
    internal void Apply(Func<RecoveryState, RecoveryState> transition)
    {
        lock (_lock)
        {
            _state = RequireValid(transition(_state));
        }
    }

    /// <summary>Applies a transition immediately. What it changes in the watermarks is persisted by their next write.</summary>
    internal void ApplyEvidence(Func<RollbackDetection, RollbackDetection> transition) =>
        Apply(state => state with { Rollback = transition(state.Rollback) });

    /// <summary>Persists the watermarks after a transition. It then runs again, because heartbeats may have arrived in between.</summary>
    /// <exception cref="StoreException">The write failed.</exception>
    internal Task SaveWatermarksAsync(Func<RollbackDetection, RollbackDetection> transition) => _watermarkWrites.RunAsync(async () =>
    {
        var current = _state;
        var changed = RequireValid(current with { Rollback = transition(current.Rollback) }).Watermarks;
        await store.WriteMetadataAsync(WatermarksName, changed.Encode(), CancellationToken.None);
        ApplyEvidence(state => transition(state) with { DurableWatermarks = changed });
        return true;
    });

    /// <summary>Like <see cref="SaveWatermarksAsync"/>, but changes nothing if the disk rejects the write.</summary>
    internal async Task TrySaveWatermarksAsync(Func<RollbackDetection, RollbackDetection> transition)
    {
        try
        {
            await SaveWatermarksAsync(transition);
        }
        catch (StoreException)
        {
            // A full disk must not stop reads or anti-entropy. The callers repeat the write periodically.
        }
    }

    /// <summary>Persists what has been applied since the last write, unless the disk rejects it.</summary>
    internal Task TryFlushAsync() => _state.Rollback.HasUnsavedChanges ? TrySaveWatermarksAsync(static state => state) : Task.CompletedTask;

    /// <param name="persist">False if repeating the work after a restart is cheaper than the write.</param>
    /// <returns>The task that the node must work on now.</returns>
    /// <exception cref="StoreException">The write failed.</exception>
    internal Task<TransferTask> SaveTransferAsync(Func<TransferTask, TransferTask> change, bool persist = true) =>
        _transferWrites.RunAsync(async () =>
        {
            var changed = RequireValid(_state with { Transfer = change(_state.Transfer) }).Transfer;
            if (persist && changed != _state.Transfer)
            {
                await store.WriteMetadataAsync(TransferName, changed.Encode(), CancellationToken.None);
            }

            Apply(state => state with { Transfer = changed });
            return changed;
        });

    /// <summary>Returns whether this node is a replica of a partition in a view, and its votes count.</summary>
    internal bool MayVote(ClusterView view, int partition) => view.IsReplica(selfId, partition)
        && _state.MayVote(partition, isGained: view.Ring.IsBeingAcquiredBy(selfId, partition), view.ChangingMembers);

    /// <summary>Returns the incomplete copies among the partitions that this node replicates in a view.</summary>
    internal IReadOnlyList<KeyValuePair<int, CopySources>> GetIncompleteCopies(ClusterView view) =>
        _state.Transfer.IncompleteCopies is { IsEmpty: false } copies ? [.. copies.Where(copy => view.IsReplica(selfId, copy.Key))] : [];

    /// <summary>Returns the previous owners from which this node must still copy, to complete its copies.</summary>
    internal ImmutableArray<string> GetOwnersStillToCopyFrom(ClusterView view) =>
    [
        .. GetIncompleteCopies(view)
            .SelectMany(copy => copy.Value.PendingSourceIds(view.Members))
            .Distinct(StringComparer.Ordinal)
            .Order(StringComparer.Ordinal),
    ];

    private RecoveryState RequireValid(RecoveryState next)
    {
        if (next.FindViolation() is not { } violation)
        {
            return next;
        }

        violations.Report(violation);
        throw new StoreInvariantException(violation);
    }
}
