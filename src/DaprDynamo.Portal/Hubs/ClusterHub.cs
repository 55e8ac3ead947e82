using DaprDynamo.Contracts.Hub;
using DaprDynamo.Portal.Access;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.SignalR;

namespace DaprDynamo.Portal.Hubs;

/// <summary>
/// The SignalR hub through which external clients subscribe to cluster updates. <see cref="IClusterHubClient"/> defines the messages.
/// </summary>
[Authorize(Policies.HealthPolicy)]
internal sealed class ClusterHub(HubSubscriptions audience, IAuthorizationService authorization) : Hub<IClusterHubClient>
{
    /// <summary>Subscribes the caller to a group. The group's current state, if it has one, is sent within 250 ms.</summary>
    /// <param name="group">One of <see cref="ClusterHubGroups"/>.</param>
    /// <exception cref="HubException">There is no such group, or the caller's role does not allow it.</exception>
    public async Task Watch(string group)
    {
        if (!ClusterHubGroups.All.Contains(group))
        {
            throw new HubException($"Unknown group '{group}'. Groups: {string.Join(", ", ClusterHubGroups.All)}.");
        }

        // Only the ring is free of keys: traces name them, and so do the hot keys in the nodes' statistics.
        var policy = group == ClusterHubGroups.Ring ? Policies.HealthPolicy : Policies.ViewPolicy;
        var access = await authorization.AuthorizeAsync(Context.User!, policy);
        if (!access.Succeeded)
        {
            throw new HubException($"The group '{group}' needs the viewer or operator role. Monitors may watch '{ClusterHubGroups.Ring}'.");
        }

        audience.Subscribe(Context.ConnectionId, group);
    }

    /// <summary>Unsubscribes the caller from a group.</summary>
    public Task Unwatch(string group)
    {
        audience.Unsubscribe(Context.ConnectionId, group);
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public override Task OnDisconnectedAsync(Exception? exception)
    {
        foreach (var group in ClusterHubGroups.All)
        {
            audience.Unsubscribe(Context.ConnectionId, group);
        }

        return base.OnDisconnectedAsync(exception);
    }
}
