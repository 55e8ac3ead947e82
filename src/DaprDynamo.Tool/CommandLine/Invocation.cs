using System.CommandLine;
using DaprDynamo.Tool.Clients;
using DaprDynamo.Tool.Output;
using Spectre.Console;

namespace DaprDynamo.Tool.CommandLine;

/// <summary>The parsed arguments and the environment of one execution of a command.</summary>
/// <param name="Parsed">The parsed command line.</param>
/// <param name="Terminal">The streams and environment variables.</param>
/// <param name="IsJson">Whether <c>--json</c> was given.</param>
/// <param name="Connection">The address and tokens. They are resolved on first use, so that <c>config</c> can repair invalid ones.</param>
/// <param name="LocalPort">The port of the local cluster's portal. It is used only if no address is selected.</param>
/// <param name="Stopping">Cancelled by Ctrl-C.</param>
internal sealed record Invocation(
    ParseResult Parsed, Terminal Terminal, bool IsJson, Lazy<ClusterConnectionSettings> Connection, int LocalPort,
    CancellationToken Stopping)
{
    internal ClusterApi Api { get; init; }

    /// <summary>Whether <c>--port</c> was given, which selects a local cluster and no other.</summary>
    internal bool HasLocalPort { get; init; }

    /// <summary>Whether <c>--yes</c> was given.</summary>
    internal bool IsConfirmed { get; init; }

    private ClusterFinder Finder => new(LocalPort, HasLocalPort ? [] : ClusterFinder.RunFilePorts);

    internal T? ValueOf<T>(Option<T> option) => Parsed.GetValue(option);

    internal T ValueOf<T>(Argument<T> argument) => Parsed.GetValue(argument)!;

    /// <inheritdoc cref="ClusterFinder.FindAsync"/>
    internal Task<ClusterConnectionSettings> FindClusterAsync() => Finder.FindAsync(Connection.Value, Stopping);

    /// <inheritdoc cref="ClusterFinder.IsLocalClusterAsync"/>
    internal Task<bool> IsLocalClusterAsync() => Finder.IsLocalClusterAsync(Connection.Value, Stopping);

    /// <summary>Creates the clients for the selected cluster, and names the addresses that they do not use.</summary>
    /// <exception cref="ToolException">An address or a token is invalid, or the local cluster is not ready.</exception>
    internal async Task<ClusterClients> ConnectAsync()
    {
        var cluster = await ClusterClients.ConnectAsync(await FindClusterAsync(), Api, Terminal.RequestTimeoutMs, Stopping);
        foreach (var obstacle in cluster.Obstacles)
        {
            await Terminal.WriteMessageAsync($"Note: {obstacle} Using {cluster.Node.Name}.");
        }

        return cluster;
    }

    /// <summary>Prompts the user to confirm an irreversible action, unless <c>--yes</c> was given.</summary>
    /// <inheritdoc cref="Terminal.ConfirmAsync" path="/exception"/>
    internal Task ConfirmAsync(ClusterClients cluster, string question) =>
        IsConfirmed ? Task.CompletedTask : Terminal.ConfirmAsync(cluster.Name, question);

    /// <summary>Prints the result as JSON if <c>--json</c> was given, and otherwise the lines.</summary>
    internal async Task PrintAsync<T>(T result, params IEnumerable<string> lines)
    {
        foreach (var line in IsJson ? [JsonOutput.ToSingleLineJson(result)] : lines.Select(PlainText.EscapeControlCharacters))
        {
            await Terminal.Out.WriteLineAsync(line);
        }
    }

    /// <summary>Prints the result as JSON if <c>--json</c> was given, and otherwise the table.</summary>
    internal async Task PrintAsync<T>(T result, Table table)
    {
        if (IsJson)
        {
            await PrintAsync(result);
        }
        else
        {
            Terminal.Write(table);
        }
    }
}
