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
/// Repairs records that this node's disk has damaged: what they held is lost here, and is fetched from the other replicas. Until
/// then the node neither answers for such a record nor merges into it, as it cannot tell what it had promised to keep. All others must
/// have answered: any of them may be the only one that knows of a write. When none of them has anything the record is lost: the operator is
/// told, and its key can be written again.
/// <para>
/// The record comes back without its epoch, so the next write that this node coordinates counts under a new actor: it no longer
/// knows its last counts. And while a record is damaged the node confirms no tombstone of its key, so nothing that was fetched
/// can be older than a tombstone that has been reaped.
/// </para>
/// <para>What the node has promised for the key is repaired with it: see <see cref="RegisterRepair"/>.</para>
/// </summary>
internal sealed class RecordRepair(NodeContext node, LocalRecords records, RegisterRepair registers, ReplicaClient replicas)
{
    private static readonly TimeSpan TryAgainAfter = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan RepairTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan TellEvery = TimeSpan.FromMinutes(1);

    private long? _toldAt;
    private int _repaired;

    internal async Task RunAsync(CancellationToken stopping)
    {
        var throttle = new BackgroundThrottle(node.Time);
        while (true)
        {
            foreach (var key in records.Damaged.Keys)
            {
                var started = node.Time.GetTimestamp();
                await TryRepairAsync(node.Members.Current, key, Deadline.After(RepairTimeout, node.Time), trace: null, stopping);
                await throttle.RestAfterAsync(started, stopping);
            }

            Tell();
            await records.Damaged.Found.WaitAsync(TryAgainAfter, stopping);
        }
    }

    /// <summary>Repairs a record.</summary>
    /// <param name="view">The cluster.</param>
    /// <param name="key">The record's key.</param>
    /// <param name="deadline">By when.</param>
    /// <param name="trace">That of the operation that waits for it; null for none.</param>
    /// <param name="stopping">Cancels the operation.</param>
    /// <returns>Whether it can be read now; false when one of the other replicas does not answer.</returns>
    internal async Task<bool> TryRepairAsync(ClusterView view, Key key, Deadline deadline, OperationTrace? trace, CancellationToken stopping)
    {
        try
        {
            if (await DamageOfAsync(key, stopping) is { } damage)
            {
                if (await FetchAsync(view, key, deadline, trace, stopping) is not { } versions)
                {
                    return false;
                }

                // What is others' to keep was about to go.
                var isKept = !versions.IsEmpty && view.IsReplica(node.SelfId, key);
                var record = isKept ? new StoredRecord(versions, Epoch: 0, node.Time.GetUtcNow().ToUnixTimeMilliseconds()) : null;
                if (await records.ReplaceDamagedAsync(key, record))
                {
                    TakeNote(key, damage, isLost: versions.IsEmpty);
                }
            }

            if (!await registers.TryRepairAsync(view, key, deadline, stopping))
            {
                return false;
            }

            records.Damaged.Remove(key);
            return true;
        }
        catch (StoreException)
        {
            // The disk is full, or worse than one record: it stays in the list.
            return false;
        }
    }

    /// <summary>What is wrong with a record; null when it can be read after all.</summary>
    private async Task<StoreDamagedException?> DamageOfAsync(Key key, CancellationToken stopping)
    {
        try
        {
            await records.ReadAsync(key, stopping);
            return null;
        }
        catch (StoreDamagedException damage) when (damage.Key is not null)
        {
            return damage;
        }
    }

    /// <summary>What all others that keep a key know of it together; null when one of them does not answer, and may know more.</summary>
    private async Task<DottedVersionVectorSet?> FetchAsync(ClusterView view, Key key, Deadline deadline, OperationTrace? trace, CancellationToken stopping)
    {
        // A member that is being removed does not come back.
        var others = Confirmations.Voters(view).Where(nodeId => nodeId != node.SelfId).ToList();
        var keepers = others.Where(nodeId => view.IsReplica(nodeId, key)).ToList();
        if (view.Placement.Members.IsEmpty || keepers.Exists(replicas.Detector.IsSuspect))
        {
            return null;
        }

        var answers = await ReadFromAsync(keepers);
        if (!answers.TrueForAll(answer => answer is ReplicaRead or PeerFailure { IsDamaged: true }))
        {
            return null;
        }

        // Where no replica has anything, somebody may still keep a hint for one, or a record that has not moved yet.
        var versions = Together(answers);
        return versions.IsEmpty ? Together(await ReadFromAsync(others.Except(keepers).Where(nodeId => !replicas.Detector.IsSuspect(nodeId)))) : versions;

        async Task<List<PeerAnswer>> ReadFromAsync(IEnumerable<string> nodeIds) =>
            [.. await Task.WhenAll(nodeIds.Select(nodeId => ReadAsync(view, nodeId, key, deadline, trace, stopping)))];

        static DottedVersionVectorSet Together(List<PeerAnswer> answers) =>
            answers.OfType<ReplicaRead>().Aggregate(DottedVersionVectorSet.Empty, (all, read) => all.Merge(read.Versions));
    }

    private Task<PeerAnswer> ReadAsync(ClusterView view, string nodeId, Key key, Deadline deadline, OperationTrace? trace, CancellationToken stopping)
    {
        var call = trace?.BeginCall(nodeId, CallKind.Read);
        var answer = replicas.ReadAsync(view, nodeId, key, deadline, stopping);
        return call?.EndWithAsync(answer) ?? answer;
    }

    /// <summary>Takes note of a record that is no longer damaged; the log names each that is lost.</summary>
    private void TakeNote(Key key, StoreDamagedException damage, bool isLost)
    {
        if (!isLost)
        {
            Interlocked.Increment(ref _repaired);
            return;
        }

        node.Statistics.CountRecordLost();

        // Written as in a URL: a key may hold any character.
        node.Logger.LogError(
            damage,
            "The value of key {Key} is lost: it was corrupt on the disk of {NodeId}, and no other replica has a copy. "
            + "You can write a new value to the key",
            Uri.EscapeDataString(key.ToString()),
            node.SelfId);
    }

    /// <summary>Tells the log, once in a while however many records there are.</summary>
    private void Tell()
    {
        var left = records.Damaged.Keys.Count;
        if ((left > 0 || Volatile.Read(ref _repaired) > 0) && (_toldAt is not { } toldAt || node.Time.GetElapsedTime(toldAt) >= TellEvery))
        {
            _toldAt = node.Time.GetTimestamp();
            node.Logger.LogWarning(
                "Found corrupt records on the disk of {NodeId}: "
                + "{Repaired} were restored from other replicas, and {Left} will be restored when all their replicas respond",
                node.SelfId, Interlocked.Exchange(ref _repaired, 0), left);
        }
    }
}
