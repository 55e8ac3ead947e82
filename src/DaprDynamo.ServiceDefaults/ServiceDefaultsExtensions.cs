using DaprDynamo.ServiceDefaults.Guard;
using DaprDynamo.ServiceDefaults.Health;
using DaprDynamo.ServiceDefaults.Logging;
using DaprDynamo.ServiceDefaults.Options;
using DaprDynamo.ServiceDefaults.Telemetry;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.ServiceDefaults;

/// <summary>The services, middleware and endpoints that all DaprDynamo hosts share.</summary>
public static class ServiceDefaultsExtensions
{
    /// <summary>
    /// The minimum upload rate that clients must sustain, in bytes per second. At this rate, the largest allowed body takes about two
    /// minutes.
    /// </summary>
    private const int MinBodyBytesPerSecond = 16 * 1024;

    private static readonly TimeSpan BodyGracePeriod = TimeSpan.FromSeconds(5);

    /// <summary>
    /// Adds logging, telemetry and health checks. Reads their settings immediately, so add all configuration sources first.
    /// </summary>
    /// <exception cref="Startup.StartupFailureException">The address of Seq is not valid.</exception>
    public static WebApplicationBuilder AddServiceDefaults(
        this WebApplicationBuilder builder, ServiceIdentity identity, Action<ServiceDefaultsOptions>? configure = null)
    {
        var options = new ServiceDefaultsOptions();
        configure?.Invoke(options);
        var invalidVariables = OtelVariable.UnsetInvalid(builder.Configuration);
        OtlpSignal.LimitSdkSwitchToExports(builder.Configuration);
        options.CollectsTelemetry &= options.ServesMetrics || OtlpSignal.IsAnyExported(builder.Configuration);

        builder.Services.AddSingleton(identity);
        builder.AddSerilogLogging(identity, options);
        if (options.CollectsTelemetry)
        {
            builder.AddTelemetry(identity, options);
        }

        builder.Services.AddHostedService(provider => new IgnoredTelemetryWarning(
            invalidVariables, builder.Configuration, provider.GetRequiredService<ILogger<IgnoredTelemetryWarning>>()));
        builder.Services.AddReadinessChecks();
        builder.WebHost.ConfigureKestrel(static kestrel =>
        {
            kestrel.Limits.MinRequestBodyDataRate = new MinDataRate(MinBodyBytesPerSecond, BodyGracePeriod);
            kestrel.ConfigureEndpointDefaults(static listen => ConnectionLimit.AddTo(listen));
        });
        return builder;
    }

    /// <summary>Returns whether the host exports traces.</summary>
    public static bool ExportsTraces(this IConfiguration configuration) => OtlpSignal.Traces(configuration).IsExported;

    /// <summary>Maps <c>/healthz/live</c> and <c>/healthz/ready</c>, and <c>/metrics</c> where the host collects them.</summary>
    /// <param name="app">The host.</param>
    /// <param name="mayReadHealthDetails">Decides whether a caller may see why the host is not ready; null allows every caller.</param>
    /// <returns>The metrics endpoint, so that the caller can add authorization; null if the host collects no metrics.</returns>
    public static IEndpointConventionBuilder? MapServiceDefaults(
        this WebApplication app, Func<HttpContext, Task<bool>>? mayReadHealthDetails = null)
    {
        app.MapHealthEndpoints(mayReadHealthDetails);
        return app.MapMetrics();
    }
}
