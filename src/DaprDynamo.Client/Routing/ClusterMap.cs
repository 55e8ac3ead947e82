using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Numerics;
using System.Security.Cryptography;
using System.Text;
using DaprDynamo.Client.Http;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Client.Routing;

/// <summary>A cluster's members and the replicas of each partition, as <c>GET /nodes</c> returned them. Immutable.</summary>
/// <param name="Tag">The ETag of that response; null if there is none.</param>
/// <param name="ClusterId">The cluster ID; null before the first discovery.</param>
/// <param name="Nodes">The members for which this client has a usable address.</param>
/// <param name="Replicas">For each partition, its replicas in order of preference, as indexes into <paramref name="Nodes"/>.</param>
internal sealed record ClusterMap(
    string? Tag, string? ClusterId, ImmutableArray<NodeAddress> Nodes, ImmutableArray<ImmutableArray<int>> Replicas)
{
    /// <summary>The empty map that is used until the first discovery succeeds.</summary>
    internal static ClusterMap Unknown { get; } = new(null, null, [], []);

    /// <summary>Parses the response to <c>GET /nodes</c>.</summary>
    /// <param name="tag">The response's ETag.</param>
    /// <param name="body">The response's body.</param>
    /// <param name="addressOf">Maps a member's ID and advertised address to the URL for this client, or to null if there is none.</param>
    /// <returns>Null if the body is not a valid list of nodes, for example because it is a proxy's page.</returns>
    internal static ClusterMap? Parse(string? tag, ReadOnlySpan<byte> body, Func<string, string, Uri?> addressOf) =>
        ResponseJson.ReadOrNull(body, ApiJson.Context.NodesResponse) is { } response && IsValid(response)
            ? From(tag, response, addressOf)
            : null;

    /// <summary>Converts a valid list of nodes. See <see cref="Parse"/> for the parameters.</summary>
    internal static ClusterMap From(string? tag, NodesResponse response, Func<string, string, Uri?> addressOf)
    {
        // Omit members without a usable address. This shifts the other members' indexes, so the replica lists are renumbered.
        var nodes = new List<NodeAddress>();
        var newIndexes = new int?[response.Nodes.Count];
        for (var index = 0; index < response.Nodes.Count; index++)
        {
            var member = response.Nodes[index];
            if (addressOf(member.NodeId, member.Address) is { } uri)
            {
                newIndexes[index] = nodes.Count;
                nodes.Add(new NodeAddress(member.NodeId, uri) { ClusterId = response.Formation });
            }
        }

        var replicas = response.Replicas.Select(indexes => indexes.Select(index => newIndexes[index]).OfType<int>().ToImmutableArray());
        return new ClusterMap(tag, response.Formation, [.. nodes], [.. replicas]);
    }

    /// <summary>Counts the nodes behind some addresses. An address that no member advertises may be a second name of a member.</summary>
    internal int CountNodesAt(IReadOnlyList<NodeAddress> addresses)
    {
        var members = addresses.Count(address => Nodes.Any(member => member.Uri == address.Uri));
        return Math.Max(members, addresses.Count - members);
    }

    /// <summary>Returns a key's partition, which is the leading bits of the key's MD5 hash; 0 if no partitions are known.</summary>
    internal int PartitionOf(string key)
    {
        if (Replicas.Length < 2)
        {
            return 0;
        }

        Span<byte> hash = stackalloc byte[MD5.HashSizeInBytes];
        MD5.HashData(Encoding.UTF8.GetBytes(key), hash);
        return (int)(BinaryPrimitives.ReadUInt32BigEndian(hash) >> (32 - BitOperations.Log2((uint)Replicas.Length)));
    }

    /// <summary>Returns the partition of a key's group, which is the text before its third <c>||</c>; null if the key has none.</summary>
    internal int? GroupPartitionOf(string key)
    {
        Span<Range> parts = stackalloc Range[4];
        var count = key.AsSpan().Split(parts, "||");
        return count == parts.Length ? PartitionOf(key[..parts[2].End]) : null;
    }

    private static bool IsValid(NodesResponse response) =>
        BitOperations.IsPow2(response.Replicas.Count)
        && response.Nodes.All(static node => node is { NodeId: not null, Address: not null })
        && response.Replicas.All(indexes => indexes is not null && indexes.All(index => index >= 0 && index < response.Nodes.Count));
}
