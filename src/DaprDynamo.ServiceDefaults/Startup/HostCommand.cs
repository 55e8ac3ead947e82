using System.CommandLine;
using System.Diagnostics.CodeAnalysis;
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
    private static readonly HostArgument[] LoggingArguments = [new("--Serilog"), new("--Seq")];

    /// <summary>Runs the host, unless the arguments request help or the version, or contain an unknown argument.</summary>
    /// <typeparam name="TOptions">The host's settings.</typeparam>
    /// <param name="args">The arguments: settings such as <c>--Dynamo:NodeId=node-1</c>.</param>
    /// <param name="description">The program's description for <c>--help</c>.</param>
    /// <param name="section">The section of the settings.</param>
    /// <param name="run">Runs the host and returns the exit code.</param>
    /// <param name="arguments">The host's other arguments, such as <see cref="HostArgument.Http"/>.</param>
    /// <returns>The exit code: 2 for an unknown argument.</returns>
    public static async Task<int> RunAsync<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.All)] TOptions>(
        string[] args, string description, string section, Func<Task<int>> run, params IReadOnlyList<HostArgument> arguments)
        where TOptions : new()
    {
        if (args.Any(arg => arg is "--help" or "-h" or "-?" or "--version"))
        {
            return await CreateHelpCommand(description, arguments, SettingDescription.OfOptions<TOptions>(section))
                .Parse(args.Where(arg => arg.StartsWith('-') && !arg.Contains(':', StringComparison.Ordinal)).ToArray()).InvokeAsync();
        }

        if (FindUnknownArgument(args, [new($"--{section}"), .. LoggingArguments, .. arguments]) is { } unknown)
        {
            await Console.Error.WriteLineAsync($"Unknown argument '{unknown}'. See --help.");
            return StartupFailure.ExitCodeBadOptions;
        }

        NativeGcVariables.RestartIfIgnored(args);
        return await run();
    }

    private static RootCommand CreateHelpCommand(
        string description, IReadOnlyList<HostArgument> arguments, IReadOnlyList<SettingDescription> settings)
    {
        var command = new RootCommand(description);
        foreach (var argument in arguments.Where(static argument => argument.Description is not null))
        {
            Option option = argument.IsSwitch ? new Option<bool>(argument.Name) : new Option<string>(argument.Name);
            option.Description = argument.Description;
            command.Add(option);
        }

        foreach (var setting in settings)
        {
            command.Add(new Option<string>($"--{setting.Key}")
            {
                Description = setting.Summary.Replace("`", "", StringComparison.Ordinal),
                DefaultValueFactory = setting.Default.Length > 0 ? _ => setting.Default : null,
            });
        }

        return command;
    }

    /// <summary>
    /// Returns the first argument that is not a flag, a setting or a setting's value; null if there is none. Keys within the host's section
    /// are checked later, by options validation.
    /// </summary>
    private static string? FindUnknownArgument(string[] args, HostArgument[] known)
    {
        for (var i = 0; i < args.Length; i++)
        {
            var text = args[i];
            if (Array.Find(known, argument => argument.Matches(text)) is not { } match)
            {
                return text;
            }

            if (!match.IsSwitch && !text.Contains('=', StringComparison.Ordinal))
            {
                // Skip the next argument, because it is this setting's value.
                i++;
            }
        }

        return null;
    }
}
