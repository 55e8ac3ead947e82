using System.Collections.Immutable;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Quorum;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Listing;

/// <summary>
/// Collects the first keys of a range from R replicas of every partition, so that at least one of them has each acknowledged write. It
/// picks a small set of members that covers all partitions, and replaces those that fail or are late. Fallbacks are not asked: if only one
/// replica reports a key, <see cref="ClusterScan"/> resolves it with a quorum read, which includes fallbacks. For
/// <see cref="ScanEffort.AllReplicas"/>, it asks every replica.
/// </summary>
internal sealed class KeyCoverage(NodeContext node, ReplicaClient replicas, FailureDetector detector, KeyLister localLister)
{
    private const int MinKeysPerRequest = 16;

    /// <summary>
    /// Asks members for their keys, in rounds, until enough replicas have listed every ring partition, no member is left to ask, or the
    /// deadline has passed. A round lasts for at most the longest hedge delay, but a later response still counts.
    /// </summary>
    /// <param name="view">This node's view of the cluster.</param>
    /// <param name="query">The key range and the page size. Its partitions are ignored.</param>
    /// <param name="effort">Determines how many replicas are needed. Members that are suspected to be down are asked for any partition
    /// with too few responses or, for <see cref="ScanEffort.Quick"/>, only for partitions with no response.</param>
    /// <param name="consistency">Overrides R.</param>
    /// <param name="deadline">When to stop. Each request gets half of the remaining time, so that the caller has time to read the
    /// listed keys.</param>
    internal async Task<KeyPageMerger> QueryAsync(
        ClusterView view, ListKeys query, ScanEffort effort, ListConsistency consistency, Deadline deadline,
        CancellationToken cancellationToken)
    {
        var pages = new KeyPageMerger(view.Settings.Space, query.Range);
        var failed = new HashSet<string>(StringComparer.Ordinal);
        List<ListCall> calls = [];
        while (!deadline.HasPassed(node.Time))
        {
            // The loop terminates, because each member that is asked either lists more partitions or is excluded as failed.
            var needed = ChooseNextMembersToAsk(view, pages, failed, effort, consistency);
            if (needed.Count == 0)
            {
                break;
            }

            var lateIds = calls.Select(static call => call.NodeId);
            var cover = calls.Count == 0 ? needed : ChooseNextMembersToAsk(view, pages, [.. failed, .. lateIds], effort, consistency);
            var callDeadline = Deadline.After(deadline.Remaining(node.Time) / 2, node.Time);
            List<ListCall> round = [.. cover.Select(part =>
                Ask(view, part.Key, RequestFor(query, part.Value, view.Settings.Space), callDeadline, cancellationToken))];
            calls.AddRange(round);
            await WaitForRoundAsync(round, calls);
            foreach (var call in calls.FindAll(static call => call.Response.IsCompleted))
            {
                calls.Remove(call);
                var response = await call.Response;
                pages.IsOverloaded |= IsBusy(call, response);
                if (response is KeysListed listed)
                {
                    pages.Add(call.NodeId, call.Request, listed);
                }
                else
                {
                    failed.Add(call.NodeId);
                }
            }
        }

        return pages;
    }

    /// <summary>How many replicas must list a partition: the requested quorum or R, or all of its replicas if it has fewer.</summary>
    internal static int RequiredReplicas(ClusterView view, int partition, ListConsistency consistency)
    {
        var replicaCount = view.ReadPlacement.PreferenceListOf(partition).ReplicaIds.Length;
        var quorum = Math.Min(consistency.Quorum ?? view.Settings.Quorum.ReadQuorum, replicaCount);

        // Only a majority is certain to include a replica that has stored each completed linearizable write.
        var minimum = consistency.IsStrong ? Majority.Of(replicaCount) : 1;
        return Math.Max(minimum, quorum);
    }

    /// <summary>Returns whether too few replicas have listed a partition, so that its keys may be incomplete.</summary>
    internal bool LacksQuorum(ClusterView view, KeyPageMerger pages, int partition, ListConsistency consistency) =>
        FindMissing(view, pages, partition, consistency, RequiredReplicas(view, partition, consistency)).RequiredResponses > 0;

    /// <summary>
    /// Returns a replica set of a partition, and how many more of its members must list it. While the partition moves, a strong list or one
    /// with strict quorums needs both its old and its new replicas; see <see cref="ReplicaQuorum"/>.
    /// </summary>
    /// <param name="wanted">How many of the replicas that serve reads must list it.</param>
    private ReplicaQuorum FindMissing(ClusterView view, KeyPageMerger pages, int partition, ListConsistency consistency, int wanted)
    {
        var (sets, listedIds, settings) = (view.WriteGroupsOf(partition), pages.GetMembersThatListed(partition), view.Settings.Quorum);
        var missing = new ReplicaQuorum(sets[0], wanted).Without(listedIds);
        var isJoint = consistency.IsStrong || !node.Options.SloppyQuorum;
        for (var i = 1; isJoint && i < sets.Length && missing.RequiredResponses <= 0; i++)
        {
            var quorum = settings.EffectiveQuorum(consistency.Quorum, settings.ReadQuorum);
            var required = ReplicaQuorum.ForRead(sets[i], quorum, settings.Replicas).RequiredResponses;
            var minimum = consistency.IsStrong ? Majority.Of(sets[i].Length) : 1;
            missing = new ReplicaQuorum(sets[i], Math.Max(minimum, required)).Without(listedIds);
        }

        return missing;
    }

