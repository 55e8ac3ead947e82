using DaprDynamo.Cluster.Diagnostics;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Cluster.Replication;

/// <summary>
/// Restores corrupt local records from the other replicas. Until a record is restored, this node neither serves it nor merges into it,
/// because the node does not know which writes it had acknowledged. All other replicas must respond, since any of them may hold the only
/// other copy of a write. If no node has a copy, the loss is recorded and the key can be written again.
/// <para>
/// This node's next write to a restored record uses a new actor (its identity in version vectors), so it cannot reuse a counter value that
/// was lost with the corrupt record. While a record is corrupt, this node does not agree to reap a tombstone of its key, so the fetched
/// copy cannot resurrect a value whose tombstone is gone.
/// </para>
/// <para>
/// <see cref="RegisterRepair"/> restores the key's Paxos state in the same step.
/// </para>
/// </summary>
internal sealed class RecordRepair(
    NodeContext node, LocalRecords records, LostRecordLedger losses, RegisterRepair registers, ReplicaClient replicas,
    FailureDetector detector)
{
    /// <summary>So few repairs cannot slow down clients, while each pause would keep this node from serving the remaining keys.</summary>
    private const int MaxUnthrottledKeys = 16;

    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan RepairTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan SummaryLogInterval = TimeSpan.FromMinutes(1);

    private long? _summaryLoggedAt;
    private int _repairedSinceLastLog;

    internal async Task RunAsync(BackgroundLoop loop, CancellationToken stopping)
    {
        var throttle = new BackgroundThrottle(node.Time);
        while (true)
        {
            foreach (var key in records.CorruptKeys.Keys)
            {
                var started = node.Time.GetTimestamp();
                await TryRepairAsync(node.Members.Current, key, Deadline.After(RepairTimeout, node.Time), calls: null, stopping);
                if (records.CorruptKeys.Count > MaxUnthrottledKeys)
                {
                    await throttle.PauseAfterStepAsync(started, stopping);
                }
            }

            LogSummary();
            UpdateLossAlert();
            loop.CompletePass();
            await loop.IdleAsync(records.CorruptKeys.KeyAdded.WaitAsync(RetryInterval, stopping));
        }
    }

    /// <summary>Repairs a record.</summary>
    /// <param name="view">The cluster.</param>
    /// <param name="deadline">When to stop waiting for other replicas.</param>
    /// <param name="calls">Records the calls of an operation that waits for the repair; null to record none.</param>
    /// <returns>Whether the record is readable now. False if another replica did not respond, or the store failed.</returns>
    internal async Task<bool> TryRepairAsync(
        ClusterView view, Key key, Deadline deadline, TracedCalls? calls, CancellationToken stopping)
    {
        try
        {
            if (await records.FindCorruptionAsync(key, stopping) is { } corruption)
            {
                if (await FetchAsync(view, key, deadline, calls, stopping) is not { } versions)
                {
                    return false;
                }

                var isLost = versions.IsEmpty;
                if (isLost)
                {
                    // Count the loss before removing its only evidence, so that a crash in between cannot hide it.
                    await losses.AddAsync(key);
                    await node.Recovery.SaveWatermarksAsync(static state => state.WithLostRecord());
                }

                // Store the fetched record only if it exists and this node is still a replica. Otherwise just remove the corrupt record,
                // which a former replica would drop anyway.
                var shouldStore = !versions.IsEmpty && view.IsReplica(node.SelfId, key);
                var record = shouldStore ? new StoredRecord(versions, ActorEpoch: 0, node.Time.GetUtcNow().ToUnixTimeMilliseconds()) : null;
                var isReplaced = await records.ReplaceCorruptAsync(key, record);
                if (isReplaced)
                {
                    RecordOutcome(key, corruption, isLost);
                }
            }

            var isRegisterIntact = await registers.TryRepairAsync(view, key, deadline, stopping);
            if (!isRegisterIntact)
            {
                return false;
            }

            records.CorruptKeys.Remove(key);
            return true;
        }
        catch (StoreException)
        {
            // Report that the repair failed, because the disk is full or the corruption extends beyond this record. The key stays queued
            // for the next round of repairs.
            return false;
        }
    }

    /// <summary>
    /// Merges the records of all other replicas; null if one of them does not respond, because it may hold a newer write.
    /// </summary>
    private async Task<DottedVersionVectorSet?> FetchAsync(
        ClusterView view, Key key, Deadline deadline, TracedCalls? calls, CancellationToken stopping)
    {
        // Ask all other members except those that are being removed or replaced, which will never respond.
        var others = RingChangeBarrier.MembersThatMustConfirm(view).Where(nodeId => nodeId != node.SelfId).ToList();
        var owners = others.Where(nodeId => view.IsReplica(nodeId, key)).ToList();
        if (view.ReadPlacement.Members.IsEmpty || owners.Exists(detector.IsSuspect))
        {
            return null;
        }

        // Read the registers first, because a concurrent commit moves a proposal from the register into the record.
        if (await registers.FetchLastCommitAsync(view, key, owners, deadline, stopping) is not { } committed)
        {
            return null;
        }

        var responses = await ReadFromAsync(owners);
        if (!responses.TrueForAll(response => response is ReplicaRead or PeerFailure { IsCorrupt: true }))
        {
            return null;
        }

        // Merge the replicas' responses. If no replica has the key, also read from the other members, because one of them may hold a hint
        // for the key, or a record that it has not yet transferred to the replicas.
        var versions = MergeAll(responses).Merge(committed);
        return versions.IsEmpty
            ? MergeAll(await ReadFromAsync(others.Except(owners).Where(nodeId => !detector.IsSuspect(nodeId))))
            : versions;

        async Task<List<PeerResponse>> ReadFromAsync(IEnumerable<string> nodeIds) =>
            [.. await Task.WhenAll(nodeIds.Select(nodeId => ReadAsync(view, nodeId, key, deadline, calls, stopping)))];

        static DottedVersionVectorSet MergeAll(List<PeerResponse> responses) =>
            responses.OfType<ReplicaRead>().Aggregate(DottedVersionVectorSet.Empty, (all, read) => all.Merge(read.Versions));
    }

    private Task<PeerResponse> ReadAsync(
        ClusterView view, string nodeId, Key key, Deadline deadline, TracedCalls? calls, CancellationToken stopping)
    {
        var call = calls?.Begin(nodeId, CallKind.Read);
        var response = replicas.ReadAsync(view, nodeId, key, deadline, stopping);
        return call?.AwaitAndRecordAsync(response) ?? response;
    }

    /// <summary>
    /// Records the outcome of repairing a corrupt record: counts a success, or logs the key if the record could not be recovered.
    /// </summary>
    private void RecordOutcome(Key key, StoreCorruptException corruption, bool isLost)
    {
        if (!isLost)
        {
            Interlocked.Increment(ref _repairedSinceLastLog);
            return;
        }

        node.Statistics.CountRecordLost();

        // Log the key URL-escaped, because it may contain any character.
        node.Logger.LogError(
            corruption,
            "The value of key {Key} is lost: it was corrupt on the disk of {NodeId}, and no other replica has a copy. "
            + "You can write a new value to the key",
            Uri.EscapeDataString(key.ToString()),
            node.SelfId);
    }

    private void UpdateLossAlert()
    {
        if (losses.Current.Unacknowledged is > 0 and var count)
        {
            node.Alerts.Warn(
                "lost records",
                $"{node.SelfId} has lost records that no replica could restore ({count}). Run 'daprdynamo lost-records' for their keys.");
        }
        else
        {
            node.Alerts.Resolve("lost records");
        }
    }

    /// <summary>Logs a summary of the repairs, at most once per interval.</summary>
    private void LogSummary()
    {
        var left = records.CorruptKeys.Count;
        var hasCorruption = left > 0 || Volatile.Read(ref _repairedSinceLastLog) > 0;
        if (hasCorruption && (_summaryLoggedAt is not { } loggedAt || node.Time.GetElapsedTime(loggedAt) >= SummaryLogInterval))
        {
            _summaryLoggedAt = node.Time.GetTimestamp();
            node.Logger.LogWarning(
                "Found corrupt records on the disk of {NodeId}: "
                + "{Repaired} were restored from other replicas, and {Left} will be restored when all their replicas respond",
                node.SelfId, Interlocked.Exchange(ref _repairedSinceLastLog, 0), left);
        }
    }
}
