using System.Globalization;
using System.Text.Json;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Ring;
using DaprDynamo.Dapr;

namespace DaprDynamo.Transport.Discovery;

/// <summary>
/// Discovers nodes in Consul's catalog, where each node is a service that is named by its node ID and tagged <c>daprdynamo</c>. The node
/// that creates the cluster (the bootstrap node) is elected with a compare-and-swap on a Consul key, so nodes that start concurrently never
/// create two clusters.
/// </summary>
/// <param name="agent">The Consul client.</param>
/// <param name="node">The local node.</param>
/// <param name="generation">Returns the storage generation, which identifies the node's current data directory. It is called only during
/// the election.</param>
public sealed class ConsulDiscovery(ConsulAgent agent, ConsulNode node, Func<ulong> generation) : IDiscovery, IBootstrapRegistry
{
    private const int MaxConcurrentLookups = 8;

    /// <inheritdoc/>
    public bool IsStandalone => false;

    private string BootstrapNodeKey => $"{ConsulNode.Tag}/{Uri.EscapeDataString(node.ClusterName)}/founder";

    /// <inheritdoc/>
    public async Task<DiscoveryResult> DiscoverAsync(CancellationToken cancellationToken)
    {
        try
        {
            var services = await agent.ServicesTaggedAsync(ConsulNode.Tag, cancellationToken).ConfigureAwait(false);
            var found = new List<(Seed Seed, bool IsHealthy)>();
            string? firstFailure = null;
            var peerIds = services.Where(name => NodeId.IsValid(name) && name != node.NodeId).Order(StringComparer.Ordinal);
            foreach (var batch in peerIds.Chunk(MaxConcurrentLookups))
            {
                var lookups = await Task.WhenAll(batch.Select(name => TryFindSeedsAsync(name, cancellationToken))).ConfigureAwait(false);
                foreach (var (seeds, failure) in lookups)
                {
                    found.AddRange(seeds);
                    firstFailure ??= failure;
                }
            }

            // Return the nodes that were found, healthy ones first, together with the first lookup error, if any. The error matters because
            // the node whose lookup failed may belong to an existing cluster.
            return new DiscoveryResult([.. found.OrderByDescending(pair => pair.IsHealthy).Select(pair => pair.Seed)], firstFailure);
        }
        catch (ConsulException failure)
        {
            return new DiscoveryResult([], failure.Message);
        }
    }

    /// <inheritdoc/>
    public async Task<Approval> RegisterAsync(bool hasUnresponsiveSeeds, CancellationToken cancellationToken)
    {
        if (hasUnresponsiveSeeds)
        {
            return Approval.Denied("Some nodes registered in Consul are not responding. "
                + "They may belong to an existing cluster, so this node does not create a new one.");
        }

        try
        {
            var self = new Founder(node.NodeId, node.IsDurable, generation().ToString("x16", CultureInfo.InvariantCulture));
            if (await agent.ReadKeyAsync(BootstrapNodeKey, cancellationToken).ConfigureAwait(false) is not { } written)
            {
                return await ClaimBootstrapNodeKeyAsync(self, 0, cancellationToken).ConfigureAwait(false);
            }

            var founder = JsonSerializer.Deserialize(written.Value, ConsulJson.Default.Founder);
            if (founder == self)
            {
                // Allow this node to create the cluster. Consul already records it as the bootstrap node, so it may have crashed between
                // winning the election and creating the cluster.
                return Approval.Granted;
            }

            var replacement = await CheckMayReplaceBootstrapNodeAsync(founder, cancellationToken).ConfigureAwait(false);
            if (replacement.IsDenied)
            {
                return replacement;
            }

            return await ClaimBootstrapNodeKeyAsync(self, written.ModifyIndex, cancellationToken).ConfigureAwait(false);
        }
        catch (ConsulException failure)
        {
            return Approval.Denied(failure.Message);
        }
        catch (JsonException)
        {
            return Approval.Denied(
                $"The Consul key {BootstrapNodeKey} is invalid. If the cluster was never created or no longer exists, delete that key.");
        }
    }

