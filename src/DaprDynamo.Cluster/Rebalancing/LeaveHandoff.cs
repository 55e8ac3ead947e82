using System.Collections.Immutable;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Membership;

namespace DaprDynamo.Cluster.Rebalancing;

/// <summary>
/// Hands over what nobody copies from this node though it may be the only one that has it:
/// <list type="bullet">
/// <item>Partitions where nobody takes the place of one that loses them, as the cluster has no more members than replicas: a write's other
/// replica may leave next.</item>
/// <item>When the node itself leaves, all that its disk holds of partitions it no longer keeps: the ring may have changed while it was cut off.</item>
/// </list>
/// </summary>
internal sealed class LeaveHandoff(NodeContext node, Confirmations confirmations, RecordHandoff handoff, ReceiptTransfer receipts)
{
    private readonly BackgroundThrottle _throttle = new(node.Time);
    private readonly HashSet<int> _handedOver = [];
    private ulong _epoch;

    /// <summary>Hands over what those who keep it after the change lack. To be called when every write goes to them too.</summary>
    /// <returns>Whether they lack nothing any more; false when it has to be tried again.</returns>
    internal async Task<bool> HandOverAsync(ClusterView view, CancellationToken stopping)
    {
        if (_epoch != view.Epoch)
        {
            _epoch = view.Epoch;
            _handedOver.Clear();
        }

        foreach (var partition in PartitionsToHandOver(view).Where(partition => !_handedOver.Contains(partition)))
        {
            ImmutableArray<string> keeperIds = [.. view.Ring.To.PreferenceListOf(partition).Primaries.Where(nodeId => !confirmations.IsDown(nodeId))];
            if (!await handoff.HandOverAsync(view, partition, keeperIds, onHeld: _ => Task.CompletedTask, _throttle, stopping))
            {
                return false;
            }

            var hasPushedReceipts = await receipts.PushAsync(view, partition, keeperIds, _throttle, stopping);
            if (!hasPushedReceipts)
            {
                return false;
            }

            _handedOver.Add(partition);
        }

        return true;
    }

    private IEnumerable<int> PartitionsToHandOver(ClusterView view)
    {
        var isLeaving = view.Members[node.SelfId].State == MemberState.Leaving;
        return Enumerable.Range(0, view.Settings.Space.Count).Where(partition =>
            !view.Ring.To.PreferenceListOf(partition).Primaries.Contains(node.SelfId)
            && (view.Ring.From.PreferenceListOf(partition).Primaries.Contains(node.SelfId) ? view.Ring.Moves.Shrinking.Contains(partition) : isLeaving));
    }
}
