using System.Diagnostics.Metrics;
using DaprDynamo.ServiceDefaults.Options;
using DaprDynamo.ServiceDefaults.Startup;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Serilog;
using Serilog.Core;
using Serilog.Events;

namespace DaprDynamo.ServiceDefaults.Logging;

/// <summary>Sets up Serilog as the host's logging provider, configured by the <c>Serilog</c> settings section.</summary>
internal static class SerilogLogging
{
    private const string ConsoleTemplate = "{Timestamp:HH:mm:ss} {Level:u3} {NodeId} {Message:lj}{NewLine}{Exception}";

    // The configuration sections that are needed to create Serilog's sinks: the list of sinks, and the settings to which a sink's arguments
    // can refer, such as level switches.
    private static readonly string[] SinkSections =
        [HostSettings.LogSinks, "Serilog:Using", "Serilog:LevelSwitches", "Serilog:FilterSwitches"];

    internal static void AddSerilogLogging(this WebApplicationBuilder builder, ServiceIdentity identity, ServiceDefaultsOptions options)
    {
        var configuration = builder.Configuration;
        var seq = ReadSeqServerSettings(configuration);
        var start = new StartOutcome();
        var sinkSwitches = new Dictionary<string, LoggingLevelSwitch>(StringComparer.Ordinal);
        builder.Services.AddSingleton(start);
        builder.Services.AddSingleton<LoggedTraces>();
        builder.Services.AddSingleton<RecentWarnings>();
        builder.Logging.ClearProviders();
        // Register the log destinations as a dependency of the logger, so that the host disposes and flushes them after the logger.
        builder.Services.AddSingleton(services => new LogDestinations(
            identity,
            CreateConsoleOrConfiguredSinks(configuration, options, sinkSwitches),
            options.LogSink,
            seq,
            services.GetRequiredService<IMeterFactory>()));
        builder.Services.AddSingleton(services => new DroppedLogEvents(services.GetRequiredService<LogDestinations>()));
        builder.Services.AddSerilog(
            (services, logger) =>
            {
                var destinations = services.GetRequiredService<LogDestinations>();
                logger
                    .MinimumLevel.Is(options.MinimumLogLevel)
                    .MinimumLevel.Override("Microsoft.AspNetCore", LogEventLevel.Warning)
                    // Hide Data Protection's warnings about where its keys are stored, which the operator's settings already determine.
                    .MinimumLevel.Override("Microsoft.AspNetCore.DataProtection", LogEventLevel.Error)
                    // Hide the Information events of HTTP clients and proxies, which log each URL, and with it the user's key.
                    .MinimumLevel.Override("System.Net.Http.HttpClient", LogEventLevel.Warning)
                    .MinimumLevel.Override("Yarp.ReverseProxy", LogEventLevel.Warning)
                    // Hide gRPC's Information events, which log every broken stream with a stack trace.
                    .MinimumLevel.Override("Grpc", LogEventLevel.Warning)
                    // Hide the log events of failed health checks. A probe fails every few seconds while a node joins, and its response
                    // already gives the reason.
                    .MinimumLevel.Override("Microsoft.Extensions.Diagnostics.HealthChecks", LogEventLevel.Fatal)
                    .Enrich.FromLogContext()
                    .EnrichWithIdentity(identity)
                    .Enrich.With<SafeProperties>()
                    .Filter.ByExcluding(logEvent => IsStartFailure(logEvent)
                        || IsAbortedUpload(logEvent)
                        || (start.HasFailed && logEvent.Exception is OperationCanceledException));
                if (configuration.GetSection(SerilogSection.Name).Exists())
                {
                    SerilogSection.Apply(
                        logger,
                        configuration,
                        static key => !IsUnder(key, HostSettings.LogSinks),
                        (name, created) => LinkLevelSwitches(sinkSwitches, name, created));
                }

                logger.WriteTo.Sink(destinations.Sink);
                logger.WriteTo.Sink(services.GetRequiredService<LoggedTraces>());
                logger.WriteTo.Sink(services.GetRequiredService<RecentWarnings>());
            },
            // Leave Serilog's static logger alone, because several hosts may run in one process.
            preserveStaticLogger: true,
            // Also pass events to the other logging providers, so that OpenTelemetry can export them if it is configured to.
            writeToProviders: options.CollectsTelemetry);
    }