    /// <summary>
    /// Checks whether this node may create a cluster although Consul records that a node has already created one. If that is another node,
    /// this is allowed only if it kept its data in memory and is no longer registered in Consul, so that its data is gone. A node that
    /// stored its data on disk may restart with its cluster.
    /// </summary>
    private async Task<Approval> CheckMayReplaceBootstrapNodeAsync(Founder? founder, CancellationToken cancellationToken)
    {
        if (founder?.NodeId == node.NodeId)
        {
            // Consul records this node's ID as the cluster's creator, but with different details. Refuse to create a cluster if Consul's
            // entry names another durable data directory, because that cluster may still exist. Earlier releases did not record the
            // directory's ID (the generation), so assume that an entry without one refers to the current directory.
            return founder is { IsDurable: true, Generation: not null }
                ? Approval.Denied(
                    $"According to Consul, this node ({node.NodeId}) created the cluster earlier, but with a different data directory. "
                    + "The node is waiting for another member to respond, so that it can rejoin. "
                    + $"If that cluster no longer exists or was never created, delete the Consul key {BootstrapNodeKey}.")
                : Approval.Granted;
        }

        var isRegistered = founder?.NodeId is { } founderId
            && (await agent.InstancesOfAsync(founderId, cancellationToken).ConfigureAwait(false)).Count > 0;
        if (isRegistered)
        {
            return Approval.Denied(
                $"{founder!.NodeId} created the cluster and is registered in Consul. This node is waiting for it to respond.");
        }

        return founder is { NodeId: not null, IsDurable: false }
            ? Approval.Granted
            : Approval.Denied($"According to Consul, {founder?.NodeId} created the cluster. "
                + $"If that cluster no longer exists, delete the Consul key {BootstrapNodeKey}.");
    }

    private async Task<Approval> ClaimBootstrapNodeKeyAsync(Founder self, ulong modifyIndex, CancellationToken cancellationToken)
    {
        var json = JsonSerializer.SerializeToUtf8Bytes(self, ConsulJson.Default.Founder);
        var isWritten = await agent.TryWriteKeyAsync(BootstrapNodeKey, json, modifyIndex, cancellationToken).ConfigureAwait(false);
        return isWritten ? Approval.Granted : Approval.Denied("Another node is creating the cluster.");
    }

    private async Task<(IEnumerable<(Seed Seed, bool IsHealthy)> Seeds, string? Failure)> TryFindSeedsAsync(
        string name, CancellationToken cancellationToken)
    {
        try
        {
            return (await FindSeedsAsync(name, cancellationToken).ConfigureAwait(false), null);
        }
        catch (ConsulException failure)
        {
            return ([], failure.Message);
        }
    }

    private async Task<IEnumerable<(Seed Seed, bool IsHealthy)>> FindSeedsAsync(string name, CancellationToken cancellationToken)
    {
        var instances = (await agent.InstancesOfAsync(name, cancellationToken).ConfigureAwait(false))
            .Where(
                instance => !instance.Meta.TryGetValue(ConsulNode.ClusterNameMetadataKey, out var cluster) || cluster == node.ClusterName)
            .ToList();
        if (node.UsesDapr)
        {
            // With Dapr, return a single seed for the service instead of one per instance, because the sidecar chooses the instance.
            return instances.Count == 0
                ? []
                : [(new Seed(name, Invocation.AddressOf(name)), instances.Exists(instance => instance.IsHealthy))];
        }

        return instances
            .Where(instance => Uri.CheckHostName(instance.Host) != UriHostNameType.Unknown && instance.Port is > 0 and <= ushort.MaxValue)
            .Select(instance => (new Seed(name, new UriBuilder(SchemeOf(instance), instance.Host, instance.Port).Uri), instance.IsHealthy));
    }

    private static string SchemeOf(ConsulInstance instance) =>
        instance.Meta.GetValueOrDefault(ConsulNode.UriSchemeMetadataKey) == Uri.UriSchemeHttps ? Uri.UriSchemeHttps : Uri.UriSchemeHttp;
}
