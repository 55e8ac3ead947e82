using DaprDynamo.Client;
using DaprDynamo.Core.Membership;
using DaprDynamo.Portal.Configuration;

namespace DaprDynamo.Portal.Nodes;

/// <summary>Resolves the seed nodes from which the portal discovers the cluster.</summary>
internal static class SeedNodes
{
    /// <summary>Returns the running nodes of the local cluster if there is one, and otherwise the configured seeds.</summary>
    internal static IEnumerable<NodeAddress> Of(PortalOptions options, INodeStarter? local) =>
        (local?.RunningNodeIdsAndAddresses ?? options.EffectiveNodes)
            .Select(text => Seed.TryParse(text, out var seed) ? new NodeAddress(seed.Name, seed.Address) : null).OfType<NodeAddress>();
}
