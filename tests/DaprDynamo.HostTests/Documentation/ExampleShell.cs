using System.Globalization;
using System.Net;
using System.Net.Sockets;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.HostTests.Documentation;

/// <summary>
/// Runs a documentation page's commands unchanged in bash, and checks each response against the one that the page states. Variables carry
/// over from one command to the next. Only sed and curl are available, and curl connects only to the test's servers, whatever host a URL
/// names.
/// </summary>
internal sealed class ExampleShell : IAsyncDisposable
{
    private readonly string _bash;
    private readonly IReadOnlyDictionary<int, int> _ports;
    private readonly string _prelude;
    private readonly TempFolder _folder;
    private readonly List<ChildProcess> _processes = [];

    // A socket that is bound but not listening. curl is sent here for any port without a test server, so that the connection is refused.
    private readonly Socket _closedPort;

    /// <summary>Creates a shell in which curl connects to the test servers instead of the documented ports.</summary>
    /// <param name="ports">Maps each port in the documentation to the port of a test server.</param>
    internal ExampleShell(IReadOnlyDictionary<int, int> ports)
    {
        Needs.Unix("a POSIX shell");
        _bash = Needs.Program("bash");
        var curl = Needs.Program("curl");
        var sed = Needs.Program("sed");
        _ports = ports;
        _folder = new TempFolder();
        _closedPort = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        _closedPort.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        var routes = string.Join(' ', ports.Select(port => $"--connect-to :{port.Key}:127.0.0.1:{port.Value}"));
        _prelude = $$"""
            set -eu -o pipefail
            PATH="$PWD"
            API_TOKEN={{ExampleServers.ApiToken}} CLUSTER_TOKEN={{ExampleServers.ClusterToken}}
            sed() { '{{sed}}' "$@"; }
            curl() { '{{curl}}' -q -sS --noproxy '*' {{routes}} --connect-to ::{{_closedPort.LocalEndPoint}} --dump-header "$headers" "$@"; }
            [ ! -e variables ] || source ./variables
            """;
    }

    /// <summary>
    /// Runs the commands in order. A streaming command keeps running, as if in a second terminal, and is checked at the end.
    /// </summary>
    internal async Task RunAsync(IEnumerable<ShellCommand> commands)
    {
        var streams = new List<Execution>();
        foreach (var command in commands)
        {
            var execution = Start(command);
            if (command.IsStream)
            {
                await Poll.UntilAsync(() => execution.Process.HasExited || execution.Status is not null, () => Explain(execution));
                streams.Add(execution);
            }
            else
            {
                var exitCode = await execution.Process.WaitForExitAsync();
                Assert.True(exitCode == 0 && command.Accepts(OutputOf(execution)), Explain(execution));
            }

            Assert.True(!command.CallsCurl || command.Accepts(execution.Status ?? 0), Explain(execution));
        }

        foreach (var stream in streams)
        {
            await Poll.UntilAsync(() => stream.Command.Accepts(OutputOf(stream)), () => Explain(stream));
            Assert.False(stream.Process.HasExited, Explain(stream));
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var process in _processes)
        {
            await process.DisposeAsync();
        }

        _closedPort.Dispose();
        _folder.Dispose();
    }

    private Execution Start(ShellCommand command)
    {
        var headers = Path.Combine(_folder.Path, $"headers-{_processes.Count}");
        var output = Path.Combine(_folder.Path, $"output-{_processes.Count}");
        var save = command.AssignedVariable is { } name ? $"declare -p {name} >>variables" : "";
        var script = $"{_prelude}\nheaders='{headers}'\nexec >'{output}'\n{command.Text}\n{save}";
        var process = ChildProcess.StartProgram(command.Location, _bash, ["-c", script], _folder.Path);
        _processes.Add(process);
        return new Execution(command, process, headers, output);
    }

    /// <summary>Returns the output with the documented ports in place of the real ones.</summary>
    private string OutputOf(Execution execution) => _ports.Aggregate(
        ReadIfPresent(execution.OutputFile).TrimEnd(),
        (output, port) => output.Replace($"127.0.0.1:{port.Value}", $"127.0.0.1:{port.Key}", StringComparison.Ordinal));

    private string Explain(Execution execution) => $"""
        {execution.Command}
        Stated: {execution.Command.Status?.ToString(CultureInfo.InvariantCulture) ?? "2xx"} {execution.Command.Output}
        Actual: {execution.Status} {OutputOf(execution)}
        {execution.Process.Output}
        Correct the command, or the comment below it. Examples can use sed and curl, and the ports {string.Join(", ", _ports.Keys)}.
        """;

    private static string ReadIfPresent(string file) => File.Exists(file) ? File.ReadAllText(file) : "";

    private sealed record Execution(ShellCommand Command, ChildProcess Process, string HeadersFile, string OutputFile)
    {
        /// <summary>The HTTP status; null until curl has received it.</summary>
        internal int? Status => ReadIfPresent(HeadersFile).Split(' ') is [_, var status, _, ..]
            ? int.Parse(status, CultureInfo.InvariantCulture)
            : null;
    }
}
