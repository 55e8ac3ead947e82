using DaprDynamo.Client;

namespace DaprDynamo.Portal.Live;

/// <summary>Holds the latest cluster snapshot. Readers take no lock. Thread-safe.</summary>
public sealed class LiveCluster : IChangeSource
{
    private readonly Lock _lock = new();
    private readonly ChangeNotifier _subscribers = new();
    private volatile State _state = new(ClusterSnapshot.Empty, ClusterSnapshot.Empty);

    /// <summary>The latest snapshot.</summary>
    public ClusterSnapshot Current => _state.Snapshot;

    /// <summary>
    /// The snapshot after the latest change that pages display. It stays the same instance while only counters such as the uptime advance.
    /// </summary>
    public ClusterSnapshot Displayed => _state.Displayed;

    /// <inheritdoc/>
    public IDisposable Subscribe(Action onChanged) => _subscribers.Subscribe(onChanged);

    /// <summary>Atomically replaces the snapshot.</summary>
    /// <param name="change">Derives the next snapshot from the current one. Returning the same instance changes nothing.</param>
    /// <param name="isVisibleChange">
    /// Given the current and the next snapshot, decides whether <see cref="Displayed"/> changes. If null, it always does.
    /// </param>
    public void Update(Func<ClusterSnapshot, ClusterSnapshot> change, Func<ClusterSnapshot, ClusterSnapshot, bool>? isVisibleChange = null)
    {
        ArgumentNullException.ThrowIfNull(change);
        lock (_lock)
        {
            var (snapshot, displayed) = _state;
            var next = change(snapshot);
            if (!ReferenceEquals(next, snapshot))
            {
                var isVisible = isVisibleChange is null || isVisibleChange(snapshot, next);
                _state = new(next, isVisible ? next : displayed);
            }
        }

        _subscribers.Notify();
    }

    /// <summary>Returns whether two snapshots have the same ring, members, safety and node connections.</summary>
    internal static bool DifferOnlyInStats(ClusterSnapshot one, ClusterSnapshot other) =>
        (one with { Nodes = other.Nodes }) == other
        && one.Nodes.Values.Select(ConnectionStateOf).SequenceEqual(other.Nodes.Values.Select(ConnectionStateOf));

    private static (NodeAddress Address, FeedState Feed, bool HasStats) ConnectionStateOf(NodeSnapshot node) =>
        (node.Address, node.Feed, node.Stats is not null);

    private sealed record State(ClusterSnapshot Snapshot, ClusterSnapshot Displayed);
}
