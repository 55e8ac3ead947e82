using DaprDynamo.Node.Access;
using DaprDynamo.Node.PublicApi;
using DaprDynamo.Node.PublicApi.Problems;
using DaprDynamo.ServiceDefaults.Credentials;

namespace DaprDynamo.Node.Admin;

/// <summary>Rejects requests that lack the cluster token, unless the node requires none.</summary>
/// <param name="alsoAccepted">Further tokens that the filtered routes accept; null for none.</param>
internal sealed class ClusterTokenFilter(NodeTokens tokens, TokenSet<object>? alsoAccepted = null) : IEndpointFilter
{
    public async ValueTask<object?> InvokeAsync(EndpointFilterInvocationContext context, EndpointFilterDelegate next) =>
        Authenticate(context.HttpContext)
            ? await next(context)
            : new ProblemResult(tokens.HasClusterToken ? Problem.Unauthorized : Problem.ClosedBySecretFault);

    /// <returns>Whether the request presents an accepted token, or needs none.</returns>
    internal bool Authenticate(HttpContext context)
    {
        string? authorization = context.Request.Headers.Authorization;
        var token = tokens.Cluster.FindBearer(authorization) ?? alsoAccepted?.FindBearer(authorization);
        token?.RecordUse(context, RequestCaller.Describe);
        return token is not null || !tokens.RequiresClusterToken;
    }
}
