using System.Text.Json.Serialization;
using DaprDynamo.Contracts.Admin;

namespace DaprDynamo.Contracts.Telemetry;

/// <summary>An event that a node recorded.</summary>
[JsonPolymorphic(TypeDiscriminatorPropertyName = "kind")]
[JsonDerivedType(typeof(RequestEvent), "request")]
[JsonDerivedType(typeof(MemberEvent), "member")]
[JsonDerivedType(typeof(MembershipChangeEvent), "change")]
[JsonDerivedType(typeof(HealthEvent), "health")]
[JsonDerivedType(typeof(HintsEvent), "hints")]
[JsonDerivedType(typeof(TransferEvent), "transfer")]
public abstract record TelemetryEvent
{
    /// <summary>The event's sequence number. Numbers start at 1 each time the node starts.</summary>
    public long Sequence { get; init; }

    /// <summary>When the event started, according to the node's clock.</summary>
    public required DateTimeOffset At { get; init; }
}

/// <summary>A request that the node coordinated or forwarded.</summary>
public sealed record RequestEvent : TelemetryEvent
{
    /// <summary>The W3C trace ID, shared by all nodes that handled the request; null if there is none.</summary>
    public string? TraceId { get; init; }

    /// <summary>
    /// <c>get</c>, <c>create</c>, <c>put</c>, <c>patch</c> or <c>delete</c>.
    /// With <c>requests=true</c>, a request that does not address a single key
    /// has the name of its operation here.
    /// </summary>
    public required string Verb { get; init; }

    /// <summary>Whether the operation is linearizable: a conditional write, an overwrite or a strong read.</summary>
    public bool IsDecided { get; init; }

    /// <summary>
    /// Whether the operation is a transaction. <c>key</c> is then its anchor, and <c>verb</c> is <c>put</c> for writes, else <c>get</c>.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsTransaction { get; init; }

    /// <summary>
    /// The keys of a transaction; null for any other request, and without <c>requests=true</c>. Unlike
    /// <c>isTransaction</c>, it is also set if the transaction ran as a single write, or was not executed.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public TransactionDetails? Transaction { get; init; }

    /// <summary>The key, or the prefix of a request for a range of keys; empty if the request has neither.</summary>
    public required string Key { get; init; }

    /// <summary>The result of the request.</summary>
    public required RequestStatus Status { get; init; }

    /// <summary>Whether the request failed with a server error. Results such as "not found" are not failures.</summary>
    public required bool IsFailure { get; init; }

    /// <summary>The time until the response was ready, in milliseconds.</summary>
    public required double DurationMs { get; init; }

    /// <summary>
    /// When the quorum was reached, in milliseconds after the start of the request; null if it was not reached, or if another node
    /// coordinated the request.
    /// </summary>
    public double? QuorumMs { get; init; }

    /// <summary>The ID of the node that coordinated the request.</summary>
    public required string Coordinator { get; init; }

    /// <summary>Whether another node forwarded the request to this node.</summary>
    public required bool IsForwarded { get; init; }

    /// <summary>The number of replicas that had to respond.</summary>
    public required int Needed { get; init; }

    /// <summary>How many replicas the key has.</summary>
    public required int Replicas { get; init; }

    /// <summary>The IDs of the members that had responded by the time the response was sent to the client.</summary>
    public required IReadOnlyList<string> Answered { get; init; }

    /// <summary>The IDs of the replicas that were down or silent when the request failed; null if there were none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Unresponsive { get; init; }

    /// <summary>Whether a write that missed its quorum may still take effect, as the client was told; null for any other request.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public bool? MayTakeEffect { get; init; }

    /// <summary>The number of values that the key had after the request.</summary>
    public required int Siblings { get; init; }

    /// <summary>The calls to members, in the order in which they started.</summary>
    public required IReadOnlyList<RequestCall> Calls { get; init; }

