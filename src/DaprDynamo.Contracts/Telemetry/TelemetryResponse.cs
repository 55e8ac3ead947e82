using System.Text.Json.Serialization;

namespace DaprDynamo.Contracts.Telemetry;

/// <summary>
/// A node's events since the previous poll: the response of <c>GET /telemetry/events</c>. A node retains only its latest
/// events. If a client polls too rarely, <c>dropped</c> counts the events that it missed.
/// </summary>
public sealed record TelemetryResponse
{
    /// <summary>The node's ID.</summary>
    public required string NodeId { get; init; }

    /// <summary>An ID that changes each time the node starts. When it changes, the events' sequence numbers start again at 1.</summary>
    public required string Session { get; init; }

    /// <summary>
    /// The value of <c>after</c> for the next request: the sequence number of the last event that was returned or dropped.
    /// </summary>
    public required long Next { get; init; }

    /// <summary>The number of events since <c>after</c> that the node no longer retains.</summary>
    public required long Dropped { get; init; }

    /// <summary>The number of requests since the node started that were not traced because of sampling.</summary>
    public required long SampledOut { get; init; }

    /// <summary>
    /// The number of failed or rejected responses since the node started that were not traced, because they exceeded the rate limit. Null
    /// without <c>requests=true</c>.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? UntracedErrors { get; init; }

    /// <summary>Always true. Without it, a portal of release 0.8.0 lists the members' states beside their changes.</summary>
    public bool ReportsChanges { get; init; }

    /// <summary>The events, oldest first.</summary>
    public required IReadOnlyList<TelemetryEvent> Events { get; init; }
}
