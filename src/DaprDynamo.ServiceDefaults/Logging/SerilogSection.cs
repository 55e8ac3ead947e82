using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Reflection;
using System.Text;
using DaprDynamo.ServiceDefaults.Startup;
using Microsoft.Extensions.Configuration;
using Serilog;
using Serilog.Core;
using Serilog.Debugging;
using Serilog.Settings.Configuration;

namespace DaprDynamo.ServiceDefaults.Logging;

/// <summary>
/// Applies settings of the <c>Serilog</c> section with the sinks that the programs include. Serilog skips an entry that names any other
/// sink, and says so only in its debugging output.
/// </summary>
internal static class SerilogSection
{
    internal const string Name = "Serilog";

    private const string SinksAreKept = "Native.props keeps the sinks whole. NodeProgramTests configures each sink.";
    private const string IncludedSinks = "This program includes the sinks Console, Debug, File and Seq.";

    private static readonly Assembly[] SinkAssemblies =
    [
        typeof(LoggerConfiguration).Assembly,
        typeof(ConsoleLoggerConfigurationExtensions).Assembly, typeof(LoggerSinkConfigurationDebugExtensions).Assembly,
        typeof(FileLoggerConfigurationExtensions).Assembly, typeof(SeqLoggerConfigurationExtensions).Assembly,
    ];

    // These have no sinks, so a native program keeps too little of them to load them.
    private static readonly string[] HostingAssemblyNames =
        ["Serilog.AspNetCore", "Serilog.Extensions.Hosting", "Serilog.Extensions.Logging", "Serilog.Settings.Configuration"];

    // The debugging output belongs to the process, which may start several hosts concurrently.
    private static readonly Lock SelfLogLock = new();

    /// <summary>Writes one line to standard error for each entry that Serilog skips. That does not prevent the start.</summary>
    /// <param name="includes">Selects the settings by their keys.</param>
    /// <param name="onLevelSwitchCreated">Receives each named level switch.</param>
    /// <exception cref="StartupFailureException">A setting names a missing assembly or type, or has an invalid value.</exception>
    [DynamicDependency(DynamicallyAccessedMemberTypes.PublicProperties, typeof(Encoding))]
    [DynamicDependency(DynamicallyAccessedMemberTypes.PublicProperties, typeof(CultureInfo))]
    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = SinksAreKept)]
    [UnconditionalSuppressMessage("AOT", "IL3050", Justification = SinksAreKept)]
    internal static void Apply(
        LoggerConfiguration logger,
        IConfiguration configuration,
        Func<string, bool> includes,
        Action<string, LoggingLevelSwitch> onLevelSwitchCreated)
    {
        var settings = new ConfigurationBuilder()
            .AddInMemoryCollection(configuration.GetSection(Name).AsEnumerable().Where(setting => includes(setting.Key))).Build();
        try
        {
            // With a list of assemblies, Serilog no longer reads 'Using'.
            var used = settings.GetSection($"{Name}:Using").GetChildren().Select(static entry => entry.Value ?? "")
                .Except(HostingAssemblyNames, StringComparer.OrdinalIgnoreCase).Select(Assembly.Load);
            var reader = new ConfigurationReaderOptions([.. SinkAssemblies.Union(used)]) { OnLevelSwitchCreated = onLevelSwitchCreated };
            foreach (var message in CaptureSelfLog(() => logger.ReadFrom.Configuration(settings, reader)))
            {
                // The message starts with a timestamp, and may end with a list of all configuration methods.
                var reason = message[(message.IndexOf(' ', StringComparison.Ordinal) + 1)..].Split(" Candidate methods")[0];
                Console.Error.WriteLine($"Error: an entry in the section '{Name}' is invalid, and is ignored. {reason} {IncludedSinks}");
            }
        }
        catch (Exception invalid) when (invalid is not OutOfMemoryException)
        {
            var reason = invalid.GetBaseException().Message.ReplaceLineEndings(" ").Trim().TrimEnd('.');
            var hint = invalid is FileNotFoundException ? $" {IncludedSinks}" : "";
            throw new StartupFailureException($"Invalid section '{Name}': {reason}.{hint}", StartupFailure.ExitCodeBadOptions);
        }
    }

    private static List<string> CaptureSelfLog(Action action)
    {
        List<string> messages = [];
        var threadId = Environment.CurrentManagedThreadId;
        lock (SelfLogLock)
        {
            SelfLog.Enable(message =>
            {
                // The sinks of running hosts report their failures on other threads.
                if (Environment.CurrentManagedThreadId == threadId)
                {
                    messages.Add(message);
                }
            });
            try
            {
                action();
            }
            finally
            {
                SelfLog.Disable();
            }
        }

        return messages;
    }
}
