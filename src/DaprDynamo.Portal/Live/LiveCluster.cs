using DaprDynamo.Client;
using DaprDynamo.Contracts.Admin;

namespace DaprDynamo.Portal.Live;

/// <summary>Holds the latest cluster snapshot. Readers take no lock. Thread-safe.</summary>
public sealed class LiveCluster : IChangeSource
{
    private readonly Lock _lock = new();
    private readonly ChangeNotifier _subscribers = new();
    private volatile ClusterSnapshot _current = ClusterSnapshot.Empty;

    /// <summary>The latest snapshot.</summary>
    public ClusterSnapshot Current => _current;

    /// <inheritdoc/>
    public IDisposable Subscribe(Action onChanged) => _subscribers.Subscribe(onChanged);

    /// <summary>Atomically replaces the snapshot with one that is derived from it.</summary>
    public void Update(Func<ClusterSnapshot, ClusterSnapshot> change)
    {
        lock (_lock)
        {
            _current = change(_current);
        }

        _subscribers.Notify();
    }

    /// <summary>Changes the view of a node, unless the node has left or moved since the caller sent its request.</summary>
    internal void UpdateNode(NodeAddress node, Func<NodeSnapshot, NodeSnapshot> change) => Update(snapshot =>
    {
        var current = snapshot.Nodes.GetValueOrDefault(node.Name);
        var next = current?.Address == node ? change(current) : current;
        return next == current ? snapshot : snapshot with { Nodes = snapshot.Nodes.SetItem(node.Name, next!) };
    });

    /// <summary>Returns whether two snapshots have the same ring, members, safety, node connections and problems.</summary>
    internal static bool DifferOnlyInStats(ClusterSnapshot one, ClusterSnapshot other) =>
        (one with { Nodes = other.Nodes }) == other
        && one.Nodes.Values.Select(StateOf).SequenceEqual(other.Nodes.Values.Select(StateOf));

    private static (NodeAddress Address, FeedState Feed, bool HasStats, bool IsStale, SafetyVerdict? Stop, string Problems) StateOf(
        NodeSnapshot node) =>
        (node.Address, node.Feed, node.Stats is not null, node.IsStale, node.Stats?.Stop?.Verdict, string.Join(' ', ListProblemsOf(node)));

    private static IEnumerable<(string, ProblemSeverity, string?, MemberCondition?)> ListProblemsOf(NodeSnapshot node) =>
        (node.Stats?.Problems ?? []).Where(problem => problem.Severity != ProblemSeverity.Info)
            .Select(problem => (problem.Kind, problem.Severity, problem.NodeId, problem.Condition));
}
