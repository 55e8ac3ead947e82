using System.ComponentModel;
using System.Text.Json.Serialization;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Contracts.Telemetry;

/// <summary>Something that happened at a node.</summary>
[JsonPolymorphic(TypeDiscriminatorPropertyName = "kind")]
[JsonDerivedType(typeof(RequestEvent), "request")]
[JsonDerivedType(typeof(MemberEvent), "member")]
[JsonDerivedType(typeof(HealthEvent), "health")]
[JsonDerivedType(typeof(HintsEvent), "hints")]
[JsonDerivedType(typeof(TransferEvent), "transfer")]
public abstract record TelemetryEvent
{
    /// <summary>Counts the events of the node's life, from 1.</summary>
    public long Sequence { get; init; }

    /// <summary>When it began, by the node's clock.</summary>
    public required DateTimeOffset At { get; init; }
}

/// <summary>An operation that the node coordinated, or passed on.</summary>
public sealed record RequestEvent : TelemetryEvent, IJsonOnDeserialized
{
    private RequestStatus _status;

    // Set only during deserialization: JSON may have "status" and "detailedStatus" in either order.
    private string? _receivedDetailedStatus;

    /// <summary>The W3C trace id that all nodes which had a part in the request share; null when there is none.</summary>
    public string? TraceId { get; init; }

    /// <summary><c>get</c>, <c>create</c>, <c>put</c> or <c>delete</c>.</summary>
    public required string Verb { get; init; }

    /// <summary>Whether a majority of the key's replicas had to decide it: a conditional write, an overwrite or a strong read.</summary>
    public bool IsDecided { get; init; }

    /// <summary>The key.</summary>
    public required string Key { get; init; }

    /// <summary>The result of the request.</summary>
    /// <remarks>In JSON, <c>status</c> is the nearest status that release 0.1.0 knows, and <c>detailedStatus</c> is this one.</remarks>
    [JsonConverter(typeof(ReleasedStatusConverter))]
    public required RequestStatus Status { get => _status; init => _status = value; }

    /// <summary>The name of <see cref="Status"/>, for serialization. Nodes before 0.3.0 omit it, and later ones may add names.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public string? DetailedStatus { get => _status.ToString(); init => _receivedDetailedStatus = value; }

    /// <summary>Whether the store failed its client.</summary>
    public required bool IsFailure { get; init; }

    /// <summary>How long it took until the client could be answered, in milliseconds.</summary>
    public required double DurationMs { get; init; }

    /// <summary>When as many replicas had answered as were needed, in milliseconds after it began; null when that was never so, or is another node's to tell.</summary>
    public double? QuorumMs { get; init; }

    /// <summary>Who coordinated it.</summary>
    public required string Coordinator { get; init; }

    /// <summary>Whether another node passed it on to this one.</summary>
    public required bool IsForwarded { get; init; }

    /// <summary>How many replicas had to answer.</summary>
    public required int Needed { get; init; }

    /// <summary>How many replicas the key has.</summary>
    public required int Replicas { get; init; }

    /// <summary>Who had answered when the client was answered.</summary>
    public required IReadOnlyList<string> Answered { get; init; }

    /// <summary>How many values the key has now.</summary>
    public required int Siblings { get; init; }

    /// <summary>What was asked of whom, in the order of asking.</summary>
    public required IReadOnlyList<RequestCall> Calls { get; init; }

    /// <summary>
    /// Whether its calls were noted. Where very many requests run at once they are noted of some only; <see cref="Calls"/> is then
    /// empty for the others, of which failures and slow ones are told all the same. Also of a request that was refused at the door.
    /// </summary>
    public bool HasCallsNoted { get; init; } = true;

    /// <inheritdoc/>
    void IJsonOnDeserialized.OnDeserialized()
    {
        var detailed = TolerantEnumConverter<RequestStatus>.Parse(_receivedDetailedStatus);
        _status = detailed == RequestStatus.Unknown ? _status : detailed;
        _receivedDetailedStatus = null;
    }
}

/// <summary>The record of a member has changed: it joins, leaves, or a step of that is done.</summary>
/// <param name="NodeId">The member.</param>
/// <param name="State">Its state now, as in <c>/admin/members</c>.</param>
/// <param name="Phase">How far its change of the ring is.</param>
/// <param name="IsRemoved">Whether others took it out.</param>
public sealed record MemberEvent(string NodeId, MemberState State, ChangePhase Phase, bool IsRemoved) : TelemetryEvent;

/// <summary>The node's verdict on a member has changed.</summary>
/// <param name="NodeId">The member.</param>
/// <param name="IsSuspect">Whether it does not answer.</param>
public sealed record HealthEvent(string NodeId, bool IsSuspect) : TelemetryEvent;

/// <summary>The number of records that the node keeps for a member has changed.</summary>
/// <param name="OwnerId">The member.</param>
/// <param name="Pending">How many there are now.</param>
public sealed record HintsEvent(string OwnerId, long Pending) : TelemetryEvent;

/// <summary>A member has come further in copying what it takes over, or is done.</summary>
/// <param name="NodeId">The member.</param>
/// <param name="PartitionsDone">Partitions copied.</param>
/// <param name="PartitionsTotal">Partitions to copy; 0 when it copies nothing any more.</param>
/// <param name="SizeBytesDone">Bytes copied.</param>
public sealed record TransferEvent(string NodeId, int PartitionsDone, int PartitionsTotal, long SizeBytesDone) : TelemetryEvent;
