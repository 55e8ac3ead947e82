using System.Collections.Concurrent;
using System.Collections.Immutable;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Membership;

namespace DaprDynamo.Cluster.Gossip;

/// <summary>
/// Polls the last addresses of the members that were removed by force. Such members may be a majority of the old ring. If they return and
/// reach none of the members that they know, they serve clients as a second cluster, which only this side can detect. The monitor sends
/// them their removal, which stops them from serving, and reports them until they are shut down. It never merges their member records.
/// Polling misses a member that was removed without force, or has a new address. The monitor recognizes those by their heartbeats.
/// </summary>
internal sealed class RemovedMemberMonitor(NodeContext node, IReplicaTransport transport)
{
    private const string AlertName = "removed members";

    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(2);

    private readonly ConcurrentDictionary<string, bool> _heartbeatSenderIds = new(StringComparer.Ordinal);

    /// <summary>A message for the operator about each removed member that was running in the last round, by the member's ID.</summary>
    internal ImmutableSortedDictionary<string, string> Warnings { get; private set; } =
        ImmutableSortedDictionary.Create<string, string>(StringComparer.Ordinal);

    internal void ObserveHeartbeat(string senderId)
    {
        if (IsRemoved(senderId))
        {
            _heartbeatSenderIds[senderId] = true;
        }
    }

    internal async Task RunAsync(BackgroundLoop loop, CancellationToken stopping)
    {
        while (true)
        {
            await loop.DelayAsync(PollInterval, stopping);
            var view = node.Members.Current;
            var warnings = Warnings.Clear();
            foreach (var removed in view.Members.Values.Where(member => NeedsPolling(view, member)))
            {
                var warning = await PollAsync(view, removed, stopping);
                warnings = warning is null ? warnings : warnings.Add(removed.NodeId, warning);
            }

            Warnings = TakeHeartbeatWarnings().SetItems(warnings);
            node.Alerts.Update(AlertName, warnings.IsEmpty ? null : string.Join(' ', warnings.Values));
            loop.CompletePass();
        }
    }

    private bool IsRemoved(string nodeId) =>
        node.Members.Current.Members.GetValueOrDefault(nodeId) is { State: MemberState.Left, IsRemoved: true };

    private ImmutableSortedDictionary<string, string> TakeHeartbeatWarnings()
    {
        var senderIds = _heartbeatSenderIds.Keys;
        _heartbeatSenderIds.Clear();

        // A sender may have rejoined since, with an empty data directory.
        return senderIds.Where(IsRemoved).ToImmutableSortedDictionary(
            nodeId => nodeId,
            nodeId => $"{nodeId} was removed, but is running. Stop it. It can rejoin only with an empty data directory.",
            StringComparer.Ordinal);
    }

    private bool NeedsPolling(ClusterView view, MemberRecord member) => member is { State: MemberState.Left, IsRemovalForced: true }
        && view.MemberIds.Contains(node.SelfId)
        && view.MemberIds.All(nodeId => view.Members[nodeId].Address != member.Address);

    /// <returns>The warning; null if the member is not running.</returns>
    private async Task<string?> PollAsync(ClusterView view, MemberRecord removed, CancellationToken stopping)
    {
        var request = new SyncMembers(node.Members.ClusterId!, MemberSync.VersionsIn(view), []) { SenderId = node.SelfId };
        var response = await transport.SendAsync(removed, request, Deadline.After(RequestTimeout, node.Time), stopping);
        if (response is not MembersSynced theirs || theirs.Records.Any(HasRejoined))
        {
            return null;
        }

        var isSecondCluster = SecondClusterRules.IsSecondCluster(view, theirs);
        if (!isSecondCluster && theirs.Wanted.Contains(removed.NodeId))
        {
            // A second cluster that has removed this node withholds its records, and rejects these.
            var push = request with { Records = [.. view.Members.Values] };
            var pushResponse = await transport.SendAsync(removed, push, Deadline.After(RequestTimeout, node.Time), stopping);
            isSecondCluster = pushResponse is PeerFailure { Kind: PeerFailureKind.Refused };
        }

        var fact = $"{removed.NodeId} was removed by force, but is running at {removed.Address}";
        return isSecondCluster
            ? $"{fact} in a second cluster. Keep clients away from that cluster, back up what you need from it, and stop its nodes."
            : $"{fact}. This cluster lacks any writes that it has accepted since. "
                + "Stop it. It can rejoin only with an empty data directory.";

        bool HasRejoined(MemberRecord newer) => newer.NodeId == removed.NodeId && !newer.IsRemoved;
    }
}