    /// <summary>
    /// Creates the request for a member that lists some of the partitions. Keys are hashed, so those partitions hold a proportional share
    /// of the page, and asking every member for a whole page would multiply the cost by the size of the cluster. The limit has a margin of
    /// more than four standard deviations. If a member still has more keys, the page is short but complete.
    /// </summary>
    internal static ListKeys RequestFor(ListKeys query, ImmutableArray<int> partitions, PartitionSpace space)
    {
        var expectedKeys = (double)query.Limit * partitions.Length / space.Count;
        var limit = (int)(expectedKeys + (4 * Math.Sqrt(expectedKeys))) + MinKeysPerRequest;
        return query with { Partitions = partitions, Limit = Math.Min(limit, query.Limit) };
    }

    /// <summary>
    /// Chooses which members to ask next for the partitions that too few replicas have listed. Members that are suspected to be down are
    /// chosen only if no other member can help.
    /// </summary>
    private SortedDictionary<string, ImmutableArray<int>> ChooseNextMembersToAsk(
        ClusterView view, KeyPageMerger pages, HashSet<string> failed, ScanEffort effort, ListConsistency consistency)
    {
        var candidates = replicas.OrderForRead(view.MemberIds.RemoveAll(failed.Contains));
        List<string> healthy = [.. candidates.Where(nodeId => !detector.IsSuspect(nodeId))];
        var cover = AssignPartitionsToMembers(view, pages, healthy, Missing);
        if (cover.Count > 0)
        {
            return cover;
        }

        return AssignPartitionsToMembers(view, pages, candidates, effort == ScanEffort.Quick ? MissingForAnyResponse : Missing);

        ReplicaQuorum Missing(int partition) => FindMissing(view, pages, partition, consistency, WantedReplicas(partition));

        ReplicaQuorum MissingForAnyResponse(int partition) =>
            new ReplicaQuorum(view.WriteGroupsOf(partition)[0], RequiredResponses: 1).Without(pages.GetMembersThatListed(partition));

        int WantedReplicas(int partition) => effort == ScanEffort.AllReplicas
            ? view.ReadPlacement.PreferenceListOf(partition).ReplicaIds.Length
            : RequiredReplicas(view, partition, consistency);
    }

    /// <summary>Chooses which members to ask for their keys, for the partitions whose keys too few replicas have returned so far.</summary>
    /// <returns>For each chosen member, the partitions whose keys it must list.</returns>
    private static SortedDictionary<string, ImmutableArray<int>> AssignPartitionsToMembers(
        ClusterView view, KeyPageMerger pages, IReadOnlyList<string> members, Func<int, ReplicaQuorum> missingOf)
    {
        var chosen = new SortedDictionary<string, ImmutableArray<int>>(StringComparer.Ordinal);
        var uncovered = Enumerable.Range(0, view.Settings.Space.Count)
            .Select(partition => (Partition: partition, Missing: missingOf(partition).RequiredResponses))
            .Where(part => part.Missing > 0)
            .ToList();

        // Each pass assigns one more replica to every partition that still needs one.
        for (var pass = 1; uncovered.Count > 0; pass++)
        {
            var added = PartitionCover.AssignPartitionsToMembers(uncovered.Select(part => part.Partition), UnusedReplicasOf, members);
            foreach (var (nodeId, partitions) in added)
            {
                chosen[nodeId] = chosen.TryGetValue(nodeId, out var before) ? [.. before.Concat(partitions).Order()] : partitions;
            }

            uncovered.RemoveAll(part => part.Missing <= pass);
        }

        return chosen;

        IEnumerable<string> UnusedReplicasOf(int partition)
        {
            foreach (var nodeId in missingOf(partition).ReplicaIds)
            {
                var isAssigned = chosen.TryGetValue(nodeId, out var own) && own.AsSpan().BinarySearch(partition) >= 0;
                if (!isAssigned && !pages.GetMembersThatListed(partition).Contains(nodeId))
                {
                    yield return nodeId;
                }
            }
        }
    }

    /// <summary>A filter can wait for its turn beyond the call's deadline, so that even the member's rejection comes too late.</summary>
    private bool IsBusy(ListCall call, PeerResponse response) => (response as PeerFailure)?.Kind switch
    {
        PeerFailureKind.Overloaded => true,
        PeerFailureKind.NoAnswer => call.Request.Filter is not null && !detector.IsSuspect(call.NodeId),
        _ => false,
    };

    /// <summary>Waits until a round's members have responded or are late. If none could be asked, it waits for a late one.</summary>
    private async Task WaitForRoundAsync(List<ListCall> round, List<ListCall> unfinished)
    {
        if (round.Count == 0)
        {
            await Task.WhenAny(unfinished.Select(static call => call.Response));
            return;
        }

        var all = Task.WhenAll(round.Select(static call => call.Response));
        await ResponseSignal.WaitForAsync(all, Deadline.After(detector.MaxHedgeDelay, node.Time), node.TimeoutTimer);

        // Record the members that are late, or the reads of the listed values and the next pages would each wait for them again.
        foreach (var late in round.Where(call => !call.Response.IsCompleted && call.NodeId != node.SelfId))
        {
            detector.ObserveLateRead(late.NodeId);
        }
    }

    private ListCall Ask(ClusterView view, string nodeId, ListKeys request, Deadline deadline, CancellationToken cancellationToken)
    {
        if (nodeId == node.SelfId)
        {
            return new(nodeId, request, localLister.ListAsync(request, deadline, cancellationToken));
        }

        return new(nodeId, request, replicas.RequestUntilSuspectAsync(view, nodeId, request, deadline, cancellationToken));
    }

    private readonly record struct ListCall(string NodeId, ListKeys Request, Task<PeerResponse> Response);
}
