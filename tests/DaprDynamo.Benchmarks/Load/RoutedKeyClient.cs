using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Benchmarks.Load;

/// <summary>
/// Holds one <see cref="KeyClient"/> for each node, so that a request can go to the first replica of its key, as the typed client sends it.
/// That replica is the key's Paxos proposer, so it need not forward linearizable operations.
/// </summary>
internal sealed class RoutedKeyClient : IDisposable
{
    private readonly NodesResponse _ring;
    private readonly PartitionSpace _space;
    private readonly KeyClient[] _clientsByNode;

    private RoutedKeyClient(NodesResponse ring, Uri configuredNode)
    {
        _ring = ring;
        _space = new PartitionSpace(ring.Replicas.Count);
        _clientsByNode = [.. ring.Nodes.Select(node => new KeyClient([DirectAddressOf(node) ?? configuredNode], number: 0))];
    }

    /// <summary>Reads the ring from a node. The client does not follow later changes of the ring.</summary>
    public static async Task<RoutedKeyClient> CreateAsync(Uri node)
    {
        using var http = new HttpClient();
        return new((await http.GetFromJsonAsync<NodesResponse>(new Uri(node, KeyApi.NodesPath)))!, node);
    }

    /// <summary>Returns the connection to the first replica of a key.</summary>
    public KeyClient For(string key) => _clientsByNode[_ring.Replicas[_space.PartitionOf(Key.FromText(key))][0]];

    /// <inheritdoc/>
    public void Dispose() => Disconnect();

    /// <inheritdoc cref="KeyClient.Disconnect"/>
    public void Disconnect() => Array.ForEach(_clientsByNode, static client => client.Disconnect());

    /// <summary>Returns a node's URL; null if it advertises its Dapr app ID, which only a sidecar can resolve.</summary>
    private static Uri? DirectAddressOf(NodeResponse node)
    {
        var address = new Uri(node.Address);
        return address.Host == node.NodeId ? null : address;
    }
}
