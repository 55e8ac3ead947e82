using System.Collections.Concurrent;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Gossip;

/// <summary>
/// Detects that most of this node's members reject its ring; see <see cref="SecondClusterRules"/>. The node then neither serves nor gossips
/// until it is restarted. Otherwise it would enter through the next member that is restored. Thread-safe.
/// </summary>
internal sealed class ExclusionDetector(NodeContext node, PeerStatusTable statuses)
{
    private readonly ConcurrentDictionary<string, bool> _rejecterIds = new(StringComparer.Ordinal);
    private volatile string? _reason;

    /// <summary>Null unless this node is excluded.</summary>
    internal string? NotServingReason => _reason;

    /// <summary>Records that a peer of the same cluster has rejected this node's member records.</summary>
    internal void RecordRejection(string nodeId, string? detail)
    {
        // A New member has no place in the ring, and is rejected only while the cluster is full.
        var view = node.Members.Current;
        if (!view.MemberIds.Contains(nodeId) || node.Members.OwnRecord is { State: MemberState.New })
        {
            return;
        }

        _rejecterIds[nodeId] = true;
        var count = view.MemberIds.Count(memberId => _rejecterIds.ContainsKey(memberId) && statuses.HasRejectedSync(memberId));
        if (count >= Majority.Of(view.MemberIds.Length))
        {
            _reason ??= $"Most members reject {node.SelfId}, so it has stopped serving until it is restarted. {detail}";
            node.Alerts.Warn("exclusion", _reason);
        }
    }
}
