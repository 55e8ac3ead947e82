using DaprDynamo.Client.Admin;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Contracts.Telemetry;

namespace DaprDynamo.Portal.Live;

/// <summary>
/// Removes the keys outside a scope from the nodes' reports. Counts and timings remain. Free text is hidden if it could name such a key.
/// </summary>
internal static class KeyHiding
{
    /// <summary>What a trace has in place of a key or prefix.</summary>
    internal const string HiddenKey = "(hidden key)";

    /// <summary>What replaces a text that may name a key.</summary>
    internal const string HiddenText = "(hidden, because it may name keys that the portal's token may not read)";

    private const string ClientSettings = "Dynamo:Clients:";

    // An event of a later release could name any key.
    internal static TelemetryResponse Restrict(this KeyScope scope, TelemetryResponse response) => response with
    {
        Events =
        [
            .. response.Events.Where(static each => each is not UnknownEvent)
                .Select(each => each is RequestEvent request ? scope.Restrict(request) : each),
        ],
    };

    /// <summary>Applies a scope to a snapshot's stored data, which may have been read while the scope was wider.</summary>
    /// <param name="previous">The previous result. Its unchanged parts are reused, because pages compare them by reference.</param>
    internal static PortalSnapshot Restrict(this KeyScope scope, PortalSnapshot next, PortalSnapshot previous) => next with
    {
        Cluster = scope.Equals(next.Cluster.Scope) ? next.Cluster : next.Cluster with { Scope = scope },
        Hot = scope.Restrict(next.Hot),
        Traces = scope.IsAll ? next.Traces : Restrict(scope, next.Traces, scope.Equals(previous.Cluster.Scope) ? previous.Traces : []),
    };

    internal static RequestTrace Restrict(this KeyScope scope, RequestTrace trace) => scope.IsAll
        ? trace
        : trace with { NodeReports = [.. trace.NodeReports.Select(report => report with { Request = scope.Restrict(report.Request) })] };

    internal static RequestEvent Restrict(this KeyScope scope, RequestEvent request) => scope.IsAll ? request : request with
    {
        Key = request.Key.Length == 0 || scope.Allows(request.Key) ? request.Key : HiddenKey,
        Rows = request.Rows?.Select(row => scope.Restrict(row)).ToList(),
        Transaction = request.Transaction is { } transaction ? Restrict(scope, transaction) : null,
        Error = request.Error is null || HasOnlyAllowedKeys(scope, request) ? request.Error : HiddenText,
    };

    internal static StatsResponse Restrict(this KeyScope scope, StatsResponse stats) => stats.Hot is not { } hot ? stats : stats with
    {
        Hot = hot with
        {
            Keys = Restrict(scope, hot.Keys),
            Prefixes = Restrict(scope, hot.Prefixes),
            Contended = hot.Contended is null ? null : Restrict(scope, hot.Contended),
        },
    };

    /// <returns>The same instance if nothing is hidden, because pages compare the parts of a snapshot by reference.</returns>
    internal static HotItems Restrict(this KeyScope scope, HotItems hot)
    {
        return hot.Keys.Concat(hot.Prefixes).Concat(hot.Contended).All(IsAllowed) ? hot : hot with
        {
            Keys = [.. hot.Keys.Where(IsAllowed)],
            Prefixes = [.. hot.Prefixes.Where(IsAllowed)],
            Contended = [.. hot.Contended.Where(IsAllowed)],
        };

        bool IsAllowed(HotItem item) => scope.Allows(item.Name);
    }

    internal static LostRecordsResponse Restrict(this KeyScope scope, LostRecordsResponse lost) =>
        lost with { Keys = [.. lost.Keys.Where(scope.Allows)] };

    // The clients' settings have other teams' prefixes, and a prefix can be a whole key.
    internal static DiagnosticsResponse Restrict(this KeyScope scope, DiagnosticsResponse report) => scope.IsAll ? report : report with
    {
        Warnings = [.. report.Warnings.Select(static warning => warning with { Message = HiddenText })],
        Settings = report.Settings.Where(static each => !each.Key.StartsWith(ClientSettings, StringComparison.OrdinalIgnoreCase))
            .ToDictionary(StringComparer.Ordinal),
    };

    // A trace gets a new ID whenever it changes, and IDs ascend, so the last one identifies the log's content.
    private static IReadOnlyList<RequestTrace> Restrict(
        KeyScope scope, IReadOnlyList<RequestTrace> traces, IReadOnlyList<RequestTrace> restricted)
    {
        if (traces.Count == restricted.Count && (traces.Count == 0 || traces[^1].Id == restricted[^1].Id))
        {
            return restricted;
        }

        var restrictedById = restricted.ToDictionary(static trace => trace.Id);
        return [.. traces.Select(trace => restrictedById.GetValueOrDefault(trace.Id) ?? scope.Restrict(trace))];
    }

    private static HotListResponse Restrict(KeyScope scope, HotListResponse list) =>
        list with { Items = [.. list.Items.Where(item => scope.Allows(item.Name))] };

    private static TransactionDetails Restrict(KeyScope scope, TransactionDetails transaction)
    {
        List<TransactionKey> allowed = [.. transaction.Keys.Where(listed => scope.Allows(listed.Key))];
        return new(allowed, transaction.OmittedKeys + transaction.Keys.Count - allowed.Count)
        {
            RejectedKey = transaction.RejectedKey is { } rejected && !scope.Allows(rejected) ? HiddenKey : transaction.RejectedKey,
        };
    }

    // An error can quote the request. A request that names no key, such as an invalid batch, may be any team's.
    private static bool HasOnlyAllowedKeys(KeyScope scope, RequestEvent request)
    {
        var keys = (request.Rows ?? []).Select(static row => row.Key)
            .Concat((request.Transaction?.Keys ?? []).Select(static listed => listed.Key))
            .Append(request.Key).Where(static key => key.Length > 0).ToList();
        var unlisted = request.OmittedRows + request.InvalidOperations + (request.Transaction?.OmittedKeys ?? 0);
        return keys.Count > 0 && unlisted == 0 && keys.TrueForAll(scope.Allows);
    }
}
