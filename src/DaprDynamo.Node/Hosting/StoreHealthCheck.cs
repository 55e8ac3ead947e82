using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace DaprDynamo.Node.Hosting;

/// <summary>Fails while the node's disk is stalled or failing. Also reports the progress of a rebuild of the key index.</summary>
internal sealed class StoreHealthCheck(RunningNode running) : IHealthCheck
{
    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
        Task.FromResult(running.IsRunning && running.Node.Admin.DiskProblem is { } problem
            ? HealthCheckResult.Unhealthy(problem)
            : HealthCheckResult.Healthy($"Storage is healthy. {running.RebuildStatus}".TrimEnd()));
}
