using DaprDynamo.Cluster.Diagnostics;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Quorum;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Replication;

/// <summary>Applies a client's write to a key's versions. It must be pure, because the store may call it more than once.</summary>
/// <param name="current">The key's versions that the coordinator currently stores.</param>
/// <param name="actor">Returns the coordinator's writer identity in version vectors. Call it only to create a new version, because each
/// call may allocate a new actor epoch.</param>
/// <returns>The result; null to reject the write.</returns>
internal delegate ChangedVersions? VersionsChange(DottedVersionVectorSet current, Func<Actor> actor);

/// <summary>The result of a <see cref="VersionsChange"/>.</summary>
/// <param name="Versions">The versions to store.</param>
/// <param name="Seen">The client's causal context after the write.</param>
internal readonly record struct ChangedVersions(DottedVersionVectorSet Versions, VersionVector Seen);

/// <summary>The result of a quorum write.</summary>
/// <param name="Progress">Which nodes have acknowledged the write.</param>
/// <param name="Versions">The coordinator's versions after the write.</param>
/// <param name="Seen">The client's causal context after the write; empty if the change was rejected.</param>
/// <param name="Applied">False if the change was rejected, so that nothing was written or sent.</param>
internal sealed record QuorumWriteOutcome(WriteProgress Progress, DottedVersionVectorSet Versions, VersionVector Seen, bool Applied);

