using System.Security.Cryptography;
using System.Text.Json;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Node.Access;
using DaprDynamo.Node.Hosting;
using DaprDynamo.Node.PublicApi.Problems;
using DaprDynamo.ServiceDefaults.Credentials;

namespace DaprDynamo.Node.PublicApi;

/// <summary>
/// Handles <c>GET /nodes</c>, which returns the members and the replicas of each partition. Clients poll it, so the serialized response is
/// cached until the cluster view changes, and a matching <c>If-None-Match</c> gets 304.
/// </summary>
internal sealed class NodesEndpoint(RunningNode running)
{
    private CachedResponse? _cachedResponse;

    internal void Map(IEndpointRouteBuilder routes, IEndpointFilter access) =>
        routes.MapGet(KeyApi.NodesPath, Handle).AddEndpointFilter(access).RejectUnknownOptions().WithTags("Nodes").WithName("getNodes")
            .Produces<NodesResponse>().Produces(StatusCodes.Status304NotModified).Produces(StatusCodes.Status503ServiceUnavailable)
            .WithSummary("List the nodes and the replicas of each partition");

    private IResult Handle(HttpContext context)
    {
        if (context.Features.Get<AcceptedToken<KeyRights>>() is { } token)
        {
            context.Response.Headers[KeyApi.ClientHeader] = token.Grant.Client?.Name ?? KeyApi.ApiTokenClient;
        }

        var reason = running.Node.NotServingReason;
        if (reason is not null || running.Node.ClusterId is not { } formation)
        {
            return new ProblemResult(Problem.NotServing(reason ?? "The node has not joined a cluster yet."));
        }

        var view = running.Membership.Current;
        var cached = _cachedResponse;
        if (cached is null || cached.Source != (view, formation))
        {
            cached = CachedResponse.Create(view, formation);
            _cachedResponse = cached;
        }

        context.Response.Headers.ETag = cached.Tag;
        return context.Request.Headers.IfNoneMatch.ToString() == cached.Tag
            ? Results.StatusCode(StatusCodes.Status304NotModified)
            : Results.Bytes(cached.Body, "application/json");
    }

    private sealed record CachedResponse((ClusterView View, string Formation) Source, byte[] Body, string Tag)
    {
        internal static CachedResponse Create(ClusterView view, string formation)
        {
            var indexes = view.MemberIds.Index().ToDictionary(member => member.Item, member => member.Index, StringComparer.Ordinal);
            var body = JsonSerializer.SerializeToUtf8Bytes(
                new NodesResponse
                {
                    Formation = formation,
                    Nodes = [.. view.MemberIds.Select(nodeId => new NodeResponse(nodeId, view.Members[nodeId].Address.ToString()))],
                    Replicas =
                    [
                        .. Enumerable.Range(0, view.Settings.Space.Count)
                            .Select(partition => view.ReadPlacement.PreferenceListOf(partition).ReplicaIds
                                .Select(nodeId => indexes[nodeId]).ToList()),
                    ],
                },
                ApiJson.Context.NodesResponse);
            return new CachedResponse((view, formation), body, $"\"{Convert.ToHexStringLower(MD5.HashData(body))}\"");
        }
    }
}
