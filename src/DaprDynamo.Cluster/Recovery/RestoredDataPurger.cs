using System.Collections.Immutable;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Recovery;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Recovery;

/// <summary>The state of a purge after one attempt.</summary>
/// <param name="Progress">Whether the purge is done, or what it is waiting for.</param>
/// <param name="Witnesses">The reports that the attempt took into account.</param>
internal sealed record PurgeResult(StepResult Progress, ImmutableDictionary<string, RollbackWitness> Witnesses)
{
    /// <summary>Whether values were kept because no replica could prove whether they had been deleted.</summary>
    internal bool HasUnprovenPartitions { get; init; }

    /// <summary>The peers that had not ruled out a restore of their own.</summary>
    internal ImmutableArray<string> PossiblyStaleIds { get; init; } = [];
}

/// <summary>
/// Removes from a restored data directory the values whose tombstones have been reaped since, because nothing else would stop them from
/// spreading again. It compares each hint, accepted proposal and record with the other replicas, and erases only what
/// <see cref="RestoreRules"/> allows. All other stale data is harmless: the refill merges newer versions into it.
/// </summary>
internal sealed class RestoredDataPurger(
    NodeContext node, LocalRecords records, RegisterStore registers, HintStore hints, ReplicaClient replicas, FailureDetector detector)
{
    /// <summary>The number of keys that are compared concurrently. It is low because each response can hold a large value.</summary>
    private const int PageSize = 16;

    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(5);

    private readonly ClusterView _viewInCopy = node.Members.Current;
    private PurgeEvidence _evidence = null!;
    private int _nextPartition;
    private Key? _lastPurgedKey;
    private bool _hasUnprovenPartitions;

    /// <summary>Purges until it is done or needs an unresponsive replica. The next call resumes from there.</summary>
    /// <exception cref="StoreException">The store failed.</exception>
    internal async Task<PurgeResult> PurgeAsync(CancellationToken stopping)
    {
        _evidence = await CollectEvidenceAsync(stopping);

        // Hints come first, because hinted handoff can turn a hint into a local record.
        var result = await PurgeHintsAsync(stopping);
        while (!result.IsBlocked && _nextPartition < node.Space.Count)
        {
            result = await PurgeNextPageAsync(stopping);
        }

        // A member that returns after its forced removal can cause a second purge.
        _nextPartition %= node.Space.Count;
        return new(result, _evidence.Witnesses)
        {
            HasUnprovenPartitions = _hasUnprovenPartitions,
            PossiblyStaleIds = _evidence.PossiblyStaleIds,
        };
    }

    private async Task<StepResult> PurgeHintsAsync(CancellationToken stopping)
    {
        foreach (var ownerId in (await hints.CountAsync()).Keys)
        {
            var page = await hints.ReadPageDroppingCorruptAsync(ownerId, 0, PageSize, stopping);
            while (page.Count > 0)
            {
                var result = await PurgeKeysAsync(
                    [.. page.Select(static hint => hint.Key)],
                    (key, reference) => hints.UpdateHintAsync(ownerId, key, reference.Purge).AsTask(),
                    stopping);
                if (result.IsBlocked)
                {
                    return result;
                }

                page = await hints.ReadPageDroppingCorruptAsync(ownerId, page[^1].Sequence, PageSize, stopping);
            }
        }

        return StepResult.Done;
    }

    private async Task<StepResult> PurgeNextPageAsync(CancellationToken stopping)
    {
        var registerPage = await registers.ReadPageAsync(_nextPartition, _lastPurgedKey, PageSize, stopping);
        var recordPage = await records.ReadPageAsync(_nextPartition, _lastPurgedKey, PageSize, stopping);

        // Stop where the first of the two pages ends, because it may be followed by keys that precede the end of the other.
        var last = registerPage.TakeLast(1).Select(pair => pair.Key).Concat(recordPage.TakeLast(1).Select(pair => pair.Key)).Min();
        var listed = registerPage.Select(pair => pair.Key).Union(recordPage.Select(pair => pair.Key));
        List<Key> keys = [.. listed.Where(key => key <= last).Order().Take(PageSize)];
        if (keys.Count == 0 || _evidence.SelectReferences(_nextPartition) is { IsEmpty: true })
        {
            _hasUnprovenPartitions |= keys.Count > 0;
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
    private async Task<StepResult> PurgeKeysAsync(List<Key> keys, Func<Key, Reference, Task> purgeAsync, CancellationToken stopping)
    {
        var results = await Task.WhenAll(keys.Select(key => PurgeKeyAsync(key, purgeAsync, stopping)));
        return results.FirstOrDefault(static result => result.IsBlocked, StepResult.Done);
    }

    private async Task<StepResult> PurgeKeyAsync(Key key, Func<Key, Reference, Task> purgeAsync, CancellationToken stopping)
    {
        var partition = node.Space.PartitionOf(key);
        if (_evidence.SelectReferences(partition) is not { } referenceIds)
        {
            return WaitFor(_evidence.ListAwaitedMembers(partition));
        }

        if (referenceIds.IsEmpty)
        {
            _hasUnprovenPartitions = true;
            return StepResult.Done;
        }

        var merged = DottedVersionVectorSet.Empty;
        foreach (var nodeId in referenceIds)
        {
            switch (await RequestAsync(nodeId, new ReadReplica(key) { FailsIfLost = true }, stopping))
            {
                case ReplicaRead read:
                    merged = merged.Merge(read.Versions);
                    break;
                case PeerFailure { IsCorrupt: true }:
                    // The restored record may be the last readable copy.
                    return StepResult.Done;
                default:
                    return WaitFor([nodeId]);
            }
        }

        await purgeAsync(key, new Reference(merged, [.. referenceIds.Select(nodeId => _evidence.Witnesses[nodeId].Point)]));
        return StepResult.Done;
    }

    private async Task PurgeRecordAndRegisterAsync(Key key, Reference reference)
    {
        try
        {
            await records.RemoveAsync(key, stored => reference.Purge(stored) is null);
            await records.UpdateRecordAsync(key, stored => reference.Purge(stored) ?? stored, MergeCause.Transfer);
            await registers.ChangeAsync(key, isPurge: true, change: register =>
            {
                var isReaped = register.Accepted is { NewRecord: var proposed } && !reference.Purge(proposed).Equals(proposed);
                return isReaped ? register with { Accepted = null } : register;
            });
        }
        catch (StoreCorruptException corruption) when (corruption.Key is not null)
        {
            // Unreadable data cannot spread, and is replaced with that of the other replicas.
        }
    }

    /// <summary>Asks all members for a new report, because an earlier one is outdated if its sender has since been restored too.</summary>
    private async Task<PurgeEvidence> CollectEvidenceAsync(CancellationToken stopping)
    {
        var view = node.Members.Current;
        var askedIds = view.MemberIds.RemoveAll(nodeId => nodeId == node.SelfId || detector.IsSuspect(nodeId));
        var responses = await Task.WhenAll(askedIds.Select(nodeId => RequestAsync(nodeId, Ping.Instance, stopping)));
        var pongs = askedIds.Zip(responses).Where(static pair => pair.Second is Pong)
            .ToImmutableDictionary(static pair => pair.First, static pair => (Pong)pair.Second);
        var state = node.Recovery.State.Rollback;
        return new(node.SelfId, view, _viewInCopy, pongs, state.ListWitnesses(), state.ThisStart.Version.Watermark)
        {
            AwaitableIds = [.. view.MemberIds.Where(nodeId => RingChangeBarrier.MayStillRespond(view, nodeId, detector.IsSuspect))],
        };
    }

    private Task<PeerResponse> RequestAsync(string nodeId, PeerRequest request, CancellationToken stopping) =>
        replicas.RequestDespiteRollbackAsync(node.Members.Current, nodeId, request, Deadline.After(RequestTimeout, node.Time), stopping);

    private StepResult WaitFor(IEnumerable<string> nodeIds) => StepResult.Blocked(
        $"The data directory of {node.SelfId} is an old copy. The node needs {string.Join(", ", nodeIds)} to determine which of its values "
        + "have been deleted since. Start the missing members, or remove those that are permanently lost, with --force.");

    /// <summary>The merged record of a key's reference replicas, and this node's starts up to which they have its data.</summary>
    private sealed record Reference(DottedVersionVectorSet Versions, ImmutableArray<RestorePoint> Points)
    {
        internal DottedVersionVectorSet Purge(DottedVersionVectorSet restored) =>
            RestoreRules.WithoutReapedValues(restored, Versions, dot => Points.All(point => point.MayPrecede(dot)));

        internal StoredRecord? Purge(StoredRecord? stored) => Purge(stored?.Versions ?? DottedVersionVectorSet.Empty) switch
        {
            { IsEmpty: true } => null,
            var versions when ReferenceEquals(versions, stored!.Versions) => stored,
            var versions => stored with { Versions = versions },
        };
    }
}
