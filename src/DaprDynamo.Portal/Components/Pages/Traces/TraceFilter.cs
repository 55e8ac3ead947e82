using System.Globalization;
using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.HttpApi.Requests;
using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.Components.Pages.Traces;

/// <summary>How a <see cref="TraceFilter"/> compares keys.</summary>
public enum KeyMatch
{
    /// <summary>The key or prefix contains the text, ignoring case.</summary>
    Contains,

    /// <summary>The key is the text.</summary>
    Exact,

    /// <summary>The key starts with the text.</summary>
    Prefix,
}

/// <summary>The error responses that clients got, as the Metrics page counts them.</summary>
public enum CountedErrors
{
    /// <summary>Those that failed or were rejected.</summary>
    All,

    /// <summary>Those with 5xx.</summary>
    Failed,

    /// <summary>Those with 401, 403 or 429.</summary>
    Rejected,
}

/// <summary>The filter of the traces page. A request must match all conditions that are set.</summary>
public sealed record TraceFilter
{
    // The smallest Unix timestamp that is read as milliseconds. Smaller ones are read as seconds, because as milliseconds they would be no
    // later than 1973.
    private const long MinTimestampTreatedAsMs = 100_000_000_000;

    /// <summary>The name of the operation; null for all.</summary>
    public string? Operation { get; init; }

    /// <summary>The caller's whole name; null for all.</summary>
    public string? Caller { get; init; }

    /// <summary>The verb of the request, or of one of its rows; null for all.</summary>
    public string? Verb { get; init; }

    /// <summary>Text that the key, or a listed key of a transaction, must match; null for any key.</summary>
    public string? Key { get; init; }

    /// <summary>How <see cref="Key"/> is compared.</summary>
    public KeyMatch Match { get; init; }

    /// <summary>The node that created the response, or <see cref="RequestTrace.PortalId"/>; null for any.</summary>
    public string? SourceId { get; init; }

    /// <summary>The errors to match, without coordinators' reports, unused responses and failures inside batches; null for any.</summary>
    public CountedErrors? Counted { get; init; }

    /// <summary>A node that handled the request, was called, did not respond, or was replaced by a fallback; null for any node.</summary>
    public string? NodeId { get; init; }

    /// <summary>The request's status; null for any.</summary>
    public RequestStatus? Status { get; init; }

    /// <summary>Whether to match only requests that failed or were rejected.</summary>
    public bool FailuresOnly { get; init; }

    /// <summary>Whether to match only requests after which the key had siblings.</summary>
    public bool ConflictsOnly { get; init; }

    /// <summary>Whether to match only requests with a hedged call.</summary>
    public bool HedgedOnly { get; init; }

    /// <summary>Whether to match only transactions with an aborted attempt.</summary>
    public bool AbortedOnly { get; init; }

    /// <summary>The minimum duration, in milliseconds; null for any duration.</summary>
    public double? MinDurationMs { get; init; }

    /// <summary>The earliest start time; null for no limit.</summary>
    public DateTimeOffset? From { get; init; }

    /// <summary>The latest start time; null for no limit.</summary>
    public DateTimeOffset? To { get; init; }

    /// <summary>Whether no condition is set.</summary>
    public bool IsEmpty => this == new TraceFilter();

    /// <summary>Creates a filter from query parameters. Empty and invalid values are ignored.</summary>
    /// <param name="query">Returns a query parameter's value by name.</param>
    public static TraceFilter Of(Func<string, string?> query)
    {
        return new()
        {
            Operation = NullIfBlank(query("operation")),
            Caller = NullIfBlank(query("caller")),
            Verb = NullIfBlank(query("verb")),
            Key = query("key") is { Length: > 0 } key ? key : null,
            NodeId = NullIfBlank(query("node")),
            Match = ParseEnum<KeyMatch>(query("match")) ?? KeyMatch.Contains,
            SourceId = NullIfBlank(query("source")),
            Counted = ParseEnum<CountedErrors>(query("counted")),
            Status = ParseEnum<RequestStatus>(query("status")),
            FailuresOnly = IsSet(query("failures")),
            ConflictsOnly = IsSet(query("conflicts")),
            HedgedOnly = IsSet(query("hedged")),
            AbortedOnly = IsSet(query("aborted")),
            MinDurationMs = ParseDurationMs(query("minMs")),
            From = ParseTime(query("from")),
            To = ParseTime(query("to")),
        };
    }

