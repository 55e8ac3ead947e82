using DaprDynamo.Cluster.Diagnostics;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Quorum;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Replication;

/// <summary>Changes a key's versions on behalf of a client; must be pure.</summary>
/// <param name="current">What the coordinator holds.</param>
/// <param name="actor">Gives the actor under which the coordinator writes; asked for only by changes that make a new dot.</param>
/// <returns>The changed versions, or null to leave them.</returns>
internal delegate DottedVersionVectorSet? VersionsChange(DottedVersionVectorSet current, Func<Actor> actor);

/// <summary>What came of a write.</summary>
/// <param name="Progress">Who has it.</param>
/// <param name="Versions">What the coordinator holds now.</param>
/// <param name="Applied">False when the change decided to leave the record.</param>
internal sealed record QuorumWriteOutcome(WriteProgress Progress, DottedVersionVectorSet Versions, bool Applied);

/// <summary>
/// Coordinates writes: changes the node's own record first, as only it may count up its own actor, and when that is on
/// disk sends the resulting record to all other replicas; answers when enough have it on disk (Dynamo, sections 4.4 and
/// 4.5). A node that keeps no replica of the key, and can reach none, does the same with a hint of its own.
/// <para>
/// The record goes out whole and only after it is on the coordinator's disk. Sent earlier or in part, a crash could leave
/// a replica with a count whose predecessors the coordinator no longer knows it made.
/// </para>
/// </summary>
internal sealed class WriteCoordinator(
    NodeContext node, ReplicaClient replicas, LocalRecords records, HintStore hints, EpochSource epochs, RecordRepair repair, BackgroundWork background)
{
    /// <exception cref="StoreException">The coordinator's own store could not keep the write. Nothing was sent.</exception>
    internal async Task<QuorumWriteOutcome> WriteAsync(RunningOperation operation, VersionsChange change)
    {
        QuorumWrite write;
        DottedVersionVectorSet versions;

        // Others of the same batch are on their way to the disk too, and have something to send when they are there.
        using (operation.Bundler?.Hold())
        {
            // 1. This node's disk: the node's replica, or a hint for one that it cannot reach.
            var knownSince = node.Time.GetTimestamp();
            var servedId = ServedBySelf(operation);
            (versions, var applied) = await ChangeOwnAsync(operation, servedId, change);
            if (!applied)
            {
                var unchanged = WriteProgress.Start(operation.View.WriteGroupsOf(operation.Key), operation.WriteQuorum).WithAcknowledgement(servedId, node.SelfId);
                return new(unchanged, versions, applied);
            }

            // 2. All other replicas at once, until as many have it as the client wants.
            write = new QuorumWrite(node, replicas, operation, versions, servedId, knownSince);
        }

        await write.RunAsync();
        var answered = write.Progress;

        // 3. The rest of them, after the client has its answer.
        if (write.HasMoreToDo)
        {
            // A stopping node waits for it; anti-entropy makes up for what does not fit.
            background.TryStart(write.DrainAsync);
        }

        return new(answered, versions, Applied: true);
    }

    /// <summary>The replica that the node's own copy counts for: itself, or the first it cannot reach.</summary>
    private string ServedBySelf(RunningOperation operation)
    {
        var primaries = operation.PreferenceList.Primaries;
        return operation.View.IsReplica(node.SelfId, operation.Key) ? node.SelfId : primaries.FirstOrDefault(replicas.Detector.IsSuspect, primaries[0]);
    }

    private async Task<(DottedVersionVectorSet Versions, bool Applied)> ChangeOwnAsync(RunningOperation operation, string servedId, VersionsChange change)
    {
        var isReplica = servedId == node.SelfId;
        using var call = operation.Trace?.BeginCall(node.SelfId, isReplica ? CallKind.Write : CallKind.Hint, isReplica ? null : servedId);
        if (!isReplica && !await hints.HasRoomAsync())
        {
            throw new StoreBusyException("The node has reached its hint limit (Dynamo:MaxHints).");
        }

        await epochs.EnsureAvailableAsync();
        var changedAtMs = node.Time.GetUtcNow().ToUnixTimeMilliseconds();
        var applied = false;
        var started = node.Time.GetTimestamp();
        var stored = isReplica ? await ChangeRecordAsync(operation, Changed) : await hints.ChangeAsync(servedId, operation.Key, Changed);
        node.Foreground.AddWrite(node.Time.GetElapsedTime(started));
        call?.Answer = ReplicaMerged.Instance;
        return (stored?.Versions ?? DottedVersionVectorSet.Empty, applied);

        StoredRecord? Changed(StoredRecord? current)
        {
            var epoch = current?.Epoch ?? 0;
            var before = current?.Versions ?? DottedVersionVectorSet.Empty;
            var after = change(before, () => new Actor(node.SelfId, records.Generation, epoch == 0 ? epoch = epochs.Take() : epoch));
            applied = after is not null;
            return after is null || after.Equals(before) ? current : new StoredRecord(after, epoch, changedAtMs);
        }
    }

    /// <summary>Changes the node's record; one that the disk has damaged is first fetched from the other replicas.</summary>
    private async Task<StoredRecord?> ChangeRecordAsync(RunningOperation operation, RecordChange change)
    {
        try
        {
            return await records.ChangeAsync(operation.Key, change);
        }
        catch (StoreDamagedException damage) when (damage.Key is not null)
        {
            if (!await repair.TryRepairAsync(operation.View, operation.Key, operation.Deadline, operation.Trace, CancellationToken.None))
            {
                throw;
            }
        }

        return await records.ChangeAsync(operation.Key, change);
    }
}
