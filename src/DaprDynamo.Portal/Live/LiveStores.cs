namespace DaprDynamo.Portal.Live;

/// <summary>Groups the in-memory stores that hold what the portal has polled from the nodes.</summary>
/// <param name="Cluster">The current members and ring.</param>
/// <param name="Traces">The latest requests.</param>
/// <param name="Events">The latest events.</param>
/// <param name="Activity">The time series of the nodes' statistics.</param>
public sealed record LiveStores(LiveCluster Cluster, TraceLog Traces, EventLog Events, ActivityLog Activity) : IChangeSource
{
    /// <inheritdoc/>
    public IDisposable Subscribe(Action onChanged) => new Subscriptions(
        [Cluster.Subscribe(onChanged), Traces.Subscribe(onChanged), Events.Subscribe(onChanged), Activity.Subscribe(onChanged)]);

    private sealed class Subscriptions(List<IDisposable> subscriptions) : IDisposable
    {
        public void Dispose() => subscriptions.ForEach(subscription => subscription.Dispose());
    }
}
