using System.Globalization;
using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.Components.Pages.Traces;

/// <summary>Which requests are shown: those that meet every condition set.</summary>
public sealed record TraceFilter
{
    // What is smaller can only be seconds: as milliseconds it would be in 1973.
    private const long MinUnixMs = 100_000_000_000;

    /// <summary>The verb; null for all.</summary>
    public string? Verb { get; init; }

    /// <summary>What the key contains, whatever the case; null for any key.</summary>
    public string? Key { get; init; }

    /// <summary>The node that had a part in the request, or was asked, or for which another stood in; null for any.</summary>
    public string? NodeId { get; init; }

    /// <summary>What came of it; null for anything.</summary>
    public RequestStatus? Status { get; init; }

    /// <summary>Whether only those are shown that the store failed.</summary>
    public bool FailuresOnly { get; init; }

    /// <summary>Whether only those are shown after which the key had several values.</summary>
    public bool ConflictsOnly { get; init; }

    /// <summary>Whether only those are shown for which one more replica was asked, as another was slow.</summary>
    public bool HedgedOnly { get; init; }

    /// <summary>How long it took at least, in milliseconds; null for any duration.</summary>
    public double? MinDurationMs { get; init; }

    /// <summary>When it began at the earliest; null for any time.</summary>
    public DateTimeOffset? From { get; init; }

    /// <summary>When it began at the latest; null for any time.</summary>
    public DateTimeOffset? To { get; init; }

    /// <summary>Whether every request is shown.</summary>
    public bool IsEmpty => this == new TraceFilter();

    /// <summary>Makes a filter of what a query string says; what is empty or means nothing sets no condition.</summary>
    /// <param name="query">Finds the value of a parameter.</param>
    public static TraceFilter Of(Func<string, string?> query)
    {
        ArgumentNullException.ThrowIfNull(query);
        return new()
        {
            Verb = NullIfBlank(query("verb")),
            Key = query("key") is { Length: > 0 } key ? key : null,
            NodeId = NullIfBlank(query("node")),
            Status = Enum.TryParse<RequestStatus>(query("status"), ignoreCase: true, out var status) && Enum.IsDefined(status) ? status : null,
            FailuresOnly = IsSet(query("failures")),
            ConflictsOnly = IsSet(query("conflicts")),
            HedgedOnly = IsSet(query("hedged")),
            MinDurationMs = ParseDurationMs(query("minMs")),
            From = TimeOf(query("from")),
            To = TimeOf(query("to")),
        };
    }

    /// <summary>Parses a minimum duration in milliseconds; null unless the text is a positive number.</summary>
    internal static double? ParseDurationMs(string? text) =>
        double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var ms) && ms > 0 && double.IsFinite(ms) ? ms : null;

    /// <summary>The parameters of the query string that say the same; null for those that are not needed.</summary>
    public IReadOnlyDictionary<string, string?> ToQuery() => new Dictionary<string, string?>(StringComparer.Ordinal)
    {
        ["verb"] = Verb,
        ["key"] = Key,
        ["node"] = NodeId,
        ["status"] = Status?.ToString(),
        ["failures"] = FailuresOnly ? "1" : null,
        ["conflicts"] = ConflictsOnly ? "1" : null,
        ["hedged"] = HedgedOnly ? "1" : null,
        ["minMs"] = MinDurationMs?.ToString(CultureInfo.InvariantCulture),
        ["from"] = From?.ToUnixTimeMilliseconds().ToString(CultureInfo.InvariantCulture),
        ["to"] = To?.ToUnixTimeMilliseconds().ToString(CultureInfo.InvariantCulture),
    };

    /// <summary>Whether a request meets the conditions.</summary>
    public bool Accepts(RequestTrace trace)
    {
        ArgumentNullException.ThrowIfNull(trace);
        var request = trace.Request;
        return (Verb is null || request.Verb == Verb)
            && (Status is null || request.Status == Status)
            && (!FailuresOnly || request.IsFailure)
            && (!ConflictsOnly || request.Siblings > 1)
            && !(request.DurationMs < MinDurationMs)
            && !(request.At < From)
            && !(request.At > To)
            && (Key is null || request.Key.Contains(Key, StringComparison.OrdinalIgnoreCase))
            && (!HedgedOnly || trace.Parts.Any(static part => part.Request.Calls.Any(static call => call.IsHedge)))
            && (NodeId is null || trace.Parts.Any(HasPart));
    }

    private static bool IsSet(string? text) => text is "1" or "true";

    private static string? NullIfBlank(string? text) => string.IsNullOrWhiteSpace(text) ? null : text.Trim();

    /// <summary>Reads a moment as milliseconds or seconds since 1970, or as ISO 8601 has it.</summary>
    private static DateTimeOffset? TimeOf(string? text)
    {
        if (long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var unix))
        {
            unix = unix < MinUnixMs ? unix * 1000 : unix;
            return unix <= DateTimeOffset.MaxValue.ToUnixTimeMilliseconds() ? DateTimeOffset.FromUnixTimeMilliseconds(unix) : null;
        }

        return DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var at) ? at : null;
    }

    private bool HasPart(TracePart part) =>
        part.NodeId == NodeId || part.Request.Coordinator == NodeId || part.Request.Calls.Any(call => call.NodeId == NodeId || call.ServesId == NodeId);
}
