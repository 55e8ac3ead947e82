using System.Text.Json.Serialization;

namespace DaprDynamo.Contracts.Admin;

/// <summary>A preview of a ring change: the response of <c>GET /admin/plan</c>. The request changes nothing.</summary>
public sealed record PlanResponse
{
    /// <summary>A description of the change.</summary>
    public required string Change { get; init; }

    /// <summary>The digest (hash) of the current ring.</summary>
    public required string DigestBefore { get; init; }

    /// <summary>
    /// The digest of the ring after the change. A single change, such as one join or one leave, starts only when the members agree on this
    /// digest.
    /// </summary>
    public required string DigestAfter { get; init; }

    /// <summary>
    /// The total number of partition replicas that the change would copy. A partition that is copied to two members counts twice.
    /// </summary>
    public required int MovedReplicas { get; init; }

    /// <summary>
    /// The minimum number of partition replicas that any plan would have to copy. A rebalance can consist of several ring changes. For a
    /// rebalance, the minimum is calculated as if the current ring changed to the final ring in one step.
    /// </summary>
    public required double UnavoidableReplicas { get; init; }

    /// <summary>The number of bytes to copy, estimated from the responding node's data.</summary>
    public required long MovedSizeBytes { get; init; }

    /// <summary>How evenly the partitions are distributed now.</summary>
    public required RingBalanceResponse BalanceBefore { get; init; }

    /// <summary>How evenly the partitions would be distributed after the change.</summary>
    public required RingBalanceResponse BalanceAfter { get; init; }

    /// <summary>The members, ordered by ID.</summary>
    public required IReadOnlyList<PlannedMemberResponse> Members { get; init; }

    /// <summary>For each partition, the IDs of the members that would store it, starting with the primary.</summary>
    public required IReadOnlyList<IReadOnlyList<string>> PreferenceListsAfter { get; init; }

    /// <summary>The number of members that would change their zone. That can happen without copying any replica.</summary>
    public int ZoneChanges { get; init; }

    /// <summary>Whether the cluster would survive a zone after the change.</summary>
    public ZonesResponse? ZonesAfter { get; init; }

    /// <summary>
    /// A message that names the members on which the copied data will not fit; null if none is known. A leave or a rebalance is then
    /// rejected unless it is forced.
    /// </summary>
    public string? SpaceWarning { get; init; }

    /// <summary>
    /// The number of partitions that keep a replica, but may lose acknowledged writes if the member and all others that do not respond
    /// never return. Null unless a member is removed or replaced.
    /// </summary>
    public int? PartitionsAtRisk { get; init; }

    /// <summary>The number of partitions that would then have no replica. Null in the same cases as <c>partitionsAtRisk</c>.</summary>
    public int? PartitionsLost { get; init; }
}

/// <summary>A member's share of the partitions before and after a change.</summary>
/// <param name="NodeId">The member's ID.</param>
/// <param name="PrimariesBefore">The number of partitions for which the member is the primary now.</param>
/// <param name="PrimariesAfter">The number of partitions for which it would be the primary.</param>
/// <param name="ReplicasBefore">The number of partitions that it stores now.</param>
/// <param name="ReplicasAfter">The number of partitions that it would store.</param>
/// <param name="Gains">The number of partitions that it would have to copy.</param>
public sealed record PlannedMemberResponse(
    string NodeId, int PrimariesBefore, int PrimariesAfter, int ReplicasBefore, int ReplicasAfter, int Gains);

/// <summary>The response to a request that started a ring change.</summary>
/// <param name="Message">A description of what the cluster is doing now.</param>
public sealed record ChangeResponse(string Message)
{
    /// <summary>
    /// The number of partitions that keep a replica, but may lose acknowledged writes if the member and all others that do not respond
    /// never return. Null unless a member is removed.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? PartitionsAtRisk { get; init; }

    /// <summary>The number of partitions that would then have no replica. Null in the same cases as <c>partitionsAtRisk</c>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? PartitionsLost { get; init; }
}
