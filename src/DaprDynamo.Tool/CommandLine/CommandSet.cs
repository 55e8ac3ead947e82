using System.CommandLine;
using DaprDynamo.Tool.Clients;
using DaprDynamo.Tool.Control;
using DaprDynamo.Tool.Output;
using DaprDynamo.Tool.Settings;

namespace DaprDynamo.Tool.CommandLine;

/// <summary>Adds the shared options to commands, and turns the commands' exceptions into messages and exit codes.</summary>
/// <param name="terminal">The streams and environment that commands use.</param>
/// <param name="stopping">Cancelled by Ctrl-C.</param>
internal sealed class CommandSet(Terminal terminal, CancellationToken stopping)
{
    private const int MaxPort = 65_535;

    private readonly Option<bool> _json = new("--json") { Description = "Print the result as JSON, for scripts." };
    private readonly Option<bool> _noColor = new("--no-color") { Description = "Disable colors. Setting NO_COLOR has the same effect." };
    private readonly Option<string?> _address = new("--address")
    {
        Description = "Address of a node, such as http://10.0.0.1:5081. Of several, separated by commas, one must respond. "
            + "Default: those saved with 'config set', or else the local cluster, or else the nodes that 'dapr run' started here.",
        HelpName = "url",
    };
    private readonly Option<string?> _apiToken = new("--api-token")
    {
        Description = $"Token for the key API (Dynamo:ApiToken). Other users of this machine can see command-line arguments, so prefer "
            + $"'config set' or {ClusterConnectionSettings.ApiTokenVariable}.",
        HelpName = "token",
    };
    private readonly Option<string?> _clusterToken = new("--cluster-token")
    {
        Description = $"Token for the admin API (Dynamo:ClusterToken). Other users of this machine can see command-line arguments, so "
            + $"prefer 'config set' or {ClusterConnectionSettings.ClusterTokenVariable}.",
        HelpName = "token",
    };

    /// <summary>The port of a local cluster's portal. <c>start</c> listens on it, and the other commands connect to it.</summary>
    internal Option<int> Port { get; } = CreatePortOption();

    /// <summary>The option that selects JSON output.</summary>
    internal Option<bool> Json => _json;

    /// <summary>The option of the commands that prompt before an irreversible action; see <see cref="Invocation.ConfirmAsync"/>.</summary>
    internal Option<bool> Yes { get; } = new("--yes", "-y") { Description = "Skip the confirmation prompt." };

    /// <summary>The terminal, for commands that do not need an <see cref="Invocation"/>.</summary>
    internal Terminal Terminal => terminal;

    /// <summary>The token that is cancelled when the user presses Ctrl-C.</summary>
    internal CancellationToken Stopping => stopping;

    /// <summary>Adds the shared options and an action to a command that uses the key API.</summary>
    /// <param name="command">The command, with its specific arguments and options.</param>
    /// <param name="isMutating">Whether the command writes. If so, a lost response means that the outcome is unknown.</param>
    /// <param name="run">Executes the command and returns the exit code.</param>
    internal Command ConfigureKeyApiCommand(Command command, bool isMutating, Func<Invocation, Task<int>> run) =>
        WithConnectionOptions(command, isMutating, run, _apiToken);

    /// <summary>Adds the shared options and an action to a command that uses the admin API.</summary>
    /// <inheritdoc cref="ConfigureKeyApiCommand"/>
    internal Command ConfigureAdminApiCommand(Command command, bool isMutating, Func<Invocation, Task<int>> run) =>
        WithConnectionOptions(command, isMutating, run, _clusterToken);

    /// <summary>Adds the output options and an action to a command that contacts no cluster.</summary>
    /// <inheritdoc cref="ConfigureKeyApiCommand"/>
    internal Command ConfigureCommandWithoutCluster(Command command, Func<Invocation, Task<int>> run) =>
        WithAction(command, isMutating: false, run, _json, _noColor);

    private static Option<int> CreatePortOption() => new Option<int>("--port")
    {
        Description =
            "Port of the local cluster's portal. The first node listens on this port + 1, the second on this port + 2, and so on.",
        DefaultValueFactory = _ => LocalControl.DefaultPort,
    }.InRange(1, MaxPort - LocalControl.MaxNodes);

    private Command WithConnectionOptions(Command command, bool isMutating, Func<Invocation, Task<int>> run, Option token)
    {
        command.RejectTogether(_address, Port, "Use either --address or --port, not both. --port selects a local cluster.");
        return WithAction(command, isMutating, run, _address, Port, token, _json, _noColor);
    }

    private Command WithAction(Command command, bool isMutating, Func<Invocation, Task<int>> run, params ReadOnlySpan<Option> options)
    {
        foreach (var option in options)
        {
            command.Add(option);
        }

        command.SetAction((parsed, _) => RunAsync(parsed, isMutating, run));
        return command;
    }

    private async Task<int> RunAsync(ParseResult parsed, bool isMutating, Func<Invocation, Task<int>> run)
    {
        var used = parsed.GetValue(_noColor) ? terminal with { MayUseColors = false } : terminal;
        try
        {
            var choice = new Lazy<ClusterConnectionSettings>(() => ResolveConnection(parsed));
            var api = parsed.CommandResult.Command.Options.Contains(_clusterToken) ? ClusterApi.Admin : ClusterApi.Keys;
            return await run(new Invocation(parsed, used, parsed.GetValue(_json), choice, parsed.GetValue(Port), stopping)
            {
                Api = api,
                HasLocalPort = FindGivenPort(parsed) is not null,
                IsConfirmed = parsed.GetValue(Yes),
            });
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            return ExitCodes.Interrupted;
        }
        catch (Exception exception) when (Failure.FromException(exception, isMutating) is { } failure)
        {
            if (failure.Message is not null)
            {
                await used.WriteMessageAsync(failure.Message);
            }

            return failure.ExitCode;
        }
    }

    private int? FindGivenPort(ParseResult parsed) => parsed.GetResult(Port) is { Implicit: false } ? parsed.GetValue(Port) : null;

    private ClusterConnectionSettings ResolveConnection(ParseResult parsed)
    {
        var port = FindGivenPort(parsed);
        var given = new ClusterArguments(parsed.GetValue(_address), port, parsed.GetValue(_apiToken), parsed.GetValue(_clusterToken));
        return ClusterConnectionSettings.Resolve(given, terminal.GetVariable, SettingsFile.Find(terminal.GetVariable).Read());
    }
}
