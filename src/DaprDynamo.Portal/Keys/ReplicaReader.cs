using System.Collections.Concurrent;
using DaprDynamo.Client;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Core.Ring;
using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.Keys;

/// <summary>Reads the nodes' local copies of keys through the admin API, and compares them.</summary>
/// <param name="nodes">Calls the nodes' admin API.</param>
/// <param name="cluster">Provides the nodes and the ring.</param>
public sealed class ReplicaReader(DaprDynamoAdminClient nodes, LiveCluster cluster)
{
    private const int MaxConcurrentKeys = 6;

    // The delay before replicas that differ are compared again. Replicas differ briefly while a write is in flight, which must not be
    // reported.
    private static readonly TimeSpan RecheckDelay = TimeSpan.FromMilliseconds(300);

    /// <summary>Returns a key's partition; null if the ring is not known yet, or the key is invalid.</summary>
    internal int? PartitionOf(string key) =>
        cluster.Current.Ring is { } ring && Key.TryFromUtf8(System.Text.Encoding.UTF8.GetBytes(key), out var parsed)
            ? new PartitionSpace(ring.Partitions).PartitionOf(parsed)
            : null;

    /// <summary>Reads a key's copy from every node, because any node can hold it as a fallback.</summary>
    internal async Task<IReadOnlyList<ComparedReplica>> ReadAsync(string key, CancellationToken cancellationToken)
    {
        var responses = await Task.WhenAll(
            cluster.Current.Nodes.Values.Select(
                async node => (node.Address.Name, Replica: await ReadReplicaOrNullAsync(node, key, cancellationToken))));
        return ReplicaComparison.CompareCopies(
            PreferenceListOf(key), responses.ToDictionary(node => node.Name, node => node.Replica, StringComparer.Ordinal));
    }

    /// <summary>Returns, in their original order, the items whose key has differing replicas in two consecutive checks.</summary>
    internal async Task<List<T>> FilterByDivergentReplicasAsync<T>(
        IReadOnlyList<T> items, Func<T, string> keyOf, CancellationToken cancellationToken)
    {
        var different = new ConcurrentDictionary<int, T>();
        var parallel = new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrentKeys, CancellationToken = cancellationToken };
        await Parallel.ForEachAsync(items.Index(), parallel, async (item, cancelled) =>
        {
            if (await DoReplicasDifferAsync(keyOf(item.Item), cancelled))
            {
                await Task.Delay(RecheckDelay, cancelled);
                if (await DoReplicasDifferAsync(keyOf(item.Item), cancelled))
                {
                    different[item.Index] = item.Item;
                }
            }
        });
        return [.. different.OrderBy(item => item.Key).Select(item => item.Value)];
    }

    private async Task<bool> DoReplicasDifferAsync(string key, CancellationToken cancellationToken)
    {
        var known = cluster.Current.Nodes;
        var owners = PreferenceListOf(key).Where(known.ContainsKey).Select(nodeId => known[nodeId]);
        var responses = await Task.WhenAll(owners.Select(node => ReadReplicaOrNullAsync(node, key, cancellationToken)));
        return responses.OfType<ReplicaResponse>().Select(replica => replica.Record?.Digest).Distinct(StringComparer.Ordinal).Count() > 1;
    }

    private IReadOnlyList<string> PreferenceListOf(string key) =>
        PartitionOf(key) is { } partition ? cluster.Current.Ring!.PreferenceLists[partition] : [];

    private async Task<ReplicaResponse?> ReadReplicaOrNullAsync(NodeSnapshot node, string key, CancellationToken cancellationToken)
    {
        // A frozen node would delay every update of the open key by the request timeout.
        if (node.Feed == FeedState.Lost)
        {
            return null;
        }

        try
        {
            return await nodes.ReadReplicaAsync(node.Address, key, cancellationToken);
        }
        catch (DaprDynamoException)
        {
            return null;
        }
    }
}
