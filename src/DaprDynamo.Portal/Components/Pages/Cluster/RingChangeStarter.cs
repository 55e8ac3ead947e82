using System.Security.Claims;
using DaprDynamo.Client;
using DaprDynamo.Portal.Access;
using DaprDynamo.Portal.Audit;
using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Nodes;
using Microsoft.AspNetCore.Authorization;

namespace DaprDynamo.Portal.Components.Pages.Cluster;

/// <summary>
/// Authorizes and starts ring changes, records them in the audit log, and passes them to <see cref="RingChangeTracker"/>.
/// </summary>
public sealed class RingChangeStarter(
    DaprDynamoAdminClient nodes, LiveCluster cluster, AuditLog audit, RingChangeTracker tracker, IAuthorizationService authorization,
    INodeStarter? starter = null)
{
    /// <summary>The ID of the next node of a local cluster; null if the portal cannot start nodes.</summary>
    public string? NextLocalNodeId => starter?.NextId;

    /// <summary>
    /// Returns whether the user must start a node manually: for every replacement, and for a join outside a local cluster.
    /// </summary>
    public bool RequiresManualStart(RingChange change)
    {
        return change.Kind == RingChangeKind.Replace || (change.Kind == RingChangeKind.Join && starter is null);
    }

    /// <summary>Starts a change.</summary>
    /// <param name="user">The requesting user.</param>
    /// <param name="change">The change, which must name its nodes.</param>
    /// <param name="isForced">Whether to remove a member that still responds, or to move data that will not fit.</param>
    /// <returns>The tracked change. After a join in a local cluster, it has the new node's actual ID.</returns>
    /// <exception cref="DaprDynamoException">The user is not authorized, or the cluster did not accept the change.</exception>
    public async Task<TrackedChange> BeginAsync(ClaimsPrincipal user, RingChange change, bool isForced)
    {
        try
        {
            await AuthorizeAsync(user);
            var started = await BeginAsync(change, isForced);
            var tracked = new TrackedChange(await audit.BeginAsync(user, started.AuditDescription, started.QueryString), started);
            tracker.Track(tracked);
            return tracked;
        }
        catch (DaprDynamoException failure)
        {
            await audit.WriteAsync(user, change.AuditDescription, $"rejected: {failure.Message}");
            throw;
        }
    }

    /// <summary>Cancels a leave, or a pending join or replacement. A new node that is already waiting is told to leave.</summary>
    /// <param name="user">The requesting user.</param>
    /// <param name="tracked">The change's record; null if it was not started through this portal.</param>
    /// <exception cref="DaprDynamoException">The user is not authorized, or the node did not accept the request.</exception>
    internal async Task CancelAsync(ClaimsPrincipal user, RingChange change, TrackedChange? tracked)
    {
        await AuthorizeAsync(user);
        if (change.Kind == RingChangeKind.Leave)
        {
            await CancelLeaveAsync(user, change.NodeId);
            return;
        }

        var snapshot = cluster.Current;
        var progress = ChangeProgress.Of(change, snapshot);
        if (!progress.IsPending)
        {
            throw new DaprDynamoException("The change has already started, so it cannot be cancelled here.");
        }

        if (progress.IsWaitingToJoin)
        {
            await nodes.LeaveAsync(GetAddress(snapshot, change.ChangingNodeId), CancellationToken.None);
        }

        await (tracked is null
            ? audit.WriteAsync(user, change.AuditDescription, ChangeOutcome.Cancelled.Describe())
            : tracker.CancelAsync(tracked));
    }

    private static NodeAddress GetAddress(ClusterSnapshot snapshot, string nodeId) =>
        snapshot.Nodes.GetValueOrDefault(nodeId)?.Address ?? throw new DaprDynamoException($"Unknown node {nodeId}.");

    /// <summary>Audits only the request. The tracker records the leave's outcome, as it does if the tool cancels it.</summary>
    private async Task CancelLeaveAsync(ClaimsPrincipal user, string nodeId)
    {
        var description = $"cancel the leave of {nodeId}";
        try
        {
            await nodes.CancelLeaveAsync(GetAddress(cluster.Current, nodeId), CancellationToken.None);
        }
        catch (DaprDynamoException failure)
        {
            await audit.WriteAsync(user, description, $"rejected: {failure.Message}");
            throw;
        }

        await audit.WriteAsync(user, description, ChangeOutcome.Done.Describe());
    }

    private async Task AuthorizeAsync(ClaimsPrincipal user)
    {
        var result = await authorization.AuthorizeAsync(user, null, Policies.ModifyPolicy);
        if (!result.Succeeded)
        {
            throw new DaprDynamoException("You have read-only access.");
        }
    }

    // Starts the ring change. These calls are not cancelled when the user leaves the page, because the change may already have started.
    private async Task<RingChange> BeginAsync(RingChange change, bool isForced)
    {
        switch (change.Kind)
        {
            case RingChangeKind.Join when starter is not null:
                return change with { NodeId = await starter.StartAsync(change.Zone, CancellationToken.None) };
            case RingChangeKind.Leave:
                await nodes.LeaveAsync(GetAddress(cluster.Current, change.NodeId), isForced, CancellationToken.None);
                break;
            case RingChangeKind.Remove:
                await nodes.RemoveAsync(PickNodeExcept(except: change.NodeId), change.NodeId, isForced, CancellationToken.None);
                break;
            case RingChangeKind.Rebalance:
                await nodes.RebalanceAsync(PickNodeExcept(except: ""), isForced, CancellationToken.None);
                break;
        }

        return change;
    }

    private NodeAddress PickNodeExcept(string except) =>
        cluster.Current.ReachableNodes.FirstOrDefault(node => node.Name != except)
            ?? throw new DaprDynamoException("No node is reachable.");
}
