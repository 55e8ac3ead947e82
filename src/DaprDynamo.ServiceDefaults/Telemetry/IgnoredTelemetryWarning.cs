using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.ServiceDefaults.Telemetry;

/// <summary>Logs the <c>OTEL_*</c> values that the host ignores. It still starts, because platforms set them for all programs.</summary>
internal sealed class IgnoredTelemetryWarning(
    IReadOnlyList<OtelVariable> invalid, IConfiguration configuration, ILogger<IgnoredTelemetryWarning> logger) : IHostedService
{
    public Task StartAsync(CancellationToken cancellationToken)
    {
        // Headers and URLs can contain secrets, so the values are not logged.
        foreach (var variable in invalid)
        {
            logger.LogWarning("Ignoring {Setting}, because it is not {Expected}", variable.Name, variable.Expected);
        }

        foreach (var signal in OtlpSignal.All(configuration))
        {
            foreach (var exporter in signal.UnsupportedExporters)
            {
                logger.LogWarning("Ignoring the exporter {Exporter} in {Setting}. Use otlp or none", exporter, signal.ExporterVariable);
            }
        }

        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
