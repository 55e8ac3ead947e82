using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Watches;

/// <summary>Reads the change logs of members, including this node's own.</summary>
internal sealed class ChangeLogClient(NodeContext node, ReplicaClient replicas, FailureDetector detector, ChangeLogServer localServer)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(4);

    /// <summary>The timeout for asking a member where its change log currently ends. It is short, because a client is waiting.</summary>
    private static readonly TimeSpan TailPositionRequestTimeout = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Reads the page of a member's change log that follows the given position. If there are no new entries, waits up to
    /// <paramref name="waitMs"/> for one.
    /// </summary>
    /// <returns>The page; null if the request failed.</returns>
    internal Task<ChangesRead?> ReadAsync(
        string nodeId, FeedPosition after, Key? prefix, int waitMs, CancellationToken cancellationToken) =>
        SendAsync(nodeId, new(after.FeedId, after.Number, prefix, waitMs), Timeout, cancellationToken);

    /// <summary>Returns the position of the end of a member's change log; null if the request failed.</summary>
    internal async Task<FeedPosition?> ReadTailAsync(string nodeId, CancellationToken cancellationToken)
    {
        var tail = await SendAsync(
            nodeId, new(FeedId: 0, ReadChanges.TailPositionOnly, Prefix: null, WaitMs: 0), TailPositionRequestTimeout, cancellationToken);
        return tail is null ? null : new(tail.FeedId, tail.LastScannedEntry);
    }

    /// <summary>
    /// Returns the position of the end of each responding member's change log. Members that are suspected to be down are not asked.
    /// </summary>
    internal async Task<IReadOnlyDictionary<string, FeedPosition>> ReadTailsAsync(CancellationToken cancellationToken)
    {
        var requests = node.Members.Current.MemberIds
            .Where(nodeId => !detector.IsSuspect(nodeId))
            .Select(nodeId => (NodeId: nodeId, End: ReadTailAsync(nodeId, cancellationToken)))
            .ToList();
        var tails = new SortedDictionary<string, FeedPosition>(StringComparer.Ordinal);
        foreach (var (nodeId, request) in requests)
        {
            if (await request is { } tail)
            {
                tails.Add(nodeId, tail);
            }
        }

        return tails;
    }

    private async Task<ChangesRead?> SendAsync(string nodeId, ReadChanges request, TimeSpan timeout, CancellationToken cancellationToken)
    {
        var view = node.Members.Current;
        var deadline = Deadline.After(timeout, node.Time);
        if (nodeId == node.SelfId)
        {
            return await localServer.ReadAsync(request, deadline, cancellationToken) as ChangesRead;
        }

        if (!view.MemberIds.Contains(nodeId))
        {
            return null;
        }

        return await replicas.RequestAsync(view, nodeId, request, deadline, cancellationToken) as ChangesRead;
    }
}
