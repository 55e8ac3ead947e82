using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Node.Hosting;
using DaprDynamo.Node.PublicApi.Problems;

namespace DaprDynamo.Node.PublicApi.Admission;

/// <summary>
/// Rejects a request whose cluster ID header names a different cluster. Such requests arrive if this node has taken over the address of
/// another cluster's dead member. The check runs before authentication, because the other cluster's token would get a 401, after which
/// clients do not fail over. Since the caller is not authenticated yet, the rejection must not reveal this cluster's ID.
/// </summary>
internal sealed class ClusterIdCheck(RequestDelegate next, RunningNode running)
{
    private static readonly Problem WrongCluster = new(
        StatusCodes.Status421MisdirectedRequest,
        ProblemTypes.WrongCluster,
        $"This node does not belong to the cluster in '{KeyApi.ClusterIdHeader}'. Nothing was changed; use another node.");

    public Task InvokeAsync(HttpContext context)
    {
        if (!context.Request.Headers.TryGetValue(KeyApi.ClusterIdHeader, out var expected))
        {
            return next(context);
        }

        if (running.Node.ClusterId is not { } clusterId)
        {
            // Reject a request that names a cluster ID while this node has none yet, because the node could join a different cluster while
            // the request runs.
            return Problem.NotServing("The node has not joined a cluster yet.").WriteAsync(context);
        }

        if (expected != clusterId)
        {
            return WrongCluster.WriteAsync(context);
        }

        // Echo the cluster ID, so that the client recognizes a member of its cluster even by an error.
        context.Response.Headers[KeyApi.ClusterIdHeader] = clusterId;
        return next(context);
    }
}
