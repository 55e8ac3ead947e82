using DaprDynamo.Core.Membership;

namespace DaprDynamo.Cluster.Membership;

/// <summary>The result of one discovery lookup: the nodes to ask for the cluster.</summary>
/// <param name="Seeds">
/// The seeds, in the order in which to contact them. They may include this node, under an address that it does not recognize as its own.
/// </param>
/// <param name="Error">A message that says why the list may be incomplete; null if the lookup succeeded.</param>
public sealed record DiscoveryResult(IReadOnlyList<Seed> Seeds, string? Error = null)
{
    /// <summary>Whether this node was the first entry of the seed list, which gives it priority as the bootstrap node.</summary>
    public bool IsSelfFirstSeed { get; init; }

    /// <summary>
    /// Whether some seeds are DNS names, which may soon resolve to more nodes. If so, a node that finds no peer waits before it creates a
    /// cluster.
    /// </summary>
    public bool MayResolveMoreSeeds { get; init; }
}

/// <summary>
/// Finds the seeds through which a node joins its cluster. Implementations report failures in the result, and throw only on cancellation.
/// </summary>
public interface IDiscovery
{
    /// <summary>Whether there are no seeds and never will be. The node then creates a single-node cluster immediately.</summary>
    bool IsStandalone { get; }

    /// <summary>Looks up the current seeds.</summary>
    Task<DiscoveryResult> DiscoverAsync(CancellationToken cancellationToken);
}
