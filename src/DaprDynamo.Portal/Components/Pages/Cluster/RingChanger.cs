using System.Security.Claims;
using DaprDynamo.Client;
using DaprDynamo.Portal.Access;
using DaprDynamo.Portal.Audit;
using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Nodes;
using Microsoft.AspNetCore.Authorization;

namespace DaprDynamo.Portal.Components.Pages.Cluster;

/// <summary>Begins changes of the ring for users who may, and has them written down and followed to their ends.</summary>
public sealed class RingChanger(
    DaprDynamoAdminClient nodes, LiveCluster cluster, AuditLog audit, ChangeFollower follower, IAuthorizationService authorization, INodeStarter? starter = null)
{
    /// <summary>The id that the next node of a local cluster will have; null elsewhere, where nodes are started by hand.</summary>
    public string? NextId => starter?.NextId;

    /// <summary>Whether the user has to start a node for the change: the portal can only where it runs in one process with the nodes.</summary>
    public bool IsByHand(RingChange change)
    {
        ArgumentNullException.ThrowIfNull(change);
        return change.Kind == RingChangeKind.Replace || (change.Kind == RingChangeKind.Join && starter is null);
    }

    /// <summary>Begins a change.</summary>
    /// <param name="user">Who wants it.</param>
    /// <param name="change">The change; it names its nodes.</param>
    /// <param name="isForced">Whether a member is to be removed although it still answers.</param>
    /// <returns>What was begun: of a node that is started here, with the id that it got.</returns>
    /// <exception cref="DaprDynamoException">It cannot be begun; the message says why.</exception>
    public async Task<FollowedChange> BeginAsync(ClaimsPrincipal user, RingChange change, bool isForced)
    {
        ArgumentNullException.ThrowIfNull(user);
        ArgumentNullException.ThrowIfNull(change);
        var (who, from) = (user.Identity?.Name ?? "unknown", ClientOrigin.Of(user));
        try
        {
            if (!(await authorization.AuthorizeAsync(user, null, Policies.Change)).Succeeded)
            {
                throw new DaprDynamoException("You have read-only access.");
            }

            var begun = await BeginAsync(change, isForced);
            var followed = new FollowedChange(await audit.BeginAsync(who, begun.Words, from, begun.Text), begun);
            follower.Follow(followed);
            return followed;
        }
        catch (DaprDynamoException refused)
        {
            await audit.WriteAsync(who, change.Words, $"rejected: {refused.Message}", from);
            throw;
        }
    }

    // None of it is given up when the user leaves the page: it may have begun already.
    private async Task<RingChange> BeginAsync(RingChange change, bool isForced)
    {
        switch (change.Kind)
        {
            case RingChangeKind.Join when starter is not null:
                return change with { NodeId = await starter.StartAsync(change.Zone, CancellationToken.None) };
            case RingChangeKind.Leave:
                await nodes.LeaveAsync(cluster.Current.Nodes.GetValueOrDefault(change.NodeId)?.Address ?? throw new DaprDynamoException($"Unknown node {change.NodeId}."), CancellationToken.None);
                break;
            case RingChangeKind.Remove:
                await nodes.RemoveAsync(AnyNode(except: change.NodeId), change.NodeId, isForced, CancellationToken.None);
                break;
            case RingChangeKind.Rebalance:
                await nodes.RebalanceAsync(AnyNode(except: ""), CancellationToken.None);
                break;
        }

        return change;
    }

    private NodeAddress AnyNode(string except) =>
        cluster.Current.Reachable.FirstOrDefault(node => node.Name != except) ?? throw new DaprDynamoException("No node is reachable.");
}
