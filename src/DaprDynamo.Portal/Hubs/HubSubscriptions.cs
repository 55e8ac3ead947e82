using System.Collections.Concurrent;
using DaprDynamo.Contracts.Hub;
using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.Hubs;

/// <summary>Tracks the hub's subscriptions, so that the publisher builds messages only for groups with subscribers.</summary>
internal sealed class HubSubscriptions(KeyOperationLog operations, TimeProvider time)
{
    private readonly ConcurrentDictionary<(string ConnectionId, string Group), HubSubscription> _subscriptions = [];
    private readonly ChangeSignal _subscribed = new();
    private readonly ChangeNotifier _changes = new();

    /// <summary>Reports each added or removed subscription.</summary>
    internal IChangeSource Changes => _changes;

    // Adds a subscription. A subscriber to the traces group receives only the requests that are traced from now on. A subscriber to any
    // other group first receives the current state.
    internal void Subscribe(string connectionId, string group)
    {
        var initialVersion = group == ClusterHubGroups.Traces ? operations.Entries.LastId : 0;
        _subscriptions.TryAdd((connectionId, group), new HubSubscription(connectionId, initialVersion, time.GetUtcNow()));
        _subscribed.Set();
        _changes.Notify();
    }

    /// <summary>Completes as soon as there is a subscription. Only one caller may wait at a time.</summary>
    internal async Task WaitForSubscriberAsync(CancellationToken cancellationToken)
    {
        while (_subscriptions.IsEmpty)
        {
            await _subscribed.WaitAsync(cancellationToken);
        }
    }

    internal void Unsubscribe(string connectionId, string group)
    {
        _subscriptions.TryRemove((connectionId, group), out _);
        _changes.Notify();
    }

    internal IReadOnlyList<HubSubscription> GetSubscribers(string group) =>
        _subscriptions.IsEmpty
            ? []
            : [.. _subscriptions.Where(subscription => subscription.Key.Group == group).Select(subscription => subscription.Value)];
}
