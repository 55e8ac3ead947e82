using DaprDynamo.Node.Configuration;
using DaprDynamo.Node.PublicApi.Admission;
using DaprDynamo.Node.PublicApi.Problems;
using DaprDynamo.ServiceDefaults.Guard;

namespace DaprDynamo.Node.PublicApi;

/// <summary>
/// Admits requests to the public routes. It checks the API token, if one is configured. It also rejects requests while the node is
/// overloaded, before their bodies are read, so that shedding load is cheap.
/// </summary>
internal sealed class PublicAccess(NodeOptions options, RequestLimit limit) : IEndpointFilter
{
    public ValueTask<object?> InvokeAsync(EndpointFilterInvocationContext context, EndpointFilterDelegate next) =>
        Check(context.HttpContext) is { } rejection ? ValueTask.FromResult<object?>(new ProblemResult(rejection)) : next(context);

    /// <summary>
    /// Wraps a handler in the same check as the endpoint filter. Frequent routes use it, because ASP.NET Core's filter pipeline allocates a
    /// context and two state machines for each request.
    /// </summary>
    internal RequestDelegate Guard(RequestDelegate handler) =>
        context => Check(context) is { } rejection ? rejection.WriteAsync(context) : handler(context);

    /// <summary>Checks the token and the load.</summary>
    /// <returns>The rejection; null if the request may proceed.</returns>
    private Problem? Check(HttpContext context)
    {
        if (options.ApiToken.Length > 0 && !BearerToken.Matches(context.Request.Headers.Authorization, options.ApiToken))
        {
            return Problem.Unauthorized;
        }

        return limit.IsFull ? Problem.Overloaded : null;
    }
}
