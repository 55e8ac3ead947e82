using System.Globalization;
using System.Text.Json;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Ring;
using DaprDynamo.Dapr;

namespace DaprDynamo.Transport.Discovery;

/// <summary>
/// Finds nodes in Consul's catalog: every service with the tag <c>daprdynamo</c> is one, named by its node id. Which of them
/// forms the cluster is settled in Consul's store, where the first to write its name wins, so that nodes that start together
/// never form two.
/// </summary>
/// <param name="agent">Consul.</param>
/// <param name="node">Who looks.</param>
/// <param name="generation">Tells the node's data folder from any other that it ever had, or will have once this one is lost; asked when it looks.</param>
public sealed class ConsulDiscovery(ConsulAgent agent, ConsulNode node, Func<ulong> generation) : IDiscovery, IFounderRegistry
{
    private const int MaxConcurrentLookups = 8;

    /// <inheritdoc/>
    public bool IsAlone => false;

    private string FounderKey => $"{ConsulNode.Tag}/{Uri.EscapeDataString(node.ClusterName)}/founder";

    /// <inheritdoc/>
    public async Task<Discovered> LookAsync(CancellationToken cancellationToken)
    {
        try
        {
            var services = await agent.ServicesTaggedAsync(ConsulNode.Tag, cancellationToken).ConfigureAwait(false);
            var found = new List<(Seed Seed, bool IsHealthy)>();
            string? trouble = null;
            foreach (var some in services.Where(name => NodeId.IsValid(name) && name != node.NodeId).Order(StringComparer.Ordinal).Chunk(MaxConcurrentLookups))
            {
                foreach (var (seeds, failure) in await Task.WhenAll(some.Select(name => TryFindAsync(name, cancellationToken))).ConfigureAwait(false))
                {
                    found.AddRange(seeds);
                    trouble ??= failure;
                }
            }

            // A service that could not be looked up may be the one that knows the cluster: those found are asked all the same.
            return new Discovered([.. found.OrderByDescending(pair => pair.IsHealthy).Select(pair => pair.Seed)], trouble);
        }
        catch (ConsulException failure)
        {
            return new Discovered([], failure.Message);
        }
    }

    /// <inheritdoc/>
    public async Task<string?> ReasonAgainstFormingAsync(bool someAreSilent, CancellationToken cancellationToken)
    {
        if (someAreSilent)
        {
            return "Some nodes registered in Consul are not responding. "
                + "They may belong to an existing cluster, so this node does not create a new one.";
        }

        try
        {
            var self = new Founder(node.NodeId, node.IsDurable, generation().ToString("x16", CultureInfo.InvariantCulture));
            if (await agent.ReadKeyAsync(FounderKey, cancellationToken).ConfigureAwait(false) is not { } written)
            {
                return await ReasonAgainstWritingAsync(self, 0, cancellationToken).ConfigureAwait(false);
            }

            var founder = JsonSerializer.Deserialize<Founder>(written.Value);
            if (founder == self)
            {
                // It may have ended between saying so and doing so.
                return null;
            }

            return await ReasonAgainstReplacingAsync(founder, cancellationToken).ConfigureAwait(false)
                ?? await ReasonAgainstWritingAsync(self, written.ModifyIndex, cancellationToken).ConfigureAwait(false);
        }
        catch (ConsulException failure)
        {
            return failure.Message;
        }
        catch (JsonException)
        {
            return $"The Consul key {FounderKey} is invalid. If the cluster was never created or no longer exists, delete that key.";
        }
    }

    /// <summary>What was only ever in memory is gone with the last of its nodes; what was on disk may come back.</summary>
    private async Task<string?> ReasonAgainstReplacingAsync(Founder? founder, CancellationToken cancellationToken)
    {
        if (founder?.NodeId == node.NodeId)
        {
            // Earlier versions did not write down which data folder it was: it is taken for this one.
            return founder is { IsDurable: true, Generation: not null }
                ? $"According to Consul, this node ({node.NodeId}) created the cluster earlier, but with a different data directory. "
                  + "The node is waiting for another member to respond, so that it can rejoin. "
                  + $"If that cluster no longer exists or was never created, delete the Consul key {FounderKey}."
                : null;
        }

        var isRegistered = founder?.NodeId is { } founderId
            && (await agent.InstancesOfAsync(founderId, cancellationToken).ConfigureAwait(false)).Count > 0;
        return isRegistered ? $"{founder!.NodeId} created the cluster and is registered in Consul. This node is waiting for it to respond."
            : founder is { NodeId: not null, IsDurable: false } ? null
            : $"According to Consul, {founder?.NodeId} created the cluster. "
                + $"If that cluster no longer exists, delete the Consul key {FounderKey}.";
    }

    private async Task<string?> ReasonAgainstWritingAsync(Founder self, ulong modifyIndex, CancellationToken cancellationToken) =>
        await agent.TryWriteKeyAsync(FounderKey, JsonSerializer.SerializeToUtf8Bytes(self), modifyIndex, cancellationToken).ConfigureAwait(false)
            ? null
            : "Another node is creating the cluster.";

    private async Task<(IEnumerable<(Seed Seed, bool IsHealthy)> Seeds, string? Failure)> TryFindAsync(string name, CancellationToken cancellationToken)
    {
        try
        {
            return (await FindAsync(name, cancellationToken).ConfigureAwait(false), null);
        }
        catch (ConsulException failure)
        {
            return ([], failure.Message);
        }
    }

    private async Task<IEnumerable<(Seed Seed, bool IsHealthy)>> FindAsync(string name, CancellationToken cancellationToken)
    {
        var instances = (await agent.InstancesOfAsync(name, cancellationToken).ConfigureAwait(false))
            .Where(instance => !instance.Meta.TryGetValue(ConsulNode.ClusterMeta, out var cluster) || cluster == node.ClusterName)
            .ToList();
        if (node.ThroughDapr)
        {
            // One app id, one seed: which of the instances is called is the sidecar's decision.
            return instances.Count == 0 ? [] : [(new Seed(name, Invocation.AddressOf(name)), instances.Exists(instance => instance.IsHealthy))];
        }

        return instances
            .Where(instance => Uri.CheckHostName(instance.Host) != UriHostNameType.Unknown && instance.Port is > 0 and <= ushort.MaxValue)
            .Select(instance => (new Seed(name, new UriBuilder(SchemeOf(instance), instance.Host, instance.Port).Uri), instance.IsHealthy));
    }

    private static string SchemeOf(ConsulInstance instance) =>
        instance.Meta.GetValueOrDefault(ConsulNode.SchemeMeta) == Uri.UriSchemeHttps ? Uri.UriSchemeHttps : Uri.UriSchemeHttp;

    /// <summary>Who formed the cluster, as Consul's store keeps it: only ever add to this.</summary>
    /// <param name="NodeId">The node.</param>
    /// <param name="IsDurable">Whether what it keeps survives its end.</param>
    /// <param name="Generation">Its data folder; null where an earlier version has written it.</param>
    private sealed record Founder(string? NodeId, bool IsDurable, string? Generation = null);
}
