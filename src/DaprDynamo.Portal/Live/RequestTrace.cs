using System.Collections.Immutable;
using System.Text.Json.Serialization;
using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.HttpApi.Guard;
using DaprDynamo.HttpApi.Requests;

namespace DaprDynamo.Portal.Live;

/// <summary>The trace of one client request, assembled from the reports of the nodes that handled it.</summary>
public sealed record RequestTrace
{
    /// <summary>The <see cref="NodeId"/> of an error that only the portal has traced. It is not a valid node ID.</summary>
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
    /// The reports: first from the node that received the request, then from the coordinator of each forwarded operation. Never empty.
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
    public string Operation => IsTransaction ? KeyOperationNames.Transaction : Request.Operation ?? Request.Verb;

    /// <summary>Whether the request is a transaction. Old entries of the history lack its keys, and have some as batches.</summary>
    public bool IsTransaction => Request.IsTransaction || Request.Transaction is not null;

    /// <summary>Whether the request is a transaction that a condition has rejected.</summary>
    public bool HasFailedCondition => Request is { Transaction.RejectedKey: not null }
        or { IsTransaction: true, Status: RequestStatus.ConditionFailed };

    /// <summary>Whether the request is a transaction that was rejected, has failed, or had to abort an attempt and start again.</summary>
    public bool HasAborted =>
        HasFailedCondition || (IsTransaction && (IsFailure || Request.Calls.Any(static call => call.Phase == "abort")));

    /// <summary>The key or prefix that stands for the request, which is the rejected key if there is one; empty for none.</summary>
    public string MainKey => Request switch
    {
        { Transaction.RejectedKey: { } rejected } => rejected,
        { Key.Length: 0, Transaction.Keys: [var first, ..] } => first.Key,
        _ => Request.Key,
    };

    /// <summary>Who sent the request; null if the node does not report callers.</summary>
    public string? Caller => Request.Caller;

    /// <summary>Whether the request, or an operation of its batch, failed with a server error.</summary>
    public bool IsFailure =>
        Request.IsFailure || Request.HttpStatus >= StatusCodes.Status500InternalServerError
        || Request.Rows?.Any(static row => row.IsFailure) == true;

    /// <summary>Whether the request was rejected with 401, 403 or 429.</summary>
    public bool IsRejected => Request.HttpStatus is { } status && ResponseStatuses.IsRejected(status);

    /// <summary>Whether the request failed or was rejected.</summary>
    public bool IsError => IsFailure || IsRejected;

    /// <summary>The node that created the response, or <see cref="PortalId"/>. The portal also traces errors that it only relays.</summary>
    public string SourceId => NodeId == PortalId ? Request.Coordinator : NodeId;

    /// <summary>The HTTP status that reached a client; null if this is a coordinator's report, or the portal did not use it.</summary>
    public int? ClientStatus => IsPartial || NodeReports[0].IsUnused ? null : Request.HttpStatus;

    /// <summary>The nodes that were down or silent when the request, or an operation of its batch, failed.</summary>
    public IReadOnlyList<string> UnresponsiveIds =>
        [.. (Request.Rows ?? []).Prepend(Request).SelectMany(static each => each.Unresponsive ?? []).Distinct(StringComparer.Ordinal)];

    /// <summary>The time that the client waited, in milliseconds; null for a watch or a long poll, which waits on purpose.</summary>
    public double? LatencyMs => Request.IsLongLived ? null : Request.HttpDurationMs ?? Request.DurationMs;

    /// <summary>Whether only the coordinator's report has arrived. The receiving node's report usually replaces this trace soon.</summary>
    public bool IsPartial => Request.IsForwarded;

    /// <summary>
    /// The operations on single keys, each with one of the four verbs: the request itself, the rows of a batch, or none for a request
    /// that executed no such operation.
    /// </summary>
    public IReadOnlyList<RequestEvent> KeyOperations =>
        Request.Rows ?? (Request is { HttpStatus: not null, Status: RequestStatus.Unknown } ? [] : [Request]);

    /// <summary>The trace's share of a bounded list.</summary>
    internal int Weight => HttpRequestEvents.WeightOf(Request);

    /// <summary>The calls in all reports and rows.</summary>
    internal IEnumerable<RequestCall> AllCalls =>
        NodeReports.Select(static report => report.Request).Concat(Request.Rows ?? []).SelectMany(static request => request.Calls);

    /// <summary>Identifies the request independently of <see cref="Id"/>, which changes when the trace is read back from disk.</summary>
    internal (string NodeId, long Sequence, DateTimeOffset At) Identity => (NodeId, Request.Sequence, At);

    /// <summary>Returns a trace for each of <see cref="KeyOperations"/>, with its coordinator's report if that has arrived.</summary>
    internal IReadOnlyList<RequestTrace> SplitByKeyOperation()
    {
        if (Request.Rows is not { } rows)
        {
            return KeyOperations.Count == 0 ? [] : [this];
        }

        var unassigned = NodeReports.Skip(1).ToList();
        List<RequestTrace> traces = [];
        foreach (var row in rows)
        {
            ImmutableArray<TracePart> reports = [new(NodeId, row)];
            if (unassigned.Find(report => IsCoordinatedIn(row, report)) is { } coordination)
            {
                unassigned.Remove(coordination);
                reports = reports.Add(coordination);
            }

            traces.Add(this with { NodeReports = reports });
        }

        return traces;
    }

    /// <summary>Returns whether this trace lacks the given report of a coordinator, which must have the same trace ID.</summary>
    internal bool IsMissingReport(TracePart coordination)
    {
        if (IsPartial || coordination.NodeId == NodeId)
        {
            return false;
        }

        if (Request.Rows is not { } rows)
        {
            return NodeReports.Length == 1 && IsSameOperation(Request, coordination.Request)
                && WasForwardedTo(NodeReports[0], coordination.NodeId);
        }

        var received = NodeReports.Count(
            report => report.NodeId == coordination.NodeId && IsSameOperation(report.Request, coordination.Request));
        return rows.Count(row => IsCoordinatedIn(row, coordination)) > received;
    }

    private static bool IsSameOperation(RequestEvent one, RequestEvent other) => one.Key == other.Key && one.Verb == other.Verb;

    // Compare the coordinator instead of the calls, because most rows of a batch have no recorded calls.
    private static bool IsCoordinatedIn(RequestEvent row, TracePart report) =>
        row.Coordinator == report.NodeId && IsSameOperation(row, report.Request);

    private static bool WasForwardedTo(TracePart from, string toId) =>
        from.Request.Calls.Any(call => call.Kind == RequestCallKind.Coordinate && call.NodeId == toId);
}

/// <summary>One node's report of a request.</summary>
/// <param name="NodeId">The reporting node.</param>
/// <param name="Request">The report.</param>
public sealed record TracePart(string NodeId, RequestEvent Request)
{
    /// <summary>Whether the node returned an error to this portal, whose client got another response instead.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsUnused { get; init; }
}
