using System.Globalization;
using DaprDynamo.ServiceDefaults.Options;
using Microsoft.Extensions.Configuration;
using OpenTelemetry.Exporter;

namespace DaprDynamo.ServiceDefaults.Telemetry;

/// <summary>
/// Configures the OTLP exporter of one signal (traces, metrics or logs) from signal-specific variables, such as
/// <c>OTEL_EXPORTER_OTLP_TRACES_ENDPOINT</c>. They override the general variables, which the exporter reads itself.
/// </summary>
/// <param name="name">The signal's name in the variables: <c>TRACES</c>, <c>METRICS</c> or <c>LOGS</c>.</param>
internal sealed class OtlpSignal(IConfiguration configuration, string name)
{
    private const string SdkDisabledVariable = "OTEL_SDK_DISABLED";
    private const string OtlpExporter = "otlp";
    private const string NoExporter = "none";

    /// <summary>Whether an OTLP endpoint is configured for this signal, and its choice of exporters does not leave OTLP out.</summary>
    internal bool IsExported =>
        (ReadVariable("ENDPOINT") is not null || !string.IsNullOrWhiteSpace(configuration[HostSettings.OtlpEndpoint]))
        && Exporters.Where(IsSupported).DefaultIfEmpty(OtlpExporter).Contains(OtlpExporter, StringComparer.OrdinalIgnoreCase);

    /// <summary>The variable that chooses the signal's exporters. The .NET SDK does not read it.</summary>
    internal string ExporterVariable => $"OTEL_{name}_EXPORTER";

    internal IEnumerable<string> UnsupportedExporters => Exporters.Where(exporter => !IsSupported(exporter));

    private string[] Exporters =>
        configuration[ExporterVariable]?.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries) ?? [];

    internal static OtlpSignal Traces(IConfiguration configuration) => new(configuration, "TRACES");

    internal static OtlpSignal Metrics(IConfiguration configuration) => new(configuration, "METRICS");

    internal static OtlpSignal Logs(IConfiguration configuration) => new(configuration, "LOGS");

    internal static OtlpSignal[] All(IConfiguration configuration) => [Traces(configuration), Metrics(configuration), Logs(configuration)];

    internal static bool IsAnyExported(IConfiguration configuration) => All(configuration).Any(static signal => signal.IsExported);

    /// <summary>
    /// Makes <c>OTEL_SDK_DISABLED</c> turn off only the exports. The SDK would also stop collecting, and <c>/metrics</c> would respond with
    /// an empty page, which silences every alert while the scrape looks healthy.
    /// </summary>
    internal static void LimitSdkSwitchToExports(IConfigurationManager configuration)
    {
        if (bool.TryParse(configuration[SdkDisabledVariable], out var isDisabled) && isDisabled)
        {
            var overrides = All(configuration).ToDictionary(static signal => signal.ExporterVariable, static string? (_) => NoExporter);
            overrides[SdkDisabledVariable] = bool.FalseString;
            configuration.AddInMemoryCollection(overrides);
        }
    }

    /// <summary>Applies the signal-specific variables, which <see cref="OtelVariable"/> has validated, to the exporter's options.</summary>
    internal void Configure(OtlpExporterOptions options)
    {
        if (ReadVariable("ENDPOINT") is { } endpoint)
        {
            options.Endpoint = new(endpoint);
        }

        if (ReadVariable("PROTOCOL") is { } protocol)
        {
            options.Protocol = protocol == "grpc" ? OtlpExportProtocol.Grpc : OtlpExportProtocol.HttpProtobuf;
        }

        options.Headers = ReadVariable("HEADERS") ?? options.Headers;
        if (ReadVariable("TIMEOUT") is { } timeout)
        {
            options.TimeoutMilliseconds = int.Parse(timeout, CultureInfo.InvariantCulture);
        }
    }

    private bool IsSupported(string exporter) =>
        (exporter.ToLowerInvariant(), name) is (OtlpExporter or NoExporter, _) or ("prometheus", "METRICS");

    private string? ReadVariable(string suffix) =>
        configuration[$"OTEL_EXPORTER_OTLP_{name}_{suffix}"] is { } value && !string.IsNullOrWhiteSpace(value) ? value : null;
}
