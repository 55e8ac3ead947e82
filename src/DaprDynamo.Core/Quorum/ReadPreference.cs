using System.Collections.Immutable;

namespace DaprDynamo.Core.Quorum;

/// <summary>
/// The order in which one coordinator reads from healthy replicas. It starts with itself, if it is a replica, which needs no network hop.
/// <para>
/// If every member is a replica, it continues in the order of the node IDs, wrapping around. It therefore prefers the same peer for all
/// keys, and concurrent reads share a socket write. The load stays balanced, because each coordinator prefers a different peer.
/// </para>
/// <para>
/// Otherwise it continues in ring order. A fixed order would overload the nodes of a small zone, which hold more keys than the others.
/// </para>
/// </summary>
public sealed class ReadPreference
{
    private readonly string _coordinatorId;
    private readonly Comparison<string> _compareStartingAtCoordinator;

    /// <summary>Creates the order for the node with this ID.</summary>
    public ReadPreference(string coordinatorId)
    {
        _coordinatorId = coordinatorId;
        _compareStartingAtCoordinator = CompareStartingAtCoordinator;
    }

    /// <summary>Returns a new list of the replicas, with the preferred one first.</summary>
    /// <param name="replicaIds">The replicas' IDs, in ring order.</param>
    /// <param name="memberCount">The number of members in the cluster.</param>
    public List<string> Order(ImmutableArray<string> replicaIds, int memberCount)
    {
        List<string> ordered = [.. replicaIds.AsSpan()];
        if (ordered.Count == memberCount)
        {
            ordered.Sort(_compareStartingAtCoordinator);
        }
        else if (ordered.IndexOf(_coordinatorId) is > 0 and var index)
        {
            ordered.RemoveAt(index);
            ordered.Insert(0, _coordinatorId);
        }

        return ordered;
    }

    private int CompareStartingAtCoordinator(string first, string second)
    {
        var firstWrapsAround = string.CompareOrdinal(first, _coordinatorId) < 0;
        var secondWrapsAround = string.CompareOrdinal(second, _coordinatorId) < 0;
        return firstWrapsAround == secondWrapsAround ? string.CompareOrdinal(first, second) : firstWrapsAround.CompareTo(secondWrapsAround);
    }
}
