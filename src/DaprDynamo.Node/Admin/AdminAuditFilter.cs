using DaprDynamo.Node.Configuration;
using DaprDynamo.Node.Telemetry;

namespace DaprDynamo.Node.Admin;

/// <summary>Logs every authorized admin request that can change the cluster, whether or not it succeeds.</summary>
internal sealed class AdminAuditFilter(NodeOptions options, AuditEvents audit) : IEndpointFilter
{
    public async ValueTask<object?> InvokeAsync(EndpointFilterInvocationContext context, EndpointFilterDelegate next)
    {
        var http = context.HttpContext;
        if (HttpMethods.IsGet(http.Request.Method))
        {
            return await next(context);
        }

        var status = StatusCodes.Status500InternalServerError;
        try
        {
            // Run the endpoint and execute its result here instead of returning the result, because the HTTP status for the audit log is
            // known only after the result has been executed.
            var result = (IResult)(await next(context))!;
            await result.ExecuteAsync(http);
            status = http.Response.StatusCode;
            return Results.Empty;
        }
        finally
        {
            var action = http.GetEndpoint()!.Metadata.GetRequiredMetadata<IEndpointNameMetadata>().EndpointName;
            action += http.GetRouteValue("path") is string relayed && RelayEndpoint.IsRelayable(relayed) ? $" to /admin/{relayed}" : "";
            var member = http.GetRouteValue("id") as string ?? action switch
            {
                "leave" or "cancelLeave" or LostRecordEndpoints.AcknowledgeName => options.NodeId,
                IndexEndpoints.AddName or IndexEndpoints.RemoveName =>
                    $"{http.Request.Query["path"]} under '{http.Request.Query["prefix"]}'",
                _ => "the cluster",
            };
            var isForced = bool.TryParse(http.Request.Query["force"], out var force) && force;
            audit.AdminAction(action, member, isForced, http.Connection.RemoteIpAddress?.ToString(), status);
        }
    }
}
