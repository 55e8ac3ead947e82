using DaprDynamo.Client;
using DaprDynamo.HttpApi.Guard;
using DaprDynamo.LocalCluster.Nodes;
using DaprDynamo.Tool.Control;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace DaprDynamo.LocalCluster.Control;

/// <summary>
/// The local cluster's control API, served on the portal's port: <c>GET /local/nodes</c>, <c>POST /local/nodes?zone=</c> and <c>DELETE
/// /local/nodes/{id}?force=</c>. It listens on loopback only.
/// </summary>
internal static class ControlEndpoints
{
    internal static void Map(IEndpointRouteBuilder routes, LocalNodeManager nodes)
    {
        var control =
            routes.MapGroup(LocalControl.Path).AddEndpointFilter(RejectCrossOriginAsync)
                .AddEndpointFilter(HandleExceptionsAsync).AllowAnonymous().ExcludeFromDescription();
        control.MapGet("", async (CancellationToken cancellationToken) =>
            Results.Ok((await nodes.ReadNodeReportsAsync(cancellationToken)).Select(report => report.ToResponse())));

        // Pass CancellationToken.None when adding or removing a node, so that a caller's disconnect cannot interrupt the operation midway.
        control.MapPost("", async (string? zone) =>
        {
            var added = await nodes.AddAsync(zone, CancellationToken.None);
            return Results.Json(new NodeReport(added, null).ToResponse(), statusCode: StatusCodes.Status202Accepted);
        }).DisableAntiforgery().AcceptOnly("zone");
        control.MapDelete("/{id}", async (string id, bool? force) =>
        {
            await nodes.LeaveAsync(id, force ?? false, CancellationToken.None);
            return Results.StatusCode(StatusCodes.Status202Accepted);
        }).DisableAntiforgery().AcceptOnly("force");
    }

    /// <summary>Rejects every other query parameter, because a change must not run without an option that its caller has sent.</summary>
    private static void AcceptOnly(this RouteHandlerBuilder route, string name) => route.AddEndpointFilter(async (invocation, next) =>
        invocation.HttpContext.Request.Query.Keys.Except([name], StringComparer.OrdinalIgnoreCase).FirstOrDefault() is { } unknown
            ? Results.Problem($"'{unknown}' is not valid here. The only option is '{name}'.", statusCode: StatusCodes.Status400BadRequest)
            : await next(invocation));

    /// <summary>
    /// Rejects cross-origin browser requests (CSRF). The check applies even if the portal requires a token, because the control API does
    /// not.
    /// </summary>
    private static async ValueTask<object?> RejectCrossOriginAsync(EndpointFilterInvocationContext invocation, EndpointFilterDelegate next)
    {
        var context = invocation.HttpContext;
        return context.RequestServices.GetRequiredService<CrossOriginGuard>().CheckHostAndOrigin(context.Request) is { } rejection
            ? Results.Problem(rejection, statusCode: StatusCodes.Status403Forbidden)
            : await next(invocation);
    }

    private static async ValueTask<object?> HandleExceptionsAsync(EndpointFilterInvocationContext invocation, EndpointFilterDelegate next)
    {
        try
        {
            return await next(invocation);
        }
        catch (DaprDynamoException rejection)
        {
            var status = rejection is UnknownNodeException ? StatusCodes.Status404NotFound : StatusCodes.Status409Conflict;
            return Results.Problem(rejection.Message, statusCode: status);
        }
#pragma warning disable CA1031 // The caller gets a 500 and the console gets the details. The nodes keep running.
        catch (Exception failure) when (!invocation.HttpContext.RequestAborted.IsCancellationRequested)
        {
            await Console.Error.WriteLineAsync(failure.ToString());
            return Results.Problem("The change failed. See the cluster's console.", statusCode: StatusCodes.Status500InternalServerError);
        }
#pragma warning restore CA1031
    }
}
