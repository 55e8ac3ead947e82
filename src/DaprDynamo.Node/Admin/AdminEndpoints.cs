using System.Diagnostics.CodeAnalysis;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Core.Ring;
using DaprDynamo.Dapr;
using DaprDynamo.Node.Access;
using DaprDynamo.Node.Configuration;
using DaprDynamo.Node.Hosting;
using DaprDynamo.Node.PublicApi;
using DaprDynamo.Node.PublicApi.Problems;

namespace DaprDynamo.Node.Admin;

/// <summary>The read-only <c>/admin</c> endpoints, through which operators and the portal inspect a node and its cluster.</summary>
internal sealed class AdminEndpoints(
    RunningNode running, StatsReport stats, DiagnosticsReport diagnostics, ReplicaReport replica, KeysReport keys, Rebalancing rebalancing,
    ProblemReport problems, OkToStopReport okToStop, NodeTokens tokens, NodeOptions options, IConfiguration configuration)
{
    internal void Map(IEndpointRouteBuilder admin)
    {
        admin.MapGet("/ring", GetRing).WithName("getRing").Produces<RingResponse>().Produces(400).WithSummary(
            "Get the ring's members, tokens and preference lists. If 'key' is specified, the response also lists that key's replicas");
        admin.MapGet("/members", GetMembers).WithName("getMembers").WithSummary(
            "List the members and their health, as this node sees them");
        admin.MapGet("/ok-to-stop", GetOkToStopAsync).WithName("getOkToStop").Produces<OkToStopResponse>().Produces(400).WithSummary(
            "Check whether it is currently safe to stop this node, and whether it is safe to erase its disk. "
            + "'check=stop' skips the second check, which compares data");
        admin.MapGet("/replica", GetReplicaAsync).WithName("getReplica").Produces<ReplicaResponse>().Produces(400).WithSummary(
            "Get this node's local copy of a key");
        admin.MapGet("/keys", GetKeysAsync).WithName("getKeys").Produces<KeysResponse>().Produces(400).Produces(503).WithSummary(
            "List the cluster's keys one page at a time, optionally filtered by prefix, and in descending order with 'reverse=true'");
        admin.MapGet("/stats", stats.ReadAsync).WithName("getStats")
            .WithSummary("Get the problems that this node sees, and the statistics that it has collected since it started");
        admin.MapGet("/problems", problems.ReadAllAsync).WithName("getProblems")
            .WithSummary("Get the problems that each member sees. This node collects them from those that respond to it");
        admin.MapGet("/diagnostics", diagnostics.Read).WithName("getDiagnostics").WithSummary(
            "Get this node's recent resource usage, pauses, disk and network latencies, warnings and settings");
        admin.MapGet("/tokens", tokens.ReadUsage).WithName("getTokens").WithSummary(
            "List the tokens that this node accepts, by setting and fingerprint, and when each was last used");
    }

    private IResult GetRing(string? key = null)
    {
        var view = running.Membership.Current;
        if (key is null)
        {
            return Results.Ok(RingReport.Of(view, null));
        }

        return TryParse(key, out var parsed) ? Results.Ok(RingReport.Of(view, parsed)) : BadKeyResult;
    }

    private async Task<IResult> GetReplicaAsync(CancellationToken cancellationToken, string? key = null) =>
        TryParse(key, out var parsed) ? Results.Ok(await replica.ReadAsync(parsed, cancellationToken)) : BadKeyResult;

    private async Task<IResult> GetKeysAsync(
        CancellationToken cancellationToken, string? prefix = null, string? after = null, int limit = KeysReport.DefaultLimit,
        bool reverse = false)
    {
        if (limit is < 1 or > Cluster.KeyService.MaxKeysPerPage)
        {
            return new ProblemResult(Problem.BadRequest("'limit' must be from 1 to 500."));
        }

        if (!TryParseOptionalKey(prefix, out var prefixKey) || !TryParseOptionalKey(after, out var afterKey))
        {
            return new ProblemResult(Problem.BadKey("'prefix' and 'after' must be at most 1,024 bytes of UTF-8."));
        }

        return await keys.ReadAsync(new(prefixKey, afterKey) { IsReversed = reverse }, limit, cancellationToken);
    }

    internal static bool TryParseOptionalKey(string? text, out Key? key)
    {
        key = null;
        return string.IsNullOrEmpty(text) || TryParse(text, out key);
    }

    private static ProblemResult BadKeyResult => new(Problem.BadKey("'key' must be 1 to 1,024 bytes of UTF-8."));

    private static bool TryParse(string? text, [NotNullWhen(true)] out Key? key) =>
        Key.TryFromUtf8(System.Text.Encoding.UTF8.GetBytes(text ?? ""), out key);

    private async Task<IResult> GetOkToStopAsync(CancellationToken cancellationToken, string? check = null) => check switch
    {
        null => Results.Ok(await okToStop.ReadAsync(cancellationToken)),
        "stop" => Results.Ok(await okToStop.ReadStopOnlyAsync(cancellationToken)),
        _ => new ProblemResult(Problem.BadRequest("'check' must be 'stop'. Omit it to also check whether the disk can be erased.")),
    };

    private MembersResponse GetMembers() => MembersReport.Of(running, rebalancing) with
    {
        HasClients = tokens.HasClients,
        Setup = new()
        {
            UsesDapr = options.Transport == TransportKind.Dapr,
            UsesConsul = options.Discovery == DiscoveryKind.Consul,
            UsesDaprMtls = !string.IsNullOrEmpty(configuration[SidecarVariables.TrustAnchors]),
            AllowsAnonymous = options.AllowAnonymous,
        },
    };
}
