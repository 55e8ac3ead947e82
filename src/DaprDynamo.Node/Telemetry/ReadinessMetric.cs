using DaprDynamo.ServiceDefaults.Health;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Options;

namespace DaprDynamo.Node.Telemetry;

/// <summary>Publishes the result of the checks behind <c>/healthz/ready</c>.</summary>
internal static class ReadinessMetric
{
    internal static void Register(IServiceProvider services)
    {
        var checks = services.GetRequiredService<IOptions<HealthCheckServiceOptions>>().Value.Registrations
            .Where(static registration => registration.Tags.Contains(HealthExtensions.ReadyTag))
            .Select(each => (Check: each.Factory(services), Context: new HealthCheckContext { Registration = each }))
            .ToList();
        NodeMeter.Create(services, "DaprDynamo.Health")
            .CreateObservableGauge(
                "dynamo.ready",
                () => checks.TrueForAll(static each => Passes(each.Check, each.Context)) ? 1 : 0,
                "{node}",
                "Whether this node is ready (1) or not (0).");
    }

    // Runs a health check and returns whether it passes. It does not wait, because a node's checks read only memory and complete
    // synchronously.
    private static bool Passes(IHealthCheck check, HealthCheckContext context) =>
        check.CheckHealthAsync(context) is { IsCompletedSuccessfully: true, Result.Status: not HealthStatus.Unhealthy };
}
