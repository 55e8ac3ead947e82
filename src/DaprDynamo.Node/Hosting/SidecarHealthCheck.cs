using DaprDynamo.Dapr;
using DaprDynamo.Node.Configuration;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace DaprDynamo.Node.Hosting;

/// <summary>
/// Fails while the Dapr sidecar is unavailable or lost in Consul, because peers then cannot connect to the node. It passes while Consul is
/// down, which would otherwise take all nodes out of a load balancer although their open connections work.
/// </summary>
internal sealed class SidecarHealthCheck(NodeOptions options, IServiceProvider services) : IHealthCheck
{
    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
        Task.FromResult(Check());

    private HealthCheckResult Check()
    {
        if (options.Transport != TransportKind.Dapr)
        {
            return HealthCheckResult.Healthy("The node does not use a Dapr sidecar.");
        }

        var loss = services.FindRegistrationFault() is { IsLost: true } fault ? fault.Reason : null;
        return (services.GetRequiredService<SidecarReadiness>().OutageReason ?? loss) is { } outage
            ? HealthCheckResult.Unhealthy(outage)
            : HealthCheckResult.Healthy("The sidecar is available.");
    }
}