    /// <summary>
    /// Whether <c>calls</c> was recorded. If false, the list is empty. The calls are not recorded if the node rejected the request
    /// before processing it, or did not sample the request. Under heavy load, a node traces only a sample of the requests. Failed or slow
    /// requests are reported even if they were not sampled, but without their calls.
    /// </summary>
    public bool HasCallsNoted { get; init; } = true;

    /// <summary>Whether the node logged an event with <c>traceId</c>; null if unknown.</summary>
    public bool? IsLogged { get; init; }

    /// <summary>
    /// The name of the operation, such as <c>conditionalWrite</c>, <c>list</c> or <c>batch</c>. Future releases may add names. Null
    /// without <c>requests=true</c>, and in the report of a forwarded operation.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Operation { get; init; }

    /// <summary>
    /// The HTTP status that the client received; null if the event does not describe a whole HTTP request. If the request is not the
    /// execution of one key operation, this is its only result, and <c>status</c> is <c>Unknown</c>.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? HttpStatus { get; init; }

    /// <summary>
    /// The duration of the whole HTTP request in milliseconds, including the transfer of its bodies; null unless it is much longer than
    /// <c>durationMs</c>.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public double? HttpDurationMs { get; init; }

    /// <summary>The explanation in the error response that the client received, possibly truncated; null if there is none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Error { get; init; }

    /// <summary>The client's Dapr app ID, or else its user agent and address; null if unknown. The client controls this text.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Caller { get; init; }

    /// <summary>Whether the client asked to wait for changes, as in a watch or a long poll. The duration is then not a latency.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsLongLived { get; init; }

    /// <summary>
    /// The recorded key operations of a request that consists of several, such as a batch, in the order in which they started; otherwise
    /// null. The list is bounded, and prefers failed operations.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<RequestEvent>? Rows { get; init; }

    /// <summary>The number of the request's key operations that <c>rows</c> omits.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int OmittedRows { get; init; }

    /// <summary>The number of a batch's operations that were invalid. They were not executed, so they have no rows.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int InvalidOperations { get; init; }

    /// <summary>
    /// How long a linearizable operation waited behind earlier operations on its key, in milliseconds; null if it did not wait.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public double? QueuedMs { get; init; }

    /// <summary>The number of other linearizable operations on the key that shared this operation's Paxos rounds.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int BatchedWith { get; init; }
}

/// <summary>The node saw a member's state for the first time, or saw it change. Events of the kind <c>change</c> say why.</summary>
/// <param name="NodeId">The member's ID.</param>
/// <param name="State">The member's new state, as in <c>/admin/members</c>.</param>
/// <param name="Phase">The phase of the member's ring change.</param>
/// <param name="IsRemoved">Whether the member was removed by another node, as opposed to leaving on its own.</param>
public sealed record MemberEvent(string NodeId, MemberState State, ChangePhase Phase, bool IsRemoved) : TelemetryEvent;

/// <summary>A member stopped responding to the node, or started responding again.</summary>
/// <param name="NodeId">The member's ID.</param>
/// <param name="IsSuspect">True if the member stopped responding.</param>
public sealed record HealthEvent(string NodeId, bool IsSuspect) : TelemetryEvent;

/// <summary>The number of hints that the node holds for a member changed.</summary>
/// <param name="OwnerId">The ID of the member for which the hints are held.</param>
/// <param name="Pending">The new number of hints.</param>
public sealed record HintsEvent(string OwnerId, long Pending) : TelemetryEvent;

/// <summary>A member made progress in copying partitions, or finished copying.</summary>
/// <param name="NodeId">The member's ID.</param>
/// <param name="PartitionsDone">The number of partitions copied so far.</param>
/// <param name="PartitionsTotal">The total number of partitions to copy; 0 if the member is no longer copying.</param>
/// <param name="SizeBytesDone">The number of bytes copied so far.</param>
public sealed record TransferEvent(string NodeId, int PartitionsDone, int PartitionsTotal, long SizeBytesDone) : TelemetryEvent;
