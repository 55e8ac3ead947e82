using Serilog.Core;
using Serilog.Events;

namespace DaprDynamo.ServiceDefaults.Options;

/// <summary>The logging and telemetry options that a host sets in code rather than in configuration.</summary>
public sealed class ServiceDefaultsOptions
{
    /// <summary>The minimum log level if <c>Serilog:MinimumLevel</c> is not configured.</summary>
    public LogEventLevel MinimumLogLevel { get; set; } = LogEventLevel.Information;

    /// <summary>A sink that receives log events instead of the console; null to use the console.</summary>
    public ILogEventSink? LogSink { get; set; }

    /// <summary>
    /// Whether this host collects traces and metrics. .NET's listeners are process-wide, so if several hosts share a process, only one of
    /// them should enable this.
    /// </summary>
    public bool CollectsTelemetry { get; set; } = true;

    /// <summary>Whether the host serves <c>/metrics</c>. If not, it collects only the signals that have an OTLP endpoint.</summary>
    public bool ServesMetrics { get; set; } = true;

    /// <summary>The instance ID in exported telemetry, for a host whose identity is the same everywhere; null for the identity's.</summary>
    public string? TelemetryInstanceId { get; set; }
}
