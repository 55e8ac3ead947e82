using DaprDynamo.Client;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Live.Health;
using DaprDynamo.Portal.Nodes;

namespace DaprDynamo.Portal.Restarts;

/// <summary>
/// Queries the node whose turn it is in a rolling restart. It calls the node itself, because the portal's polled state can be several
/// seconds old. Not thread-safe.
/// </summary>
internal sealed class RestartProbe(DaprDynamoAdminClient admin, LiveCluster cluster, INodeSwitch? local = null)
{
    // The process run ID comes with a node's events. Remembering the position avoids downloading the same events with every query.
    private (string NodeId, long After) _eventPosition = ("", 0);

    internal async Task<NodeObservation> ObserveAsync(NodeRestart node, CancellationToken cancellationToken)
    {
        if (RestartRules.HasDeparted(node.NodeId, cluster.Current))
        {
            return new NodeObservation.Departed();
        }

        if (cluster.Current.Nodes.GetValueOrDefault(node.NodeId)?.Address is not { } address)
        {
            return new NodeObservation.Unreachable($"The address of {node.NodeId} is not known.");
        }

        try
        {
            var after = _eventPosition.NodeId == node.NodeId ? _eventPosition.After : 0;
            var events = await admin.ReadEventsAsync(address, after, TimeSpan.Zero, cancellationToken);
            _eventPosition = (events.NodeId, events.Next);
            if (events.NodeId != node.NodeId)
            {
                return new NodeObservation.Unreachable($"{events.NodeId} responded at the address of {node.NodeId}.");
            }

            if (node.OldProcessRunId is null || node.OldProcessRunId == events.Session)
            {
                return new NodeObservation.NotRestarted(events.Session, await CheckStopAsync(address, cancellationToken));
            }

            var ownView = await admin.ReadMembersAsync(address, cancellationToken);
            return new NodeObservation.Restarted(RestartRules.FindCatchUpReason(node.NodeId, ownView, cluster.Current));
        }
        catch (DaprDynamoException failure)
        {
            return new NodeObservation.Unreachable(failure.Message);
        }
    }

    private async Task<SafetyResponse> CheckStopAsync(NodeAddress address, CancellationToken cancellationToken)
    {
        var safety = local is { LosesDataOnStop: true }
            ? RestartRules.JudgeInMemoryNode(await admin.CheckOkToStopAsync(address, cancellationToken))
            : await admin.CheckStopOnlyAsync(address, cancellationToken);
        if (RestartRules.IsOverridable(safety))
        {
            var ownView = await admin.ReadMembersAsync(address, cancellationToken);
            return RestartRules.RequireHealthyPeers(address.Name, safety, ownView, cluster.Current);
        }

        return safety.Verdict == SafetyVerdict.Safe ? await FindObjectionAsync(address.Name, cancellationToken) ?? safety : safety;
    }

    /// <summary>
    /// Finds another node whose stop check says that a partition needs this node. The reported verdicts may date from the previous node's
    /// restart, so the nodes that objected are asked again, and so are those whose release reports none.
    /// </summary>
    /// <returns>The objection, as an "unsafe" verdict; null if there is none.</returns>
    private async Task<SafetyResponse?> FindObjectionAsync(string nodeId, CancellationToken cancellationToken)
    {
        var snapshot = cluster.Current;
        var checks = snapshot.Nodes.Values
            .Where(peer => peer.Address.Name != nodeId && snapshot.Assess().Stops.ContainsKey(peer.Address.Name))
            .Where(peer => peer.Stats?.Stop is not { } reported || RestartRules.IsNeeded(nodeId, reported, snapshot))
            .Select(async peer => (peer.Address.Name, Result: await RepeatCheckAsync(peer, cancellationToken)));
        var results = await Task.WhenAll(checks);
        return results.Where(peer => peer.Result is not null && RestartRules.IsNeeded(nodeId, peer.Result, snapshot))
            .Select(peer => peer.Result! with { Reasons = [$"{peer.Name} reports:", .. peer.Result!.Reasons], NeedsMoreNodes = false })
            .FirstOrDefault();
    }

    /// <summary>Runs a peer's stop check. If the peer does not respond, the verdict that it has reported stands.</summary>
    private async Task<SafetyResponse?> RepeatCheckAsync(NodeSnapshot peer, CancellationToken cancellationToken)
    {
        try
        {
            return await admin.CheckStopOnlyAsync(peer.Address, cancellationToken);
        }
        catch (DaprDynamoException)
        {
            return peer.Stats?.Stop;
        }
    }
}
