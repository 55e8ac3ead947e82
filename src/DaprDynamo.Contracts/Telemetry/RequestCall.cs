using System.Text.Json.Serialization;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Contracts.Telemetry;

/// <summary>What was asked of one member in the course of a request.</summary>
/// <param name="NodeId">The member.</param>
/// <param name="Kind">What was asked.</param>
/// <param name="ServesId">The replica for which the member stands in; null when it is one itself.</param>
/// <param name="IsHedge">Whether it was asked because another was slow.</param>
/// <param name="StartMs">How long after the request began, in milliseconds.</param>
/// <param name="DurationMs">How long the answer took; null when none had come when the event was written.</param>
/// <param name="Outcome">What came of it; null while it is waited for.</param>
/// <param name="Siblings">How many values the member held; null but for reads.</param>
/// <param name="Versions">Which writes the member knew of, as text for people, cut where it is long; null but for reads.</param>
public sealed record RequestCall(
    string NodeId, RequestCallKind Kind, string? ServesId, bool IsHedge, double StartMs, double? DurationMs, RequestCallOutcome? Outcome, int? Siblings, string? Versions = null);

/// <summary>What a request asks of a member.</summary>
[JsonConverter(typeof(TolerantEnumConverter<RequestCallKind>))]
public enum RequestCallKind
{
    /// <summary>Something that only newer releases know.</summary>
    Unknown = -1,

    /// <summary>To read its copy.</summary>
    Read,

    /// <summary>To write its copy.</summary>
    Write,

    /// <summary>To keep the value for a replica that cannot be reached.</summary>
    Hint,

    /// <summary>To bring its copy up to date.</summary>
    Repair,

    /// <summary>To coordinate the request.</summary>
    Coordinate,
}

/// <summary>What came of a call.</summary>
[JsonConverter(typeof(TolerantEnumConverter<RequestCallOutcome>))]
public enum RequestCallOutcome
{
    /// <summary>Something that only newer releases know.</summary>
    Unknown = -1,

    /// <summary>The member did what it was asked.</summary>
    Ok = 0,

    /// <summary>The request never reached it.</summary>
    Unreachable = 1,

    /// <summary>No answer came in time, or it was lost.</summary>
    NoAnswer = 2,

    /// <summary>It had too much to do.</summary>
    Overloaded = 3,

    /// <summary>Its disk is full.</summary>
    StoreFull = 4,

    /// <summary>It does not accept the sender.</summary>
    Refused = 5,

    /// <summary>It failed; its log says why.</summary>
    Failed = 6,

    /// <summary>The message arrived too late.</summary>
    Stale = 7,

    /// <summary>The ring has changed since the message was sent.</summary>
    StaleView = 8,

    /// <summary>It is still copying its data.</summary>
    NotCopied = 9,

    /// <summary>The answer was not needed any more.</summary>
    GivenUp = 10,
}
