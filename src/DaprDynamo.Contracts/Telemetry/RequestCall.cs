using System.Text.Json.Serialization;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Contracts.Telemetry;

/// <summary>A call that a node made to one member while it handled a request.</summary>
/// <param name="NodeId">The ID of the member that was called.</param>
/// <param name="Kind">The purpose of the call.</param>
/// <param name="ServesId">
/// If the member was called in place of an unreachable replica, the ID of that replica; null if the member is itself a replica.
/// </param>
/// <param name="IsHedge">Whether the call was a hedge: an extra call that was made because another member was slow to respond.</param>
/// <param name="StartMs">When the call started, in milliseconds after the start of the request.</param>
/// <param name="DurationMs">The duration of the call, in milliseconds; null if it was still in flight when the event was recorded.</param>
/// <param name="Outcome">The outcome of the call; null if it was still in flight.</param>
/// <param name="Siblings">The number of values that the member returned; null unless the call is a read.</param>
/// <param name="Versions">
/// The writes to the key that the member has seen (its causal context), as readable text. Long text is truncated. Null unless the call is a
/// read.
/// </param>
public sealed record RequestCall(
    string NodeId, RequestCallKind Kind, string? ServesId,
        bool IsHedge, double StartMs, double? DurationMs, RequestCallOutcome? Outcome, int? Siblings, string? Versions = null)
{
    /// <summary>
    /// The Paxos phase of the call: <c>read</c>, <c>prepare</c>, <c>accept</c>, <c>commit</c> or <c>writeBack</c>. In a transaction, it is
    /// <c>begin</c>, <c>intent</c>, <c>decide</c>, <c>apply</c>, <c>abort</c> or <c>observe</c>. Null for other calls.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Phase { get; init; }
}

/// <summary>The purpose of a call to a member.</summary>
[JsonConverter(typeof(TolerantEnumConverter<RequestCallKind>))]
public enum RequestCallKind
{
    /// <summary>The node sent a value that this version of the package does not recognize.</summary>
    Unknown = -1,

    /// <summary>Reads the member's copy of the key.</summary>
    Read,

    /// <summary>Writes the member's copy of the key.</summary>
    Write,

    /// <summary>Stores a write on the member as a hint, for later delivery to an unreachable replica.</summary>
    Hint,

    /// <summary>Updates the member's stale copy (read repair).</summary>
    Repair,

    /// <summary>Forwards the request to the member, which then coordinates it.</summary>
    Coordinate,
}

/// <summary>The outcome of a call to a member.</summary>
[JsonConverter(typeof(TolerantEnumConverter<RequestCallOutcome>))]
public enum RequestCallOutcome
{
    /// <summary>The node sent a value that this version of the package does not recognize.</summary>
    Unknown = -1,

    /// <summary>The call succeeded.</summary>
    Ok = 0,

    /// <summary>The call never reached the member.</summary>
    Unreachable = 1,

    /// <summary>The call timed out, or its response was lost.</summary>
    NoAnswer = 2,

    /// <summary>The member was overloaded.</summary>
    Overloaded = 3,

    /// <summary>The member's disk is full.</summary>
    StoreFull = 4,

    /// <summary>The member rejected the calling node, for example because of a wrong token or a different cluster.</summary>
    Refused = 5,

    /// <summary>An error occurred on the member. See its log for the cause.</summary>
    Failed = 6,

    /// <summary>The member rejected the message because it arrived too late.</summary>
    Stale = 7,

    /// <summary>The ring has changed since the message was sent.</summary>
    StaleView = 8,

    /// <summary>The member rejected the call, because it is still copying its partitions from other members.</summary>
    NotCopied = 9,

    /// <summary>The call was cancelled because its response was no longer needed.</summary>
    GivenUp = 10,
}
