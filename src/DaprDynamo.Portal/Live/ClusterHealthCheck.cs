using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace DaprDynamo.Portal.Live;

/// <summary>The readiness check: the portal is ready while it can reach a node that serves clients.</summary>
internal sealed class ClusterHealthCheck(LiveCluster cluster) : IHealthCheck
{
    /// <inheritdoc/>
    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        var current = cluster.Current;
        return Task.FromResult(current switch
        {
            { Error: { } trouble } => HealthCheckResult.Unhealthy(trouble),
            _ when current.ReachableNodes.Any() => HealthCheckResult.Healthy("The portal can reach the cluster."),
            _ => HealthCheckResult.Unhealthy("No node has responded yet."),
        });
    }
}
