using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.HttpApi.Guard;
using DaprDynamo.Node.Access;
using DaprDynamo.Node.PublicApi.Problems;

namespace DaprDynamo.Node.PublicApi.Admission;

/// <summary>
/// Protects routes that need no token against cross-origin requests (CSRF and DNS rebinding). Routes with a token are safe already, because
/// another site does not know the token, and browsers do not send it automatically.
/// </summary>
internal sealed class CrossOriginGuardMiddleware(RequestDelegate next, NodeTokens tokens, CrossOriginGuard pages)
{
    public Task InvokeAsync(HttpContext context)
    {
        if (IsRouteProtectedByToken(context.Request))
        {
            return next(context);
        }

        if (pages.CheckHostAndOrigin(context.Request) is { } rejection)
        {
            return new Problem(StatusCodes.Status403Forbidden, ProblemTypes.Forbidden, rejection).WriteAsync(context);
        }

        pages.RemoveTtlFromCrossOriginRead(context.Request);
        return next(context);
    }

    private bool IsRouteProtectedByToken(HttpRequest request) =>
        request.Path.StartsWithSegments(KeyApi.Path) || request.Path.StartsWithSegments(KeyApi.BackupsPath)
            ? tokens.RequiresApiToken
            : tokens.RequiresClusterToken;
}
