using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.ServiceDefaults.Telemetry;

/// <summary>Logs the exporters that the host lacks. It still starts, because platforms set these variables for all programs.</summary>
internal sealed class UnsupportedExporterWarning(IConfiguration configuration, ILogger<UnsupportedExporterWarning> logger) : IHostedService
{
    public Task StartAsync(CancellationToken cancellationToken)
    {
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
