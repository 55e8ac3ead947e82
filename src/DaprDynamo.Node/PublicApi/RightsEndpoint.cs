using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Node.PublicApi;

/// <summary>
/// Handles <c>GET /rights</c>. It responds even if the node is overloaded or not ready, because a portal that does not know its rights
/// hides all keys.
/// </summary>
internal static class RightsEndpoint
{
    internal static void Map(IEndpointRouteBuilder routes, PublicAccess access) =>
        routes.MapGet(KeyApi.RightsPath, (HttpContext context) => Handle(context, access)).WithTags("Nodes").WithName("getRights")
            .RejectUnknownOptions().Produces<RightsResponse>().WithSummary("List the key prefixes that the token may read and write");

    private static IResult Handle(HttpContext context, PublicAccess access) =>
        access.FindRights(context) is { } rights ? Results.Ok(rights.Describe()) : new ProblemResult(access.Unauthorized);
}
