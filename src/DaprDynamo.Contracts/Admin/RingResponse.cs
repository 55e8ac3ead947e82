namespace DaprDynamo.Contracts.Admin;

/// <summary>
/// The ring, as seen by one node: the response of <c>GET /admin/ring</c>. The ring assigns the partitions of the key space to members.
/// </summary>
public sealed record RingResponse
{
    /// <summary>The cluster's name.</summary>
    public required string ClusterName { get; init; }

    /// <summary>Q: the number of partitions.</summary>
    public required int Partitions { get; init; }

    /// <summary>N: the number of members that store each key.</summary>
    public required int Replicas { get; init; }

    /// <summary>R: the default number of replicas that must respond to a read.</summary>
    public required int ReadQuorum { get; init; }

    /// <summary>W: the default number of replicas that must have a write on disk before it is acknowledged.</summary>
    public required int WriteQuorum { get; init; }

    /// <summary>A hash of the ring. Two nodes have the same digest if, and only if, they see the same ring.</summary>
    public required string Digest { get; init; }

    /// <summary>
    /// The ring's version: a counter that starts when the cluster is formed. Each membership change takes three steps, and each step
    /// increments the counter.
    /// </summary>
    public required ulong Epoch { get; init; }

    /// <summary>Whether a ring change is in progress. If so, this response describes the ring that currently serves reads.</summary>
    public required bool IsChanging { get; init; }

    /// <summary>The members, ordered by ID.</summary>
    public required IReadOnlyList<RingMemberResponse> Members { get; init; }

    /// <summary>For each partition, the IDs of the members that store it, starting with the primary.</summary>
    public required IReadOnlyList<IReadOnlyList<string>> PreferenceLists { get; init; }

    /// <summary>
    /// The members that will store each partition when the current ring change has finished; null if no change is in progress.
    /// </summary>
    public IReadOnlyList<IReadOnlyList<string>>? PreferenceListsAfter { get; init; }

    /// <summary>How evenly the partitions are spread.</summary>
    public required RingBalanceResponse Balance { get; init; }

    /// <summary>The placement of the key given in <c>?key=</c>; null if the request had no key.</summary>
    public KeyPlacementResponse? Key { get; init; }
}

/// <summary>A member's share of the ring.</summary>
/// <param name="NodeId">The member's ID.</param>
/// <param name="Address">The URL at which other nodes reach the member.</param>
/// <param name="Zone">The member's failure domain, such as a rack or an availability zone.</param>
/// <param name="Tokens">
/// The member's ring positions: for each range of partitions that the member owns, the number of the first partition.
/// </param>
/// <param name="Primaries">The number of partitions for which the member is the primary.</param>
/// <param name="ReplicaPartitions">The number of partitions that it stores, including those for which it is the primary.</param>
public sealed record RingMemberResponse(
    string NodeId, string Address, string Zone, IReadOnlyList<int> Tokens, int Primaries, int ReplicaPartitions);

/// <summary>The ratio of the busiest member's load to the average load of all members. A perfectly balanced ring has the ratio 1.</summary>
/// <param name="PrimariesMaxToMean">The ratio for the number of primary partitions per member.</param>
/// <param name="ReplicasMaxToMean">The ratio for the number of stored partitions per member.</param>
public sealed record RingBalanceResponse(double PrimariesMaxToMean, double ReplicasMaxToMean);

/// <summary>The placement of a key on the ring.</summary>
/// <param name="KeyHash">The first 64 bits of the key's MD5 hash, in hexadecimal. Logs show this hash instead of the key.</param>
/// <param name="Partition">The key's partition, from 0 to Q - 1.</param>
/// <param name="Primaries">The key's replicas, starting with the primary.</param>
/// <param name="Fallbacks">The members that handle the key's requests in place of unreachable replicas, in order of preference.</param>
public sealed record KeyPlacementResponse(
    string KeyHash, int Partition, IReadOnlyList<string> Primaries, IReadOnlyList<string> Fallbacks);
