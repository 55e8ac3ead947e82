using System.Collections.Concurrent;
using DaprDynamo.Contracts.Hub;

namespace DaprDynamo.Portal.Hubs;

/// <summary>Tracks the hub's subscriptions, so that the publisher builds messages only for groups with subscribers.</summary>
internal sealed class HubSubscriptions(KeyOperationLog operations, TimeProvider time)
{
    private readonly ConcurrentDictionary<(string ConnectionId, string Group), HubSubscription> _subscriptions = [];

    internal bool IsEmpty => _subscriptions.IsEmpty;

    // Adds a subscription. A subscriber to the traces group receives only the requests that are traced from now on. A subscriber to any
    // other group first receives the current state.
    internal void Subscribe(string connectionId, string group)
    {
        var initialVersion = group == ClusterHubGroups.Traces ? operations.Entries.LastId : 0;
        _subscriptions.TryAdd((connectionId, group), new HubSubscription(connectionId, initialVersion, time.GetUtcNow()));
    }

    internal void Unsubscribe(string connectionId, string group) => _subscriptions.TryRemove((connectionId, group), out _);

    internal IReadOnlyList<HubSubscription> GetSubscribers(string group) =>
        _subscriptions.IsEmpty
            ? []
            : [.. _subscriptions.Where(subscription => subscription.Key.Group == group).Select(subscription => subscription.Value)];
}
