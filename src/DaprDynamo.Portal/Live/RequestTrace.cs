using System.Collections.Immutable;
using DaprDynamo.Contracts.Telemetry;

namespace DaprDynamo.Portal.Live;

/// <summary>The trace of one client request, assembled from the reports of the nodes that handled it.</summary>
public sealed record RequestTrace
{
    /// <summary>The <see cref="NodeId"/> of a request that the portal answered itself. It is not a valid node ID.</summary>
    public const string PortalId = "(portal)";

    /// <summary>
    /// An increasing ID that the portal assigns. The trace of a forwarded request gets a new ID when the second node's report arrives.
    /// </summary>
    public required long Id { get; init; }

    /// <summary>
    /// The <see cref="Id"/> that the trace had when it was created. It stays the same when a second node's report of the request arrives.
    /// </summary>
    public long FirstAssignedId
    {
        get => field == 0 ? Id : field;
        init;
    }

    /// <summary>
    /// The reports: first from the node that received the request, then from the coordinator if the request was forwarded. Never empty.
    /// </summary>
    public required ImmutableArray<TracePart> NodeReports { get; init; }

    /// <summary>The report of the node that received the request, or the coordinator's if only that one has arrived.</summary>
    public RequestEvent Request => NodeReports[0].Request;

    /// <summary>The node that reported <see cref="Request"/>.</summary>
    public string NodeId => NodeReports[0].NodeId;

    /// <summary>When the request started.</summary>
    public DateTimeOffset At => Request.At;

    /// <summary>The W3C trace ID, which also appears in the logs; null if the request had none.</summary>
    public string? TraceId => Request.TraceId;

    /// <summary>The name of the operation, such as <c>list</c>; the verb if the node does not report operations.</summary>
    public string Operation => Request.Operation ?? Request.Verb;

    /// <summary>Who sent the request; null if the node does not report callers.</summary>
    public string? Caller => Request.Caller;

    /// <summary>Whether the request, or an operation of its batch, failed with a server error.</summary>
    public bool IsFailure => Request.IsFailure || Request.Rows?.Any(static row => row.IsFailure) == true;

    /// <summary>Whether the request was rejected with 401, 403 or 429.</summary>
    public bool IsRejected => Request.HttpStatus is 401 or 403 or 429;

    /// <summary>Whether the request failed or was rejected.</summary>
    public bool IsError => IsFailure || IsRejected;

    /// <summary>The time that the client waited, in milliseconds; null for a watch or a long poll, which waits on purpose.</summary>
    public double? LatencyMs => Request.IsLongLived ? null : Request.DurationMs;

    /// <summary>Whether only the coordinator's report has arrived. The receiving node's report usually replaces this trace soon.</summary>
    public bool IsPartial => Request.IsForwarded;

    /// <summary>
    /// The operations on single keys, each with one of the four verbs: the request itself, the rows of a batch, or none for a request
    /// that executed no such operation.
    /// </summary>
    public IReadOnlyList<RequestEvent> KeyOperations =>
        Request.Rows ?? (Request is { HttpStatus: not null, Status: RequestStatus.Unknown } ? [] : [Request]);

    /// <summary>
    /// Whether <paramref name="part"/> is the missing second report of this forwarded request. Such a request has two reports: one from the
    /// node that forwarded it, and one from the coordinator.
    /// </summary>
    internal bool IsMissingOtherNodeReport(TracePart part) =>
        NodeReports is [var existing] && existing.NodeId != part.NodeId && existing.Request.IsForwarded != part.Request.IsForwarded
        && existing.Request.TraceId is not null && existing.Request.TraceId == part.Request.TraceId
        && existing.Request.Key == part.Request.Key && existing.Request.Verb == part.Request.Verb
        && (existing.Request.IsForwarded ? WasForwardedTo(part, existing.NodeId) : WasForwardedTo(existing, part.NodeId));

    /// <summary>Returns a copy that includes the second report of a forwarded request. The forwarding node's report comes first.</summary>
    internal RequestTrace WithOtherNodeReport(TracePart part) =>
        this with { NodeReports = part.Request.IsForwarded ? [NodeReports[0], part] : [part, NodeReports[0]] };

    private static bool WasForwardedTo(TracePart from, string toId) =>
        from.Request.Calls.Any(call => call.Kind == RequestCallKind.Coordinate && call.NodeId == toId);
}

/// <summary>One node's report of a request.</summary>
/// <param name="NodeId">The reporting node.</param>
/// <param name="Request">The report.</param>
public sealed record TracePart(string NodeId, RequestEvent Request);
