using System.Collections.Immutable;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Cluster.Gossip;

/// <summary>
/// Removes from a restored data directory the values whose tombstones have been reaped since, because nothing else would stop them from
/// spreading again. It compares each hint, accepted proposal and record with the other replicas, and erases only what
/// <see cref="RestoreRules"/> allows. All other stale data is harmless: the refill merges newer versions into it.
/// </summary>
internal sealed class RestoredDataPurger(
    NodeContext node, LocalRecords records, RegisterStore registers, HintStore hints, ReplicaClient replicas)
{
    /// <summary>The number of keys that are compared concurrently. It is low because each response can hold a large value.</summary>
    private const int PageSize = 16;

    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(5);

    /// <summary>
    /// The greatest possible key. Pulling the records after it tests whether a replica has a partition, without transferring any records.
    /// </summary>
    private static readonly Key GreatestPossibleKey = Key.FromText(string.Concat(Enumerable.Repeat("\U0010FFFF", Key.MaxSizeBytes / 4)));

    private readonly ClusterView _viewInCopy = node.Members.Current;
    private readonly Dictionary<int, ImmutableArray<string>> _referenceIdsByPartition = [];
    private readonly HashSet<int> _unprovenPartitions = [];
    private int _nextPartition;
    private Key? _lastPurgedKey;

    private ImmutableDictionary<string, RollbackWitness> Witnesses => node.Members.DiskWatermarks.Witnesses;

    /// <summary>Purges until it is done or needs an unresponsive replica. The next call resumes from there.</summary>
    /// <exception cref="StoreException">The store failed.</exception>
    internal async Task<StepResult> PurgeAsync(CancellationToken stopping)
    {
        _referenceIdsByPartition.Clear();

        // Hints come first, because hinted handoff can turn a hint into a local record.
        var result = await PurgeHintsAsync(stopping);
        while (!result.IsBlocked && _nextPartition < node.Space.Count)
        {
            result = await PurgeNextPageAsync(stopping);
        }

        if (!result.IsBlocked && _unprovenPartitions.Count > 0)
        {
            node.Logger.LogWarning(
                "Values that were deleted after the backup was taken may reappear in {Partitions} partitions. "
                + "The other replicas of those partitions may lack writes, so the node keeps all records from the restored backup",
                _unprovenPartitions.Count);
        }

        return result;
    }

    private async Task<StepResult> PurgeHintsAsync(CancellationToken stopping)
    {
        foreach (var ownerId in (await hints.CountAsync()).Keys)
        {
            var (page, _) = await hints.ReadPageDroppingCorruptAsync(ownerId, 0, PageSize, stopping);
            while (page.Count > 0)
            {
                var result = await PurgeKeysAsync(
                    [.. page.Select(static hint => hint.Key)],
                    (key, reference) => hints.UpdateHintAsync(ownerId, key, stored => Purge(stored, reference)).AsTask(),
                    stopping);
                if (result.IsBlocked)
                {
                    return result;
                }

                (page, _) = await hints.ReadPageDroppingCorruptAsync(ownerId, page[^1].Sequence, PageSize, stopping);
            }
        }

        return StepResult.Done;
    }

    private async Task<StepResult> PurgeNextPageAsync(CancellationToken stopping)
    {
        var registerPage = await registers.ReadPageAsync(_nextPartition, _lastPurgedKey, PageSize, stopping);
        var recordPage = await records.ReadPageAsync(_nextPartition, _lastPurgedKey, PageSize, stopping);
        List<Key> keys = [.. registerPage.Select(pair => pair.Key).Union(recordPage.Select(pair => pair.Key)).Order().Take(PageSize)];
        if (keys.Count == 0)
        {
            _nextPartition++;
            _lastPurgedKey = null;
            return StepResult.Done;
        }

        var result = await PurgeKeysAsync(keys, PurgeRecordAndRegisterAsync, stopping);
        if (!result.IsBlocked)
        {
            _lastPurgedKey = keys[^1];
        }

        return result;
    }

    /// <summary>Reads each key from its reference replicas, if it has any, and passes their merged record to a callback.</summary>
    private async Task<StepResult> PurgeKeysAsync(
        List<Key> keys, Func<Key, DottedVersionVectorSet, Task> purgeAsync, CancellationToken stopping)
    {
        foreach (var partition in keys.Select(key => node.Space.PartitionOf(key)))
        {
            var selection = await SelectReferenceReplicasAsync(partition, stopping);
            if (selection.IsBlocked)
            {
                return selection;
            }
        }

        var results = await Task.WhenAll(keys.Select(key => PurgeKeyAsync(key, purgeAsync, stopping)));
        return results.FirstOrDefault(static result => result.IsBlocked, StepResult.Done);
    }

    private async Task<StepResult> PurgeKeyAsync(Key key, Func<Key, DottedVersionVectorSet, Task> purgeAsync, CancellationToken stopping)
    {
        DottedVersionVectorSet? reference = null;
        foreach (var nodeId in _referenceIdsByPartition[node.Space.PartitionOf(key)])
        {
            switch (await RequestAsync(nodeId, new ReadReplica(key), stopping))
            {
                case ReplicaRead read:
                    reference = reference?.Merge(read.Versions) ?? read.Versions;
                    break;
                case PeerFailure { IsCorrupt: true }:
                    // The restored record may be the last readable copy.
                    return StepResult.Done;
                default:
                    return WaitFor([nodeId]);
            }
        }

        if (reference is not null)
        {
            await purgeAsync(key, reference);
        }

        return StepResult.Done;
    }

    private async Task PurgeRecordAndRegisterAsync(Key key, DottedVersionVectorSet reference)
    {
        try
        {
            await records.RemoveAsync(key, stored => Purge(stored, reference) is null);
            await records.UpdateRecordAsync(key, stored => Purge(stored, reference) ?? stored, MergeCause.Transfer);
            await registers.ChangeAsync(key, (register, _) =>
            {
                var isReaped = register.Accepted is { NewRecord: var proposed } && !Purge(proposed, reference).Equals(proposed);
                return new RegisterUpdate<bool>(isReaped ? register with { Accepted = null } : register, isReaped);
            });
        }
        catch (StoreCorruptException corruption) when (corruption.Key is not null)
        {
            // Unreadable data cannot spread, and is replaced with that of the other replicas.
        }
    }

    private StoredRecord? Purge(StoredRecord? stored, DottedVersionVectorSet reference) =>
        Purge(stored?.Versions ?? DottedVersionVectorSet.Empty, reference) switch
        {
            { IsEmpty: true } => null,
            var versions when ReferenceEquals(versions, stored!.Versions) => stored,
            var versions => stored with { Versions = versions },
        };

    private DottedVersionVectorSet Purge(DottedVersionVectorSet versions, DottedVersionVectorSet reference) =>
        RestoreRules.WithoutReapedValues(versions, reference, dot => Witnesses.Values.All(witness => witness.Point.MayPrecede(dot)));

    private async Task<StepResult> SelectReferenceReplicasAsync(int partition, CancellationToken stopping)
    {
        if (_referenceIdsByPartition.ContainsKey(partition))
        {
            return StepResult.Done;
        }

        var evidence = new SortedDictionary<string, ReplicaEvidence>(StringComparer.Ordinal);
        foreach (var nodeId in node.Members.Current.ReadPlacement.PreferenceListOf(partition).ReplicaIds.Remove(node.SelfId))
        {
            evidence[nodeId] = await GetEvidenceAsync(nodeId, partition, stopping);
        }

        if (RestoreRules.SelectReferenceReplicas(evidence) is not { } referenceIds)
        {
            return WaitFor(evidence.Keys.Where(nodeId => evidence[nodeId] == ReplicaEvidence.Unknown));
        }

        _referenceIdsByPartition[partition] = referenceIds;
        if (referenceIds.IsEmpty)
        {
            _unprovenPartitions.Add(partition);
        }

        return StepResult.Done;
    }

    private async Task<ReplicaEvidence> GetEvidenceAsync(string nodeId, int partition, CancellationToken stopping)
    {
        if (node.Members.Current.Members[nodeId].IsRemoved)
        {
            return ReplicaEvidence.None;
        }

        if (replicas.IsSuspect(nodeId))
        {
            return ReplicaEvidence.Unknown;
        }

        // The heartbeat refreshes the replica's report, which is outdated if that replica has since been restored too.
        var heartbeat = await RequestAsync(nodeId, Ping.Instance, stopping);
        var probe = heartbeat is Pong ? await RequestAsync(nodeId, new PullRecords(partition, GreatestPossibleKey), stopping) : heartbeat;
        var witness = Witnesses.GetValueOrDefault(nodeId);

        // If both nodes have lost the partition since the copy, the operator may be restoring the copy in order to get it back.
        var hasKeptPartition = witness is { HasKeptItsDisk: true } && _viewInCopy.IsReplica(nodeId, partition);
        var mayBothHaveLostIt = !hasKeptPartition && Witnesses.Values.Any(static any => any.SawEarlierDataLoss);
        return probe switch
        {
            RecordsPulled when mayBothHaveLostIt => ReplicaEvidence.None,
            RecordsPulled { MayLackRecords: true } or PeerFailure { Kind: PeerFailureKind.NotCopied } => ReplicaEvidence.None,
            RecordsPulled when witness is { HasReceivedCopy: true } => ReplicaEvidence.HasReceivedAll,
            RecordsPulled when witness is not null || !_viewInCopy.MemberIds.Contains(nodeId) => ReplicaEvidence.IsNewer,
            RecordsPulled => ReplicaEvidence.None,
            _ => ReplicaEvidence.Unknown,
        };
    }

    private Task<PeerResponse> RequestAsync(string nodeId, PeerRequest request, CancellationToken stopping) =>
        replicas.RequestDespiteRollbackAsync(node.Members.Current, nodeId, request, Deadline.After(RequestTimeout, node.Time), stopping);

    private StepResult WaitFor(IEnumerable<string> nodeIds) => StepResult.Blocked(
        $"The data directory of {node.SelfId} is an old copy. The node needs {string.Join(", ", nodeIds)} to determine which of its values "
        + "have been deleted since. Start the missing members, or remove those that are permanently lost.");
}
