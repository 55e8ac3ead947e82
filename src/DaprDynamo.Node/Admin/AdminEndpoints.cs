using System.Diagnostics.CodeAnalysis;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Core.Ring;
using DaprDynamo.Node.Hosting;
using DaprDynamo.Node.PublicApi;

namespace DaprDynamo.Node.Admin;

/// <summary>What an operator, or the portal, asks a node of itself and its cluster: <c>/admin/...</c>.</summary>
internal sealed class AdminEndpoints(RunningNode running, StatsReport stats, ReplicaReport replica, KeysReport keys, Rebalancing rebalancing)
{
    internal void Map(IEndpointRouteBuilder admin)
    {
        admin.MapGet("/ring", GetRing).WithName("getRing").Produces<RingResponse>().Produces(400).WithSummary("The ring: members, tokens and preference lists. With 'key', also the key's replicas");
        admin.MapGet("/members", GetMembers).WithName("getMembers").WithSummary("The members and their health, as this node sees them");
        admin.MapGet("/ok-to-stop", GetOkToStopAsync).WithName("getOkToStop")
            .WithSummary("Whether this node can be stopped, and whether its disk can be lost, right now");
        admin.MapGet("/replica", GetReplicaAsync).WithName("getReplica").Produces<ReplicaResponse>().Produces(400).WithSummary("This node's own replica of a key");
        admin.MapGet("/keys", GetKeysAsync).WithName("getKeys").Produces<KeysResponse>().Produces(400).WithSummary("Keys of the whole cluster, by prefix and in pages");
        admin.MapGet("/stats", stats.ReadAsync).WithName("getStats").WithSummary("Counters of this node since it started");
    }

    private IResult GetRing(string? key = null)
    {
        var view = running.Membership.Current;
        if (key is null)
        {
            return Results.Ok(RingReport.Of(view, null));
        }

        return TryParse(key, out var parsed) ? Results.Ok(RingReport.Of(view, parsed)) : BadKey;
    }

    private async Task<IResult> GetReplicaAsync(CancellationToken cancellationToken, string? key = null) =>
        TryParse(key, out var parsed) ? Results.Ok(await replica.ReadAsync(parsed, cancellationToken)) : BadKey;

    private async Task<IResult> GetKeysAsync(CancellationToken cancellationToken, string? prefix = null, string? after = null, int limit = KeysReport.LimitDefault)
    {
        Key? first = null;
        Key? known = null;
        return limit is < 1 or > Cluster.StorageNode.MaxKeysPerPage ? new ProblemResult(Problem.BadRequest("'limit' must be 1 to 500."))
            : (string.IsNullOrEmpty(prefix) || TryParse(prefix, out first)) && (string.IsNullOrEmpty(after) || TryParse(after, out known))
                ? Results.Ok(await keys.ReadAsync(first, known, limit, cancellationToken))
                : new ProblemResult(Problem.BadKey("'prefix' and 'after' must be at most 1,024 bytes of UTF-8."));
    }

    private static ProblemResult BadKey => new(Problem.BadKey("'key' must be 1 to 1,024 bytes of UTF-8."));

    private static bool TryParse(string? text, [NotNullWhen(true)] out Key? key) =>
        Key.TryFromUtf8(System.Text.Encoding.UTF8.GetBytes(text ?? ""), out key);

    private Task<OkToStopResponse> GetOkToStopAsync(CancellationToken cancellationToken) =>
        OkToStopReport.ReadAsync(running, cancellationToken);

    private MembersResponse GetMembers() => MembersReport.Of(running, rebalancing);
}
