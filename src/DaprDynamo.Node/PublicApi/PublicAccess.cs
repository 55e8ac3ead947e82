using DaprDynamo.Node.Access;
using DaprDynamo.Node.PublicApi.Admission;
using DaprDynamo.Node.PublicApi.Problems;
using DaprDynamo.Node.Telemetry;
using DaprDynamo.ServiceDefaults.Credentials;

namespace DaprDynamo.Node.PublicApi;

/// <summary>
/// Admits requests to the public routes. It authenticates the caller, if a token is required, and attaches its rights for
/// <see cref="CallerRights"/>. It also rejects requests while the node has no permit for their caller, before their bodies are read, so
/// that shedding load is cheap.
/// </summary>
internal sealed class PublicAccess(NodeTokens tokens, AdmissionControl admission) : IEndpointFilter
{
    /// <summary>The response to a request for which <see cref="FindRights"/> finds no rights.</summary>
    internal Problem Unauthorized => tokens.HasApiCredentials ? Problem.Unauthorized : Problem.ClosedBySecretFault;

    public ValueTask<object?> InvokeAsync(EndpointFilterInvocationContext context, EndpointFilterDelegate next) =>
        Check(context.HttpContext) is { } rejection ? RejectAsync(context.HttpContext, rejection) : next(context);

    /// <summary>
    /// Wraps a handler in the same check as the endpoint filter. Frequent routes use it, because ASP.NET Core's filter pipeline allocates a
    /// context and two state machines for each request.
    /// </summary>
    internal RequestDelegate Guard(RequestDelegate handler) =>
        context => Check(context) is { } rejection ? RejectAsync(context, rejection).AsTask() : handler(context);

    /// <summary>Checks only the token.</summary>
    /// <returns>Null if the request needs a token and has no accepted one.</returns>
    internal KeyRights? FindRights(HttpContext context) => tokens.RequiresApiToken ? Authenticate(context) : KeyRights.Unrestricted;

    private async ValueTask<object?> RejectAsync(HttpContext context, Problem problem)
    {
        if (problem == Problem.Overloaded)
        {
            await admission.PaceRejectionAsync(context);
        }

        await new ProblemResult(problem).ExecuteAsync(context);
        return Results.Empty;
    }

    /// <summary>Checks the token and the load.</summary>
    /// <returns>The rejection; null if the request may proceed.</returns>
    private Problem? Check(HttpContext context)
    {
        var rights = FindRights(context);
        if (rights is null)
        {
            return Unauthorized;
        }

        PublicRequest.Attach(context, rights);
        return admission.IsFullFor(context) ? Problem.Overloaded : null;
    }

    /// <returns>Null if the request has no accepted token.</returns>
    private KeyRights? Authenticate(HttpContext context)
    {
        if (tokens.Api.FindBearer(context.Request.Headers.Authorization) is not { } token)
        {
            return null;
        }

        var rights = token.Grant;
        context.Features.Set(token);
        context.Features.Set(rights.Client);
        token.RecordUse(context, RequestCaller.Describe);
        return rights;
    }
}
