using System.Collections.Immutable;

namespace DaprDynamo.Core.Quorum;

/// <summary>
/// The order in which one coordinator reads from healthy replicas.
/// <para>
/// A coordinator that is a replica starts with itself, which needs no network hop, and continues in the order of the node IDs, wrapping
/// around. It therefore prefers the same peer for many keys, and concurrent reads share a socket write. The load stays balanced, because
/// each coordinator prefers a different peer.
/// </para>
/// <para>
/// Any other coordinator uses ring order, so that all of them read a key from the same replicas, which have it cached.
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
    public List<string> Order(ImmutableArray<string> replicaIds)
    {
        List<string> ordered = [.. replicaIds.AsSpan()];
        if (ordered.Contains(_coordinatorId))
        {
            ordered.Sort(_compareStartingAtCoordinator);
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