    internal static LoggerConfiguration EnrichWithIdentity(this LoggerConfiguration logger, ServiceIdentity identity) => logger
        .Enrich.WithProperty("Service", identity.ServiceName)
        .Enrich.WithProperty("NodeId", identity.InstanceId)
        .Enrich.WithProperty("Cluster", identity.Cluster);

    /// <summary>
    /// Creates the console sink, or the sinks that the settings name instead. They accept every level, because the host's logger has
    /// already filtered the events.
    /// </summary>
    /// <returns>Null if the host supplies its own sink and the settings name none.</returns>
    private static Logger? CreateConsoleOrConfiguredSinks(
        ConfigurationManager configuration, ServiceDefaultsOptions options, Dictionary<string, LoggingLevelSwitch> switches)
    {
        var sinks = new LoggerConfiguration().MinimumLevel.Verbose();
        if (configuration.GetSection(HostSettings.LogSinks).Exists())
        {
            SerilogSection.Apply(
                sinks,
                configuration,
                static key => SinkSections.Any(section => IsUnder(key, section)),
                (name, created) => switches[name] = created);
            return sinks.CreateLogger();
        }

        return options.LogSink is null ? sinks.WriteTo.Console(outputTemplate: ConsoleTemplate, formatProvider: null).CreateLogger() : null;
    }

    /// <summary>
    /// Copies every change of a named Serilog level switch from the sinks to the host's logger. The sinks and the logger each create their
    /// own instance of the switch from the settings. Without this link, a sink that changes the level, as Seq's does with
    /// <c>controlLevelSwitch</c>, would not affect the logger.
    /// </summary>
    private static void LinkLevelSwitches(Dictionary<string, LoggingLevelSwitch> sinkSwitches, string name, LoggingLevelSwitch hostSwitch)
    {
        if (sinkSwitches.TryGetValue(name, out var sinkSwitch))
        {
            sinkSwitch.MinimumLevelChanged += (_, change) => hostSwitch.MinimumLevel = change.NewLevel;
        }
    }

    private static bool IsUnder(string key, string section) => $"{key}:".StartsWith($"{section}:", StringComparison.OrdinalIgnoreCase);

    private static (Uri Server, string ApiKey)? ReadSeqServerSettings(
        ConfigurationManager settings) => settings[HostSettings.SeqServerUrl] switch
        {
            null or "" => null,
            var text when Uri.TryCreate(text, UriKind.Absolute, out var address) && address.Scheme is "http" or "https" =>
                (address, Secrets.Trim(settings[HostSettings.SeqApiKey])),
            var text => throw new StartupFailureException(
                $"Invalid setting '{HostSettings.SeqServerUrl}': '{text}' is not an http or https URL.", StartupFailure.ExitCodeBadOptions),
        };

    /// <summary>
    /// Returns whether a log event is Kestrel's error for a client that disconnected while sending a body. It is filtered out, because the
    /// request's own log event already reports that.
    /// </summary>
    private static bool IsAbortedUpload(LogEvent logEvent) =>
        logEvent.Exception is InvalidOperationException { Message: "Reading is already in progress." };

    /// <summary>
    /// Returns whether a log event is one of the two stack traces that the framework logs for a failed start. They are filtered out,
    /// because <see cref="HostRunner"/> reports the failure instead.
    /// </summary>
    private static bool IsStartFailure(LogEvent logEvent) =>
        logEvent.Exception is not null && logEvent.MessageTemplate.Text is "Hosting failed to start" or "Unable to start Kestrel.";
}
