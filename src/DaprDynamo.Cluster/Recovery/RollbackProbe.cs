using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;

namespace DaprDynamo.Cluster.Recovery;

/// <summary>Collects the evidence for <see cref="RollbackHandler"/>: what the other members remember of this node.</summary>
internal sealed class RollbackProbe(NodeContext node, ReplicaClient replicas)
{
    /// <summary>
    /// Asks the other members what they know of this node, until enough have responded or the wait times out. The timeout only lets the
    /// node serve clients: a member that responds later can still reveal a rollback.
    /// </summary>
    /// <param name="pullAsync">Pulls a member's membership entries, and returns whether the member responded.</param>
    /// <returns>Whether enough members responded that at least one of them knows of this node's previous run.</returns>
    internal async Task<bool> PullFromPeersAsync(Func<string, Task<bool>> pullAsync, CancellationToken stopping)
    {
        var beganAt = node.Time.GetTimestamp();
        var responderIds = new HashSet<string>(StringComparer.Ordinal);
        while (true)
        {
            var present = node.Members.Current.MemberIds;
            var pending = present.Where(nodeId => nodeId != node.SelfId && !responderIds.Contains(nodeId))
                .Select(async nodeId => (NodeId: nodeId, HasResponded: await PullFromPeerAsync(nodeId))).ToList();
            while (!HasEnoughResponses() && pending.Count > 0)
            {
                var completed = await Task.WhenAny(pending);
                pending.Remove(completed);
                var (responderId, hasResponded) = await completed;
                if (hasResponded)
                {
                    responderIds.Add(responderId);
                }
            }

            // Choose how long to keep asking the members that have not responded. Normally use the full timeout, because they may still be
            // starting. If a majority is already up, use only a fifth of it, because waiting then delays a node that could serve clients.
            var timeoutMs = (responderIds.Count + 1) * 2 > present.Length
                ? node.Options.MembershipSyncTimeoutMs / 5.0
                : node.Options.MembershipSyncTimeoutMs;
            if (HasEnoughResponses() || node.Time.GetElapsedTime(beganAt).TotalMilliseconds > timeoutMs)
            {
                return HasEnoughResponses();
            }

            await Task.Delay(TimeSpan.FromMilliseconds(node.Options.HeartbeatIntervalMs / 4.0), node.Time, stopping);

            // Returns whether at least half of the members have responded, not counting this node as a responder. That is enough: a
            // majority knew this node's state from before its restart, and at least one member of that majority is then among the
            // responders.
            bool HasEnoughResponses() => responderIds.Count * 2 >= present.Length;
        }

        // Pulls a member's records and also pings it, because the heartbeat response carries the disk watermark (rollback-detection
        // counter) that the member remembers for this node.
        async Task<bool> PullFromPeerAsync(string nodeId)
        {
            var heartbeat = replicas.PingAsync(node.Members.Current, nodeId, stopping);
            var hasPulled = await pullAsync(nodeId);
            return await heartbeat is Pong && hasPulled;
        }
    }
}