/// <summary>
/// Coordinates quorum writes (Dynamo, sections 4.4 and 4.5). The local record is changed first, because only this node may increment its
/// actor's counter. Once that is durable, the record is sent to all other replicas, and the write returns after W durable acknowledgements.
/// A node that is not a replica, and can reach none, uses a local hint instead of a record.
/// <para>
/// The whole record is sent, and only after it is durable here. Otherwise, after a crash, a replica could hold a dot that the coordinator
/// has forgotten and would reuse.
/// </para>
/// </summary>
internal sealed class WriteCoordinator(
    NodeContext node,
    ReplicaClient replicas,
    FailureDetector detector,
    LocalRecords records,
    HintStore hints,
    ActorEpochAllocator epochs,
    RecordRepair repair,
    BackgroundWork background)
{
    /// <summary>Applies a client's write on this node, sends the result to the other replicas, and waits for the write quorum.</summary>
    /// <exception cref="StoreException">The local write failed. Nothing was sent.</exception>
    internal async Task<QuorumWriteOutcome> WriteAsync(RunningOperation operation, VersionsChange change)
    {
        QuorumWrite write;
        LocalResult local;

        // Keep the batch's outgoing peer requests buffered during the local write. Its other writes are waiting for the disk too, so their
        // replication requests can then share messages.
        using (operation.Bundler?.BeginBuffering())
        {
            // Step 1: write to the local store. If this node is a fallback for an unreachable replica, the write is stored as a hint.
            var readStartedAt = node.Time.GetTimestamp();
            var servedId = GetReplicaIdOfLocalCopy(operation);
            local = await ChangeLocallyAsync(operation, servedId, change);
            if (local.CausalContext is null)
            {
                var unchanged = QuorumWrite.InitialProgress(operation, servedId, node.SelfId);
                return new(unchanged, local.Versions, VersionVector.Empty, Applied: false);
            }

            // 2. Send the record to all other replicas concurrently, and wait for the quorum.
            write = new QuorumWrite(node, replicas, detector, operation, local.Versions, servedId, readStartedAt);
            write.SendToReplicas();
        }

        await write.RunAsync();
        var progress = write.Progress;

        // 3. Finish replicating to the remaining replicas in the background.
        if (write.HasPendingRequests)
        {
            // Continue replicating in a background task, which a graceful shutdown waits for. If too many such tasks are running, none is
            // started, and anti-entropy updates the remaining replicas.
            background.TryStart(write.FinishReplicationAsync);
        }

        return new(progress, local.Versions, local.CausalContext, Applied: true);
    }

    /// <summary>
    /// Returns the ID of the replica that the coordinator's local copy of a write represents in the write quorum. If this node is a replica
    /// of the key, that is its own ID. Otherwise, the local copy is stored as a hint for the first replica that is suspected to be down or,
    /// if none is, for the first replica.
    /// </summary>
    private string GetReplicaIdOfLocalCopy(RunningOperation operation)
    {
        var primaries = operation.PreferenceList.ReplicaIds;
        return operation.View.IsReplica(node.SelfId, operation.Key)
            ? node.SelfId
            : primaries.FirstOrDefault(detector.IsSuspect, primaries[0]);
    }

    private async Task<LocalResult> ChangeLocallyAsync(RunningOperation operation, string replicaIdOfLocalCopy, VersionsChange change)
    {
        var isReplica = replicaIdOfLocalCopy == node.SelfId;
        using var call =
            operation.Calls?.Begin(node.SelfId, isReplica ? CallKind.Write : CallKind.Hint, isReplica ? null : replicaIdOfLocalCopy);
        if (!isReplica && !await hints.HasCapacityAsync())
        {
            throw new StoreBusyException("The node has reached its hint limit (Dynamo:MaxHints).");
        }

        await epochs.EnsureEpochsReservedAsync();
        var changedAtMs = node.Time.GetUtcNow().ToUnixTimeMilliseconds();
        var local = new LocalRecordUpdate(change, node.SelfId, records, epochs, changedAtMs);
        var started = node.Time.GetTimestamp();
        var stored = isReplica
            ? await ChangeRecordAsync(operation, local.Apply)
            : await hints.UpdateHintAsync(replicaIdOfLocalCopy, operation.Key, local.Apply);
        node.ClientLatency.AddWrite(node.Time.GetElapsedTime(started));
        call?.Response = ReplicaMerged.Instance;
        return new(stored?.Versions ?? DottedVersionVectorSet.Empty, local.Result?.Seen);
    }

    /// <summary>Changes the local record. A corrupt record is first restored from the other replicas.</summary>
    private async Task<StoredRecord?> ChangeRecordAsync(RunningOperation operation, RecordChange change)
    {
        try
        {
            return await records.UpdateRecordAsync(operation.Key, change);
        }
        catch (StoreCorruptException corruption) when (corruption.Key is not null)
        {
            var isRepaired =
                await repair.TryRepairAsync(operation.View, operation.Key, operation.Deadline, operation.Calls, CancellationToken.None);
            if (!isRepaired)
            {
                throw;
            }
        }

        return await records.UpdateRecordAsync(operation.Key, change);
    }

    /// <summary>The result of applying a client's write on the coordinator, before it is replicated.</summary>
    /// <param name="Versions">The coordinator's versions after the change.</param>
    /// <param name="CausalContext">The client's causal context after the change; null if the change was rejected.</param>
    private readonly record struct LocalResult(DottedVersionVectorSet Versions, VersionVector? CausalContext);

    /// <summary>
    /// Wraps a <see cref="VersionsChange"/> as a store update callback. Such a callback can return only the new record, so this class keeps
    /// the full result in <see cref="Result"/>. The store may run the callback more than once, and commits the result of the last run.
    /// </summary>
    private sealed class LocalRecordUpdate(
        VersionsChange change, string nodeId, LocalRecords records, ActorEpochAllocator epochs, long changedAtMs)
    {
        private ulong _actorEpoch;

        /// <summary>
        /// The versions and causal context that the latest call of <see cref="Apply"/> computed; null if it rejected the write.
        /// </summary>
        internal ChangedVersions? Result { get; private set; }

        internal StoredRecord? Apply(StoredRecord? current)
        {
            _actorEpoch = current?.ActorEpoch ?? 0;
            var before = current?.Versions ?? DottedVersionVectorSet.Empty;
            Result = change(before, GetActor);
            return Result is { Versions: var after } && !after.Equals(before) ? new StoredRecord(after, _actorEpoch, changedAtMs) : current;
        }

        /// <summary>
        /// Returns the actor for the write's dot. If the record has no actor epoch yet, allocates a new one, so that the dot counter can
        /// start again from 1 without reusing a dot.
        /// </summary>
        private Actor GetActor()
        {
            if (_actorEpoch == 0)
            {
                _actorEpoch = epochs.Allocate();
            }

            return new Actor(nodeId, records.StorageGeneration, _actorEpoch);
        }
    }
}
