using System.Text.Json.Serialization;

namespace DaprDynamo.Contracts.Admin;

/// <summary>The cluster's members, as seen by one node: the response of <c>GET /admin/members</c>.</summary>
public sealed record MembersResponse
{
    /// <summary>The members, ordered by ID, including those that have left.</summary>
    public required IReadOnlyList<MemberResponse> Members { get; init; }

    /// <summary>
    /// The cluster's unique ID, which differs even between clusters with the same name; null while the responding node belongs to no
    /// cluster.
    /// </summary>
    public string? Formation { get; init; }

    /// <summary>
    /// A hash of the membership information. Two nodes have the same digest if, and only if, they have the same information.
    /// </summary>
    public required string ViewDigest { get; init; }

    /// <summary>
    /// The ring's version: a counter that starts when the cluster is formed. Each membership change takes three steps, and each step
    /// increments the counter.
    /// </summary>
    public required ulong Epoch { get; init; }

    /// <summary>Why the responding node does not serve clients; null if it serves them.</summary>
    public string? Trouble { get; init; }

    /// <summary>Why the responding node is not ready; null if it is ready.</summary>
    public string? NotReadyReason { get; init; }

    /// <summary>
    /// Why the responding node's ring change is waiting; null if no change is waiting. A ring change is, for example, a join, a leave or a
    /// rebalance. A change can wait either before it starts or partway through.
    /// </summary>
    public string? ChangeWaitsFor { get; init; }

    /// <summary>The state of the cluster's upgrade; null if the node belongs to no cluster.</summary>
    public UpgradeResponse? Upgrade { get; init; }

    /// <summary>Whether the cluster survives a zone; null if the node belongs to no cluster.</summary>
    public ZonesResponse? Zones { get; init; }

    /// <summary>Whether the node accepts the token of a named client (<c>Dynamo:Clients</c>). JSON omits it if false.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HasClients { get; init; }

    /// <summary>How the responding node is set up; null in the history of portals before release 0.8.0.</summary>
    public NodeSetupResponse? Setup { get; init; }
}

/// <summary>A member of the cluster.</summary>
public sealed record MemberResponse
{
    /// <summary>The member's ID.</summary>
    public required string NodeId { get; init; }

    /// <summary>The URL at which other nodes reach the member.</summary>
    public required string Address { get; init; }

    /// <summary>The member's failure domain, such as a rack or an availability zone.</summary>
    public required string Zone { get; init; }

    /// <summary>The zone in the member's settings, if the ring does not use it yet; otherwise null. A rebalance applies it.</summary>
    public string? ConfiguredZone { get; init; }

    /// <summary>The member's stage in its life cycle.</summary>
    public required MemberState State { get; init; }

    /// <summary>The phase of the member's ring change.</summary>
    public required ChangePhase Phase { get; init; }

    /// <summary>Whether the member was removed by another node, as opposed to leaving on its own.</summary>
    public required bool IsRemoved { get; init; }

    /// <summary>The ID of the dead member that this member replaced; null if it replaced none.</summary>
    public string? Replaces { get; init; }

    /// <summary>
    /// How many times the member has been removed. Earlier releases also incremented this number each time the member rejoined.
    /// </summary>
    public required ulong Incarnation { get; init; }

    /// <summary>The version of the member's membership record. It increases with each change.</summary>
    public required ulong Version { get; init; }

    /// <summary>The member's health, as seen by the responding node. Health does not affect which partitions the member owns.</summary>
    public required MemberHealth Health { get; init; }

    /// <summary>
    /// Whether the member has joined, has copied its data from those other members that are running, and can serve requests. Null if the
    /// member does not respond.
    /// </summary>
    public bool? IsReady { get; init; }

    /// <summary>The state of the member's disk. Null in the same cases as <c>isReady</c>.</summary>
    public MemberDisk? Disk { get; init; }

    /// <summary>
    /// How full the volume of the member's data directory is, from 0 to 100. Null if the member does not respond or stores its data in
    /// memory.
    /// </summary>
    public int? DiskUsedPercent { get; init; }

    /// <summary>
    /// Why the member's join, or another ring change that it leads, is waiting. Null if no change is waiting, or if the member does not
    /// respond.
    /// </summary>
    public string? ChangeWaitsFor { get; init; }

    /// <summary>
    /// Whether the member was asked to leave since it started, and that was not cancelled. While its state is <c>Ready</c>, the leave
    /// is waiting. Only the member itself reports false; other nodes report null instead, because their information may be outdated.
    /// </summary>
    public bool? IsLeaveRequested { get; init; }

    /// <summary>A message for the operator if the member was removed but is running; otherwise null.</summary>
    public string? Warning { get; init; }

    /// <summary>Whether this member is the responding node.</summary>
    public required bool IsSelf { get; init; }

    /// <summary>The member's progress in copying partitions from other members; null if it is not copying.</summary>
    public TransferResponse? Transfer { get; init; }

    /// <summary>
    /// The partitions in which the member may lack data; null if there are none. Most of the existing replicas were down when the member
    /// became a replica of these partitions, so the member could not copy any data that exists only on the replicas that were down.
    /// </summary>
    public IncompleteCopiesResponse? IncompleteCopies { get; init; }
}

/// <summary>Partitions in which a member may lack older writes.</summary>
/// <param name="Partitions">The number of such partitions.</param>
/// <param name="WaitsFor">
/// The members that may have the missing writes. The partitions count as incomplete until these members return or are removed.
/// </param>
public sealed record IncompleteCopiesResponse(int Partitions, IReadOnlyList<string> WaitsFor);

/// <summary>A member's progress in copying the partitions that it is acquiring.</summary>
/// <param name="PartitionsDone">The number of partitions copied so far.</param>
/// <param name="PartitionsTotal">The total number of partitions to copy, including those already copied.</param>
/// <param name="SizeBytesDone">The number of bytes copied so far.</param>
/// <param name="SizeBytesTotal">The estimated total size, in bytes; null until the first partition has been copied.</param>
/// <param name="BytesPerSecond">The transfer rate, in bytes per second.</param>
/// <param name="SecondsLeft">The estimated remaining time, in seconds; null if there is no estimate yet.</param>
public sealed record TransferResponse(
    int PartitionsDone, int PartitionsTotal, long SizeBytesDone, long? SizeBytesTotal, double BytesPerSecond, double? SecondsLeft);
