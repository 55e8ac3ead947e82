using System.Net;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Membership;

/// <summary>Resolves a DNS name to its addresses, in the same order on every node. Returns an empty list for an unknown name.</summary>
/// <param name="host">The DNS name.</param>
public delegate Task<IReadOnlyList<string>> HostResolver(string host, CancellationToken cancellationToken);

/// <summary>
/// Expands each seed that is a DNS name into one seed per address. The name of a Kubernetes headless service resolves to all nodes,
/// including this one, and to more addresses as nodes start. A seed that specifies a node ID is not expanded, because it denotes one node
/// however many addresses it has.
/// </summary>
/// <param name="seeds">The source of the configured seeds.</param>
/// <param name="resolveAsync">Resolves a DNS name.</param>
public sealed class DnsSeedDiscovery(IDiscovery seeds, HostResolver resolveAsync) : IDiscovery
{
    /// <inheritdoc/>
    public bool IsStandalone => seeds.IsStandalone;

    /// <inheritdoc/>
    public async Task<DiscoveryResult> DiscoverAsync(CancellationToken cancellationToken)
    {
        var configured = await seeds.DiscoverAsync(cancellationToken);
        var found = await Task.WhenAll(configured.Seeds.Select(seed => ResolveAsync(seed, cancellationToken)));
        return configured with
        {
            Seeds =
            [.. found.SelectMany(resolved => resolved)],
            MayResolveMoreSeeds = configured.Seeds.Any(IsDnsName)
        };
    }

    private static bool IsDnsName(Seed seed) =>
        !NodeId.IsValid(seed.Name) && !seed.Address.IsLoopback && !IPAddress.TryParse(seed.Address.DnsSafeHost, out _);

    private async Task<IReadOnlyList<Seed>> ResolveAsync(Seed seed, CancellationToken cancellationToken)
    {
        var hosts = IsDnsName(seed) ? await resolveAsync(seed.Address.DnsSafeHost, cancellationToken) : [];
        return hosts.Count == 0
            ? [seed]
            : [.. hosts.Select(host =>
                new Seed($"{seed.Name} ({host})", BuildAddress(seed.Address, host)) { MustRespondBeforeBootstrap = hosts.Count > 1 })];
    }

    /// <summary>
    /// Builds the URI of one resolved address. The DNS name is kept in the user-info part, because TLS certificates are validated against
    /// it.
    /// </summary>
    private static Uri BuildAddress(Uri address, string host) =>
        new UriBuilder(address) { Host = host, UserName = address.DnsSafeHost }.Uri;
}
