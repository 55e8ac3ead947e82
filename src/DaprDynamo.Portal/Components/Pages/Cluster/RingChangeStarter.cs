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
        ArgumentNullException.ThrowIfNull(change);
        return change.Kind == RingChangeKind.Replace || (change.Kind == RingChangeKind.Join && starter is null);
    }

    /// <summary>Starts a change.</summary>
    /// <param name="user">The requesting user.</param>
    /// <param name="change">The change, which must name its nodes.</param>
    /// <param name="isForced">Whether to remove a member even if it still responds.</param>
    /// <returns>The tracked change. After a join in a local cluster, it has the new node's actual ID.</returns>
    /// <exception cref="DaprDynamoException">The user is not authorized, or the cluster did not accept the change.</exception>
    public async Task<TrackedChange> BeginAsync(ClaimsPrincipal user, RingChange change, bool isForced)
    {
        ArgumentNullException.ThrowIfNull(user);
        ArgumentNullException.ThrowIfNull(change);
        try
        {
            if (!(await authorization.AuthorizeAsync(user, null, Policies.ModifyPolicy)).Succeeded)
            {
                throw new DaprDynamoException("You have read-only access.");
            }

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

    // Starts the ring change. These calls are not cancelled when the user leaves the page, because the change may already have started.
    private async Task<RingChange> BeginAsync(RingChange change, bool isForced)
    {
        switch (change.Kind)
        {
            case RingChangeKind.Join when starter is not null:
                return change with { NodeId = await starter.StartAsync(change.Zone, CancellationToken.None) };
            case RingChangeKind.Leave:
                var leaving = cluster.Current.Nodes.GetValueOrDefault(change.NodeId)?.Address
                    ?? throw new DaprDynamoException($"Unknown node {change.NodeId}.");
                await nodes.LeaveAsync(leaving, CancellationToken.None);
                break;
            case RingChangeKind.Remove:
                await nodes.RemoveAsync(PickNodeExcept(except: change.NodeId), change.NodeId, isForced, CancellationToken.None);
                break;
            case RingChangeKind.Rebalance:
                await nodes.RebalanceAsync(PickNodeExcept(except: ""), CancellationToken.None);
                break;
        }

        return change;
    }

    private NodeAddress PickNodeExcept(string except) =>
        cluster.Current.ReachableNodes.FirstOrDefault(node => node.Name != except)
            ?? throw new DaprDynamoException("No node is reachable.");
}