    /// <summary>Parses a minimum duration in milliseconds; null unless the text is a positive number.</summary>
    internal static double? ParseDurationMs(string? text) =>
        double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var ms) && ms > 0 && double.IsFinite(ms) ? ms : null;

    /// <summary>Converts the filter to query parameters. Conditions that are not set have null values.</summary>
    public IReadOnlyDictionary<string, string?> ToQuery() => new Dictionary<string, string?>(StringComparer.Ordinal)
    {
        ["operation"] = Operation,
        ["caller"] = Caller,
        ["verb"] = Verb,
        ["key"] = Key,
        ["match"] = Match == KeyMatch.Contains ? null : Match.ToString().ToLowerInvariant(),
        ["node"] = NodeId,
        ["source"] = SourceId,
        ["counted"] = Counted?.ToString().ToLowerInvariant(),
        ["status"] = Status?.ToString(),
        ["failures"] = FailuresOnly ? "1" : null,
        ["conflicts"] = ConflictsOnly ? "1" : null,
        ["hedged"] = HedgedOnly ? "1" : null,
        ["aborted"] = AbortedOnly ? "1" : null,
        ["minMs"] = MinDurationMs?.ToString(CultureInfo.InvariantCulture),
        ["from"] = From?.ToUnixTimeMilliseconds().ToString(CultureInfo.InvariantCulture),
        ["to"] = To?.ToUnixTimeMilliseconds().ToString(CultureInfo.InvariantCulture),
    };

    /// <summary>
    /// Whether a request meets the conditions. A coordinator's report alone is not a request, so it matches only if it is a failure.
    /// </summary>
    public bool Accepts(RequestTrace trace)
    {
        return (!(FailuresOnly || trace.IsPartial) || trace.IsError)
            && (Counted is null || IsCounted(trace.ClientStatus ?? 0))
            && (SourceId is null || (trace.SourceId == SourceId && !trace.IsPartial))
            && (Operation is null || trace.Operation == Operation)
            && (Caller is null || trace.Caller == Caller)
            && (MinDurationMs is null || trace.LatencyMs >= MinDurationMs)
            && !(trace.At < From)
            && !(trace.At > To)
            && (AcceptsOperation(trace.Request) || trace.Request.Rows?.Any(AcceptsOperation) == true)
            && (!HedgedOnly || trace.AllCalls.Any(static call => call.IsHedge))
            && (!AbortedOnly || trace.HasAborted)
            && (NodeId is null || InvolvesNode(trace));
    }

    private static bool IsSet(string? text) => text is "1" or "true";

    private static T? ParseEnum<T>(string? text)
        where T : struct, Enum => Enum.TryParse<T>(text, ignoreCase: true, out var value) && Enum.IsDefined(value) ? value : null;

    private static string? NullIfBlank(string? text) => string.IsNullOrWhiteSpace(text) ? null : text.Trim();

    /// <summary>Parses a Unix timestamp in seconds or milliseconds, or an ISO 8601 time; returns null if the text is invalid.</summary>
    private static DateTimeOffset? ParseTime(string? text)
    {
        if (long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var unix))
        {
            unix = unix < MinTimestampTreatedAsMs ? unix * 1000 : unix;
            return unix <= DateTimeOffset.MaxValue.ToUnixTimeMilliseconds() ? DateTimeOffset.FromUnixTimeMilliseconds(unix) : null;
        }

        return DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var at) ? at : null;
    }

    private bool AcceptsOperation(RequestEvent operation) =>
        (Verb is null || operation.Verb == Verb)
        && (Status is null || operation.Status == Status)
        && (!ConflictsOnly || operation.Siblings > 1)
        && (Key is null || AcceptsOwnKey(operation) || operation.Transaction?.Keys.Any(listed => AcceptsKey(listed.Key)) == true);

    // A list has its prefix in place of a key. The hot keys and prefixes count no lists.
    private bool AcceptsOwnKey(RequestEvent operation) =>
        AcceptsKey(operation.Key) && (Match == KeyMatch.Contains || RequestVerbs.All.Contains(operation.Verb));

    private bool AcceptsKey(string key) => Match switch
    {
        KeyMatch.Exact => key == Key,
        KeyMatch.Prefix => key.StartsWith(Key!, StringComparison.Ordinal),
        _ => key.Contains(Key!, StringComparison.OrdinalIgnoreCase),
    };

    private bool IsCounted(int status) => Counted switch
    {
        CountedErrors.Failed => ResponseStatuses.IsFailed(status),
        CountedErrors.Rejected => ResponseStatuses.IsRejected(status),
        _ => ResponseStatuses.IsError(status),
    };

    private bool InvolvesNode(RequestTrace trace) =>
        trace.NodeReports.Any(part => part.NodeId == NodeId)
        || trace.Request.Coordinator == NodeId
        || trace.KeyOperations.Any(operation => operation.Coordinator == NodeId)
        || trace.UnresponsiveIds.Contains(NodeId)
        || trace.AllCalls.Any(call => call.NodeId == NodeId || call.ServesId == NodeId);
}
