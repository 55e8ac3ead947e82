using System.Runtime.CompilerServices;
using DaprDynamo.ServiceDefaults.Health;
using DaprDynamo.ServiceDefaults.Options;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using OpenTelemetry.Logs;
using OpenTelemetry.Metrics;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;

namespace DaprDynamo.ServiceDefaults.Telemetry;

/// <summary>OpenTelemetry, configured by its own <c>OTEL_*</c> variables.</summary>
internal static class TelemetryExtensions
{
    private const string ProductSourcePattern = "DaprDynamo*";

    // The client's metrics are for applications. The hosts that use the client measure their calls themselves.
    private const string ClientMeter = "DaprDynamo.Client";

    // The cardinality limit per metric. The SDK preallocates all series, and the default limit would waste about 10 MiB.
    private const int MaxSeriesPerMetric = 500;

    internal static void AddTelemetry(this WebApplicationBuilder builder, ServiceIdentity identity, ServiceDefaultsOptions options)
    {
        var instanceId = options.TelemetryInstanceId ?? identity.InstanceId;
        var telemetry = builder.Services.AddOpenTelemetry()
            // The environment detector comes last, so OTEL_SERVICE_NAME and OTEL_RESOURCE_ATTRIBUTES take precedence.
            .ConfigureResource(resource => resource
                .AddService(identity.ServiceName, serviceVersion: identity.Version, serviceInstanceId: instanceId)
                .AddEnvironmentVariableDetector());
        var toMetrics = OtlpSignal.Metrics(builder.Configuration);
        if (options.ServesMetrics || toMetrics.IsExported)
        {
            telemetry.WithMetrics(metrics => metrics
                .AddMeter("Microsoft.AspNetCore.Hosting", "Microsoft.AspNetCore.Server.Kestrel")
                .AddHttpClientInstrumentation()
                .AddRuntimeInstrumentation()
                .AddMeter(ProductSourcePattern)
                .AddView(static instrument => instrument.Meter.Name == ClientMeter
                    ? MetricStreamConfiguration.Drop
                    : new MetricStreamConfiguration { CardinalityLimit = MaxSeriesPerMetric }));
        }

        if (options.ServesMetrics)
        {
            telemetry.WithMetrics(metrics => metrics.AddPrometheusExporter());
        }

        if (toMetrics.IsExported)
        {
            telemetry.WithMetrics(metrics => metrics.AddOtlpExporter(toMetrics.Configure));
            builder.Services.AddHostedService<ExporterShutdown>();
        }

        if (OtlpSignal.Traces(builder.Configuration) is { IsExported: true } toTraces)
        {
            telemetry.WithTracing(traces => traces
                .AddProcessor<KeyFreeSpans>()
                .AddAspNetCoreInstrumentation(server =>
                    server.Filter = static context =>
                        !context.Request.Path.StartsWithSegments(HealthExtensions.Root, StringComparison.Ordinal))
                .AddHttpClientInstrumentation()
                .AddSource(ProductSourcePattern)
                .AddOtlpExporter(toTraces.Configure));
            builder.Services.AddHostedService<ExporterShutdown>();
        }

        if (OtlpSignal.Logs(builder.Configuration) is { IsExported: true } toLogs)
        {
            telemetry.WithLogging(logs => logs.AddOtlpExporter(toLogs.Configure));
            builder.Services.AddHostedService<ExporterShutdown>();
        }
    }

    /// <summary>Maps <c>/metrics</c> in Prometheus text format. Returns null, and maps nothing, if the host collects no metrics.</summary>
    internal static IEndpointConventionBuilder? MapMetrics(this WebApplication app) =>
        app.Services.GetService<MeterProvider>() is null ? null : MapPrometheus(app);

    // Compiling a method loads the assemblies that it calls, and the testing package runs nodes without this prerelease dependency.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static IEndpointConventionBuilder MapPrometheus(WebApplication app) =>
        app.MapPrometheusScrapingEndpoint().ExcludeFromDescription();
}
