using System.Globalization;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Node.Hosting;
using DaprDynamo.Node.PublicApi.Problems;

namespace DaprDynamo.Node.PublicApi.Responses;

/// <summary>Reports the cluster time on request, so that a client can set a write's time limit without trusting its own clock.</summary>
internal sealed class ClusterTimeMiddleware(RequestDelegate next, RunningNode running)
{
    private static readonly Problem BadQuery = Problem.BadRequest(
        $"In a request, '{KeyApi.ClusterTimeHeader}' must be '{KeyApi.ClusterTimeQuery}'. "
        + $"Send a write's time limit in '{KeyApi.NotAfterHeader}'. Nothing was changed.");

    public Task InvokeAsync(HttpContext context)
    {
        if (!context.Request.Headers.TryGetValue(KeyApi.ClusterTimeHeader, out var value))
        {
            return next(context);
        }

        if (value != KeyApi.ClusterTimeQuery)
        {
            return BadQuery.WriteAsync(context);
        }

        // Read the time last, because the client takes it for the time at which the response arrives.
        context.Response.OnStarting(AddClusterTime, context.Response);
        return next(context);
    }

    private Task AddClusterTime(object response)
    {
        var headers = ((HttpResponse)response).Headers;
        var clusterTimeMs = running.Node.ClusterTimeMs;
        headers[KeyApi.ClusterTimeHeader] = clusterTimeMs?.ToString(CultureInfo.InvariantCulture) ?? KeyApi.ClusterTimeUnknown;
        if (clusterTimeMs is null)
        {
            headers[KeyApi.NodeTimeHeader] = running.Node.TimeOfLimitsMs.ToString(CultureInfo.InvariantCulture);
        }

        headers[KeyApi.LimitedWritesHeader] = KeyApi.AllWritesLimited;
        return Task.CompletedTask;
    }
}
