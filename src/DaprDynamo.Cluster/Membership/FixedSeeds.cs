using DaprDynamo.Core.Membership;

namespace DaprDynamo.Cluster.Membership;

/// <summary>Discovery from a static list of seeds.</summary>
/// <param name="seeds">The seeds to contact, excluding this node.</param>
/// <param name="isSelfFirst">Whether this node was the first entry of the configured list.</param>
public sealed class FixedSeeds(IReadOnlyList<Seed> seeds, bool isSelfFirst) : IDiscovery
{
    /// <summary>Discovery without seeds. A node that uses it creates a single-node cluster.</summary>
    public static FixedSeeds None { get; } = new([], isSelfFirst: true);

    /// <summary>Parses a configured seed list and removes this node from it, so that all nodes can use the same list.</summary>
    /// <param name="seeds">The seeds, in the format of <see cref="Seed.TryParse"/>.</param>
    /// <param name="ownAddress">This node's address.</param>
    /// <exception cref="ArgumentException">A seed is malformed.</exception>
    public static FixedSeeds Create(IReadOnlyList<string> seeds, string selfId, Uri ownAddress)
    {
        ArgumentNullException.ThrowIfNull(seeds);
        var all = seeds.Select(Parse).ToList();
        var others = all.Where(seed => !IsSelf(seed)).ToList();
        return new FixedSeeds(others, isSelfFirst: all.Count == 0 || IsSelf(all[0]));

        Seed Parse(string text) =>
            Seed.TryParse(text, out var seed) ? seed : throw new ArgumentException($"Invalid seed '{text}'.", nameof(seeds));

        bool IsSelf(Seed seed) => seed.Name == selfId || seed.Address == ownAddress;
    }

    /// <inheritdoc/>
    public bool IsStandalone => seeds.Count == 0;

    /// <inheritdoc/>
    public Task<DiscoveryResult> DiscoverAsync(CancellationToken cancellationToken) =>
        Task.FromResult(new DiscoveryResult(seeds) { IsSelfFirstSeed = isSelfFirst });
}
