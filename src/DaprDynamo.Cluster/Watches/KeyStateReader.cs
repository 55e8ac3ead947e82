using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Merkle;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Watches;

/// <summary>
/// Reads a changed key from all its replicas, because the change may have reached only one so far. Fallbacks replace unreachable
/// replicas. The result is written back until a majority stores it, so a client that reads the key after the event sees no older state.
/// </summary>
internal sealed class KeyStateReader(
    NodeContext node, RingEpochTracker epochs, ReplicaClient replicas, FailureDetector detector, RecordMemory memory)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    /// <summary>
    /// How long a read waits for all replicas before it settles for a majority. The wait is short, so that one slow replica does not delay
    /// every watch stream.
    /// </summary>
    private static readonly TimeSpan MaxWaitForAllReplicas = TimeSpan.FromMilliseconds(50);

    /// <summary>Reads a key's newest state from its replicas, and writes that state back until a majority stores it.</summary>
    /// <returns>Null if no replica responded, or the state could not be written back.</returns>
    internal async Task<WatchedKey?> ReadAsync(Key key)
    {
        using var lease = epochs.AcquireViewLease();
        var view = lease.View;
        var startedAt = node.Time.GetTimestamp();
        var time = node.ClusterTime.Read();
        var deadline = Deadline.After(Timeout, node.Time);
        var primaries = view.PreferenceListOf(key).ReplicaIds;
        var majority = Majority.Of(primaries.Length);
        using var reservation = memory.Operations.CreateLease();
        var responses = await ReadReplicasAsync(view, key, reservation, deadline);
        var records = responses.Where(static response => response.Value is ReplicaRead)
            .ToDictionary(static response => response.Key, static response => ((ReplicaRead)response.Value).Versions);
        var merged = records.Values.Aggregate(DottedVersionVectorSet.Empty, static (all, record) => all.Merge(record));
        List<string> responding = [.. primaries.Where(records.ContainsKey)];
        if (responding.Count == 0)
        {
            // Fail the read, because only fallback nodes responded, and their hints may be outdated. A watch event based on an outdated
            // hint would never be corrected: delivering that hint changes no replica, so no change log entry would trigger a new event.
            return null;
        }

        // Write the merged record back to stale replicas until a majority of the key's replicas stores it. If fewer than a majority
        // responded, all that responded must store it.
        List<string> stale = [.. responding.Where(nodeId => !records[nodeId].Equals(merged))];
        var missing = Math.Min(majority, responding.Count) - (responding.Count - stale.Count);
        if (missing > 0)
        {
            var writes = stale.ToDictionary(
                static nodeId => nodeId,
                nodeId => replicas.MergeAsync(view, nodeId, key, merged, MergeCause.ReadRepair, startedAt, deadline));
            var written = await CollectResponsesAsync(writes, deadline, IsWrittenBack);
            if (!IsWrittenBack(written))
            {
                return null;
            }
        }

        var coverage = responding.Count switch
        {
            var count when count == primaries.Length => ReplicaCoverage.All,
            var count when count >= majority => ReplicaCoverage.Majority,
            _ => ReplicaCoverage.Minority,
        };
        return new(merged.WithoutValues(), RecordDigest.Of(key, merged), [.. records.Keys], coverage, time);

        // Returns whether enough replicas have stored the written-back record. A replica with a full disk counts as if it had: a retry
        // would not help, and the watch event must not wait for an operator to free space.
        bool IsWrittenBack(Dictionary<string, PeerResponse> soFar) =>
            soFar.Values.Count(static response => response is ReplicaMerged or PeerFailure { Kind: PeerFailureKind.StoreFull }) >= missing;
    }

    /// <summary>
    /// Waits briefly for all replicas, and then as long as necessary for a majority. If a record turns out to be large, it reserves memory
    /// and reads again.
    /// </summary>
    /// <returns>The responses; none if there is no memory.</returns>
    private async Task<Dictionary<string, PeerResponse>> ReadReplicasAsync(
        ClusterView view, Key key, MemoryLease reservation, Deadline deadline)
    {
        var primaries = view.PreferenceListOf(key).ReplicaIds;
        var candidates = node.Options.SloppyQuorum ? view.PreferenceListOf(key).AllMemberIds : primaries;
        var maxSizeBytes = memory.SmallSizeBytes;
        var isReserved = true;
        while (isReserved && !deadline.HasPassed(node.Time))
        {
            var reads = candidates.Where(nodeId => !detector.IsSuspect(nodeId)).Take(primaries.Length)
                .ToDictionary(static nodeId => nodeId, nodeId => replicas.ReadUpToAsync(view, nodeId, key, maxSizeBytes, deadline));
            var responses = await CollectResponsesAsync(reads, Deadline.After(MaxWaitForAllReplicas, node.Time), IsTooLarge);
            if (!IsDecided(responses))
            {
                responses = await CollectResponsesAsync(reads, deadline, IsDecided);
            }

            if (!IsTooLarge(responses))
            {
                return responses;
            }

            var sizeBytes = responses.Values.Max(RecordMemory.SizeBytesOf);
            maxSizeBytes = memory.LimitFor(sizeBytes);
            isReserved = await reservation.GrowToAsync((long)sizeBytes * primaries.Length, deadline);
        }

        return [];

        static bool IsTooLarge(Dictionary<string, PeerResponse> soFar) => soFar.Values.Any(static response => response is RecordTooLarge);

        bool IsDecided(Dictionary<string, PeerResponse> soFar) =>
            IsTooLarge(soFar) || primaries.Count(nodeId => soFar.GetValueOrDefault(nodeId) is ReplicaRead) >= Majority.Of(primaries.Length);
    }

    /// <summary>
    /// Collects responses until all requests have completed, <paramref name="areEnough"/> returns true, or the deadline has passed.
    /// </summary>
    private async Task<Dictionary<string, PeerResponse>> CollectResponsesAsync(
        Dictionary<string, Task<PeerResponse>> requests, Deadline deadline, Func<Dictionary<string, PeerResponse>, bool> areEnough)
    {
        var responded = new ResponseSignal(node.TimeoutTimer);
        var responses = new Dictionary<string, PeerResponse>(StringComparer.Ordinal);
        foreach (var request in requests.Values)
        {
            responded.RaiseOnCompletion(request);
        }

        while (true)
        {
            foreach (var (nodeId, request) in requests.Where(static request => request.Value.IsCompleted))
            {
                responses[nodeId] = await request;
            }

            if (responses.Count == requests.Count || areEnough(responses) || deadline.HasPassed(node.Time))
            {
                return responses;
            }

            await responded.WaitAsync(deadline);
        }
    }
}
