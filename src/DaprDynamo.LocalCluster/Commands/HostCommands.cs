using System.CommandLine;
using DaprDynamo.Node;
using DaprDynamo.Node.Configuration;
using DaprDynamo.Portal;
using DaprDynamo.Portal.Configuration;
using DaprDynamo.ServiceDefaults.Options;
using DaprDynamo.StateStore;
using DaprDynamo.StateStore.Configuration;

namespace DaprDynamo.LocalCluster.Commands;

/// <summary>
/// The <c>node</c>, <c>portal</c> and <c>state-store</c> commands, which run those programs by calling their entry points. Each program
/// parses its own arguments and handles Ctrl-C, so the command definitions here only provide help and tab completion.
/// </summary>
internal static class HostCommands
{
    private const string NodeName = "node";
    private const string PortalName = "portal";
    private const string StateStoreName = "state-store";

    // The settings that --help and tab completion list. Reading them parses XML documentation, which most calls of the tool can skip.
    private static readonly Lazy<SettingDescription[]> NodeSettings = ReadLazily<NodeOptions>(NodeOptions.Section);
    private static readonly Lazy<SettingDescription[]> PortalSettings = ReadLazily<PortalOptions>(PortalOptions.Section);
    private static readonly Lazy<SettingDescription[]> StateStoreSettings = ReadLazily<StateStoreOptions>(StateStoreOptions.Section);

    /// <summary>Runs the node, the portal or the state store if the first argument names it.</summary>
    /// <returns>The program's exit code; null if the arguments select another command or ask for help.</returns>
    internal static int? TryRun(string[] args) => args switch
    {
        _ when args.Any(arg => arg is "--help" or "-h" or "-?") => null,
        [NodeName, .. var settings] => Run(typeof(NodeHost), settings),
        [PortalName, .. var settings] => Run(typeof(PortalHost), settings),
        [StateStoreName, .. var settings] => RunStateStore(settings),
        _ => null,
    };

    /// <summary>Returns false if the first argument names a command that only calls a cluster.</summary>
    internal static bool MayMentionSettings(string[] args) =>
        args is not [[>= 'a' and <= 'z', ..] and not (NodeName or PortalName or StateStoreName or "start"), ..];

    /// <param name="withSettings">Whether the commands get an option for each setting.</param>
    internal static Command[] CreateAll(bool withSettings)
    {
        var node = Create(
            NodeName,
            "Runs a single storage node. Use this command to build a cluster across several machines.",
            Listed(NodeSettings),
            CreateUrls());
        var portal = Create(PortalName, "Runs the portal of a cluster.", Listed(PortalSettings), CreateUrls());
        portal.Add(new Option<bool>("--read-only") { Description = "Disable all changes through the portal." });
        var stateStore = Create(
            StateStoreName,
            "Runs the Dapr state store component 'state.daprdynamo' for this machine's sidecars.",
            Listed(StateStoreSettings));
        return [node, portal, stateStore];

        SettingDescription[] Listed(Lazy<SettingDescription[]> settings) => withSettings ? settings.Value : [];
    }

    private static Lazy<SettingDescription[]> ReadLazily<TOptions>(string section)
        where TOptions : class, new() => new(() => [.. SettingDescription.OfOptions<TOptions>(section)]);

    private static Option<string> CreateUrls() =>
        new("--urls") { Description = "Address to listen on, such as http://127.0.0.1:5000.", HelpName = "url" };

    private static int RunStateStore(string[] settings)
    {
        StateStoreLauncher.ReplaceCurrentProgramIfPossible(settings);
        return Run(typeof(StateStoreHost), settings);
    }

    private static int Run(Type typeInProgram, string[] settings) =>
        AppDomain.CurrentDomain.ExecuteAssemblyByName(typeInProgram.Assembly.GetName(), settings);

    private static Command Create(string name, string description, SettingDescription[] settings, Option? urls = null)
    {
        var command = new Command(name, description);
        if (urls is not null)
        {
            command.Add(urls);
        }

        foreach (var setting in settings)
        {
            var option = new Option<string>($"--{setting.Key}")
            {
                Description = setting.Summary.Replace("`", "", StringComparison.Ordinal),
                HelpName = setting.Type,
            };
            if (setting.Default.Length > 0)
            {
                option.DefaultValueFactory = _ => setting.Default;
            }

            command.Add(option);
        }

        return command;
    }
}
