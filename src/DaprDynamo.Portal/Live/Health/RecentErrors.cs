using DaprDynamo.Contracts.Admin;
using DaprDynamo.Contracts.Text;
using DaprDynamo.HttpApi.Requests;
using static DaprDynamo.Contracts.Admin.ClusterProblemKinds;
using static DaprDynamo.Contracts.Admin.ProblemSeverity;
using static DaprDynamo.HttpApi.Health.ProblemLimits;
using static DaprDynamo.HttpApi.Health.ProblemFactory;

namespace DaprDynamo.Portal.Live.Health;

/// <summary>The failed and rejected requests of the last minute.</summary>
/// <param name="Failures">The number of requests, and of operations in batches, that failed (5xx).</param>
/// <param name="Rejections">The rejected requests, by status.</param>
public sealed record RecentErrors(long Failures, IReadOnlyList<Rejections> Rejections)
{
    private const int MaxNamedCallers = 3;

    /// <summary>An instance without errors.</summary>
    public static RecentErrors None { get; } = new(0, []);

    /// <summary>The failures that the portal returned itself, and that no node has counted.</summary>
    public long PortalFailures { get; init; }

    /// <summary>The requests that the portal rejected itself.</summary>
    public long PortalRejections { get; init; }

    /// <summary>Takes the counts from the activity, which is exact, and the callers from the traces, which are a sample.</summary>
    internal static RecentErrors Of(ActivityStep lastMinute, IReadOnlyList<RequestTrace> traces)
    {
        var counters = ActivityCounters.Sum([.. lastMinute.Nodes.Select(source => source.Counters)]);
        var rejected = counters.ErrorsByStatus.Where(errors => ResponseStatuses.IsRejected(errors.Key));
        var own = lastMinute.Nodes.FirstOrDefault(source => source.IsPortal)?.Counters ?? ActivityCounters.None;
        return new(counters.AllFailures, [.. rejected.Select(errors => new Rejections(errors.Key, errors.Value, ListCallers(errors)))])
        {
            PortalFailures = own.Failures,
            PortalRejections = own.Rejected,
        };

        // The traces are selected by their number and not by their time, which comes from a node's clock.
        List<string> ListCallers(KeyValuePair<int, long> errors) =>
        [
            .. traces.Where(trace => trace.Request.HttpStatus == errors.Key).TakeLast(int.CreateSaturating(errors.Value))
                .Select(trace => trace.Caller).OfType<string>().CountBy(caller => caller, StringComparer.Ordinal)
                .OrderByDescending(caller => caller.Value).Select(caller => caller.Key),
        ];
    }

    /// <summary>
    /// Says whose requests are rejected repeatedly, and why. The text has no count and sorts the names, so that an incident does not record
    /// a new phase at each update.
    /// </summary>
    /// <returns>Sentences; null if there are no repeated rejections.</returns>
    internal string? DescribeRejections()
    {
        var repeated = Rejections.Where(rejections => rejections.Count >= MinRepeatedErrors).ToList();
        return repeated.Count == 0 ? null : string.Join(' ', repeated.Select(Describe));
    }

    internal IEnumerable<ClusterProblem> ListProblemsOfPortal()
    {
        if (PortalFailures >= MinRepeatedErrors)
        {
            yield return Create(
                RequestsFailing, Warning, nodeId: null, "Requests fail at the portal",
                detail: $"{CountText.Of(PortalFailures, "request")} failed in the last minute.",
                impact: "Applications that use the portal's key API get errors.",
                [new("Their traces show whether the portal was overloaded, or reached no node.")]);
        }

        if (PortalRejections >= MinRepeatedErrors)
        {
            yield return Create(
                RequestsRejected, Warning, nodeId: null, "The portal rejects requests",
                detail: $"It rejected {CountText.Of(PortalRejections, "request")} in the last minute.",
                impact: "An application cannot use the portal's key API.",
                [new("Give the caller a valid token (401) or the missing right (403), or slow it down (429).")]);
        }
    }

    private static string Describe(Rejections rejections)
    {
        var names = string.Join(", ", rejections.Callers.Take(MaxNamedCallers).Order(StringComparer.Ordinal));
        var from = names.Length == 0 ? "" : $" from {names}{(rejections.Callers.Count > MaxNamedCallers ? " and others" : "")}";
        var cause = rejections.Status switch
        {
            StatusCodes.Status401Unauthorized => "a wrong or missing token",
            StatusCodes.Status403Forbidden => "not permitted",
            _ => "too many requests",
        };
        return $"Requests{from} are rejected with {rejections.Status} ({cause}).";
    }
}

/// <summary>The requests that were rejected with one status.</summary>
/// <param name="Status">401, 403 or 429.</param>
/// <param name="Count">The number of requests.</param>
/// <param name="Callers">Who sent them, the most frequent caller first. Clients choose these names.</param>
public sealed record Rejections(int Status, long Count, IReadOnlyList<string> Callers);
