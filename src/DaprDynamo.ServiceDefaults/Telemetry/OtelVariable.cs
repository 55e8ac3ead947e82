using System.Globalization;
using Microsoft.Extensions.Configuration;

namespace DaprDynamo.ServiceDefaults.Telemetry;

/// <summary>
/// An <c>OTEL_*</c> variable with restricted values. OpenTelemetry's specification says to warn about an invalid value and to treat it as
/// unset, but the SDK throws for some and is silent about the others. So they are unset before the SDK reads them.
/// </summary>
/// <param name="Expected">Describes the valid values.</param>
/// <param name="Parse">Returns a value in the spelling that the SDK reads; null if it is invalid.</param>
internal sealed record OtelVariable(string Name, string Expected, Func<string, string?> Parse)
{
    private const string Exporter = "OTEL_EXPORTER_OTLP";
    private const string Retry = "OTEL_DOTNET_EXPERIMENTAL_OTLP_RETRY";
    private const string RetryDirectory = "OTEL_DOTNET_EXPERIMENTAL_OTLP_DISK_RETRY_DIRECTORY_PATH";

    private static readonly string[] Exporters = [Exporter, $"{Exporter}_TRACES", $"{Exporter}_METRICS", $"{Exporter}_LOGS"];
    private static readonly string[] BatchProcessors = ["OTEL_BSP", "OTEL_BLRP"];

    private static readonly string[] Limits =
    [
        "ATTRIBUTE_COUNT", "ATTRIBUTE_VALUE_LENGTH", "SPAN_ATTRIBUTE_COUNT", "SPAN_ATTRIBUTE_VALUE_LENGTH", "SPAN_EVENT_COUNT",
        "SPAN_LINK_COUNT", "EVENT_ATTRIBUTE_COUNT", "LINK_ATTRIBUTE_COUNT", "LOGRECORD_ATTRIBUTE_COUNT", "LOGRECORD_ATTRIBUTE_VALUE_LENGTH",
    ];

    private static readonly OtelVariable[] All =
    [
        .. Exporters.SelectMany(ListOfExporter),
        .. BatchProcessors.SelectMany(ListOfBatchProcessor),
        .. Limits.Select(static limit => AtLeast($"OTEL_{limit}_LIMIT", 0)),
        AtLeast("OTEL_METRIC_EXPORT_INTERVAL", 1),
        AtLeast("OTEL_METRIC_EXPORT_TIMEOUT", 0),
        OneOf("OTEL_SDK_DISABLED", "true", "false"),
        OneOf("OTEL_METRICS_EXEMPLAR_FILTER", "always_on", "always_off", "trace_based"),
        OneOf($"{Exporter}_METRICS_TEMPORALITY_PREFERENCE", "cumulative", "delta", "lowmemory"),
        OneOf($"{Exporter}_METRICS_DEFAULT_HISTOGRAM_AGGREGATION", "explicit_bucket_histogram", "base2_exponential_bucket_histogram"),
        OneOf(
            "OTEL_TRACES_SAMPLER",
            "always_on", "always_off", "traceidratio", "parentbased_always_on", "parentbased_always_off", "parentbased_traceidratio"),
        Matching("OTEL_TRACES_SAMPLER_ARG", "a number from 0 to 1", IsRatio),
    ];

    /// <summary>Unsets the invalid variables, and normalizes the spelling of the others.</summary>
    /// <returns>The invalid variables.</returns>
    internal static List<OtelVariable> UnsetInvalid(IConfigurationManager configuration)
    {
        var retry = string.IsNullOrWhiteSpace(configuration[RetryDirectory])
            ? OneOf(Retry, "in_memory") with { Expected = $"in_memory, or disk together with {RetryDirectory}" }
            : OneOf(Retry, "in_memory", "disk");
        var parsed = All.Append(retry).Where(variable => !string.IsNullOrWhiteSpace(configuration[variable.Name]))
            .Select(variable => (Variable: variable, Value: variable.Parse(configuration[variable.Name]!.Trim()))).ToList();
        configuration.AddInMemoryCollection(parsed.ToDictionary(static each => each.Variable.Name, static each => each.Value));
        return [.. parsed.Where(static each => each.Value is null).Select(static each => each.Variable)];
    }

    private static OtelVariable[] ListOfExporter(string prefix) =>
    [
        Matching($"{prefix}_ENDPOINT", "an http or https URL", IsHttpUrl),
        Matching($"{prefix}_HEADERS", "a list with distinct names, such as a=1,b=2", IsHeaderList),
        OneOf($"{prefix}_PROTOCOL", "grpc", "http/protobuf"),
        OneOf($"{prefix}_COMPRESSION", "gzip", "none"),
        AtLeast($"{prefix}_TIMEOUT", 1),
    ];

    private static OtelVariable[] ListOfBatchProcessor(string prefix) =>
    [
        AtLeast($"{prefix}_SCHEDULE_DELAY", 1),
        AtLeast($"{prefix}_EXPORT_TIMEOUT", 0),
        AtLeast($"{prefix}_MAX_QUEUE_SIZE", 1),
        AtLeast($"{prefix}_MAX_EXPORT_BATCH_SIZE", 1),
    ];

    private static OtelVariable OneOf(string name, params string[] choices) => new(
        name, string.Join(" or ", choices), value => Array.Find(choices, each => each.Equals(value, StringComparison.OrdinalIgnoreCase)));

    private static OtelVariable AtLeast(string name, int min) =>
        Matching(name, FormattableString.Invariant($"an integer of at least {min}"), value => ParseInteger(value) >= min);

    private static OtelVariable Matching(string name, string expected, Func<string, bool> isValid) =>
        new(name, expected, value => isValid(value) ? value : null);

    private static int? ParseInteger(string value) => int.TryParse(value, CultureInfo.InvariantCulture, out var number) ? number : null;

    private static bool IsRatio(string value) =>
        double.TryParse(value, CultureInfo.InvariantCulture, out var ratio) && ratio is >= 0 and <= 1;

    private static bool IsHttpUrl(string value) => Uri.TryCreate(value, UriKind.Absolute, out var url) && url.Scheme is "http" or "https";

    private static bool IsHeaderList(string value)
    {
        var headers = value.TrimEnd(',').Split(',').Select(static header => Uri.UnescapeDataString(header).Split('=', 2)).ToList();
        return headers.TrueForAll(static parts => parts is [not "", _])
            && headers.DistinctBy(static parts => parts[0].Trim(), StringComparer.Ordinal).Count() == headers.Count;
    }
}
