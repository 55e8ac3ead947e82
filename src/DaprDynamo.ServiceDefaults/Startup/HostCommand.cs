using System.CommandLine;
using DaprDynamo.ServiceDefaults.Options;

namespace DaprDynamo.ServiceDefaults.Startup;

/// <summary>Handles a host's command line: accepts settings, lists them for <c>--help</c>, and rejects unknown arguments.</summary>
public static class HostCommand
{
    /// <summary>
    /// An argument that stops a host from watching its settings files. Settings are read only once, and each watcher would use one of the
    /// few inotify instances that Linux allows per user.
    /// </summary>
    public const string DisableConfigReloadArgument = "--hostBuilder:reloadConfigOnChange=false";

    // The settings that the logging libraries read, outside the host's own section.
    private static readonly string[] LoggingKeys = ["Serilog", "Seq"];

    // The additional settings of a host that listens for HTTP requests.
    private static readonly string[] HttpKeys =
        ["urls", "http_ports", "https_ports", "environment", HostSettings.AllowedHosts, HostSettings.AllowedOrigins, "Kestrel"];

    /// <summary>Runs the host, unless the arguments request help or the version, or contain an unknown argument.</summary>
    /// <typeparam name="TOptions">The host's settings.</typeparam>
    /// <param name="args">The arguments: settings such as <c>--Dynamo:NodeId=node-1</c>.</param>
    /// <param name="description">The program's description for <c>--help</c>.</param>
    /// <param name="section">The section of the settings.</param>
    /// <param name="run">Runs the host and returns the exit code.</param>
    /// <param name="switches">The host's additional flags, which take no value, and their descriptions.</param>
    /// <returns>The exit code: 2 for an unknown argument.</returns>
    public static Task<int> RunAsync<TOptions>(
        string[] args, string description, string section, Func<Task<int>> run, params (string Name, string Description)[] switches)
        where TOptions : new() =>
        RunAsync<TOptions>(args, description, section, run, servesHttp: true, switches);

    /// <summary>Like <c>RunAsync</c>, for a host without an HTTP port. Arguments such as <c>--urls</c> count as unknown.</summary>
    public static Task<int> RunWithoutHttpAsync<TOptions>(string[] args, string description, string section, Func<Task<int>> run)
        where TOptions : new() =>
        RunAsync<TOptions>(args, description, section, run, servesHttp: false, switches: []);

    private static async Task<int> RunAsync<TOptions>(
        string[] args,
        string description,
        string section,
        Func<Task<int>> run,
        bool servesHttp,
        (string Name, string Description)[] switches)
        where TOptions : new()
    {
        ArgumentNullException.ThrowIfNull(run);
        if (args.Any(arg => arg is "--help" or "-h" or "-?" or "--version"))
        {
            return await CreateHelpCommand<TOptions>(description, section, servesHttp, switches)
                .Parse(args.Where(arg => arg.StartsWith('-') && !arg.Contains(':', StringComparison.Ordinal)).ToArray()).InvokeAsync();
        }

        string[] settingKeys = [section, .. LoggingKeys, .. servesHttp ? HttpKeys : []];
        if (FindUnknownArgument(args, switches, settingKeys) is { } unknown)
        {
            await Console.Error.WriteLineAsync($"Unknown argument '{unknown}'. See --help.");
            return StartupFailure.ExitCodeBadOptions;
        }

        return await run();
    }

    private static RootCommand CreateHelpCommand<TOptions>(
        string description, string section, bool servesHttp, (string Name, string Description)[] switches)
        where TOptions : new()
    {
        var command = new RootCommand(description);
        if (servesHttp)
        {
            command.Add(new Option<string>("--urls") { Description = "Address to listen on, such as http://127.0.0.1:5000." });
        }

        foreach (var (name, meaning) in switches)
        {
            command.Add(new Option<bool>(name) { Description = meaning });
        }

        foreach (var setting in CreateOptionsForSettings<TOptions>(section))
        {
            command.Add(setting);
        }

        return command;
    }

    /// <summary>
    /// Returns the first argument that is not a flag, a setting or a setting's value; null if there is none. Keys within the host's section
    /// are checked later, by options validation.
    /// </summary>
    private static string? FindUnknownArgument(string[] args, (string Name, string Description)[] switches, string[] settingKeys)
    {
        for (var i = 0; i < args.Length; i++)
        {
            var key = args[i].Split('=')[0];
            var isSwitch = switches.Any(known => known.Name == key);
            var isSetting = key.StartsWith("--", StringComparison.Ordinal)
                && settingKeys.Contains(key[2..].Split(':')[0], StringComparer.OrdinalIgnoreCase);
            if (!isSwitch && !isSetting)
            {
                return args[i];
            }

            if (!isSwitch && !args[i].Contains('=', StringComparison.Ordinal))
            {
                // Skip the next argument, because it is this setting's value.
                i++;
            }
        }

        return null;
    }

    private static IEnumerable<Option> CreateOptionsForSettings<TOptions>(string section)
        where TOptions : new()
    {
        foreach (var setting in SettingDescription.OfOptions<TOptions>(section))
        {
            var summary = setting.Summary.Replace("`", "", StringComparison.Ordinal);
            var option = new Option<string>($"--{setting.Key}") { Description = summary };
            if (setting.Default.Length > 0)
            {
                option.DefaultValueFactory = _ => setting.Default;
            }

            yield return option;
        }
    }
}
