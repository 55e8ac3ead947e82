using System.Net.Sockets;
using DaprDynamo.StateStore.Protocol;
using DaprDynamo.TestKit.Processes;
using Grpc.Core;
using Grpc.Net.Client;
using Xunit;
using StateStoreClient = DaprDynamo.StateStore.Protocol.StateStore.StateStoreClient;

namespace DaprDynamo.IntegrationTests.StateStore;

/// <summary>The ways in which the tool starts the state store, and what each leaves in the sockets folder.</summary>
[Trait("Tier", "Release")]
public sealed class StateStoreCommandTests : IDisposable
{
    private readonly TempFolder _folder;

    public StateStoreCommandTests()
    {
        Needs.Unix("Dapr's pluggable components use Unix sockets");
        _folder = new();
    }

    private string SocketsFolder => Path.Combine(_folder.Path, "sockets");

    private string SocketPath => Path.Combine(SocketsFolder, "daprdynamo.sock");

    [Fact]
    public async Task One_of_two_processes_replaces_a_stale_socket_and_removes_it_at_exit()
    {
        await using (var killed = await StateStoreProcess.StartAsync(SocketsFolder))
        {
            await killed.KillAsync();
            Assert.True(File.Exists(SocketPath));
        }

        await using var first = StartTool("state-store");
        await using var second = StartTool("state-store");
        await Poll.UntilAsync(() => first.HasExited || second.HasExited, () => $"Both run.\n{first.Output}\n{second.Output}");
        var (winner, loser) = first.HasExited ? (second, first) : (first, second);

        Assert.Equal(1, await loser.WaitForExitAsync());
        Assert.Equal($"Cannot listen on {SocketPath}. Another state store is using this folder.", loser.Output.ToString());
        await Poll.UntilAsync(() => StateStoreProcess.IsServing(winner), winner.Output.ToString);
        Assert.True(File.Exists(SocketPath));
        winner.SendTerminate();
        Assert.Equal(0, await winner.WaitForExitAsync());
        Assert.False(File.Exists(SocketPath));
    }

    [Fact]
    public async Task Tool_becomes_the_state_stores_own_program_to_get_its_runtime_settings()
    {
        Needs.Linux("it reads a command line from /proc");
        await using var process = await StateStoreProcess.StartAsync(SocketsFolder, usesTool: true);

        var arguments = (await File.ReadAllTextAsync($"/proc/{process.Id}/cmdline")).Split('\0');

        Assert.Contains("DaprDynamo.StateStore.dll", arguments.Select(Path.GetFileName));
        process.SendTerminate();
        Assert.Equal(0, await process.WaitForExitAsync());
        Assert.Empty(Directory.GetFiles(SocketsFolder, "*", SearchOption.AllDirectories));
    }

    [Fact]
    public async Task Ephemeral_local_cluster_has_a_socket_and_leaves_neither_it_nor_a_token()
    {
        var port = LoopbackPorts.FindFreeRange(2);
        await using var cluster = StartTool("--nodes", "1", "--ephemeral", "--port", $"{port}", "--state-store");
        await cluster.WaitUntilClusterReadyAsync();
        Assert.True(cluster.Output.Contains($"Dapr state store: {SocketPath}") && File.Exists(SocketPath), cluster.Output.ToString());

        await SendInitAsync($"http://127.0.0.1:{port + 1}");
        Assert.True(File.Exists(Path.Combine(SocketsFolder, ".daprdynamo", "components.json")));
        cluster.SendInterrupt();

        Assert.Equal(0, await cluster.WaitForExitAsync());
        Assert.Empty(Directory.GetFiles(SocketsFolder, "*", SearchOption.AllDirectories));
    }

    [Theory]
    [InlineData("--help", 0, "--StateStore:SocketGroup")]
    [InlineData("--urls=http://127.0.0.1:0", 2, "Unknown argument '--urls")]
    [InlineData("--StateStore:Nodes=x", 2, "unknown setting 'StateStore:Nodes'")]
    public async Task Help_and_wrong_arguments_create_no_socket(string argument, int exitCode, string text)
    {
        await using var process = StartTool("state-store", argument);

        Assert.Equal(exitCode, await process.WaitForExitAsync());
        Assert.Contains(text, process.Output.ToString(), StringComparison.Ordinal);
        Assert.False(Directory.Exists(SocketsFolder));
    }

    public void Dispose() => _folder.Dispose();

    /// <summary>Initializes a component as a sidecar does.</summary>
    private async Task SendInitAsync(string node)
    {
        using var handler = new SocketsHttpHandler
        {
            UseProxy = false,
            ConnectCallback = async (_, cancellationToken) =>
            {
                var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
                await socket.ConnectAsync(new UnixDomainSocketEndPoint(SocketPath), cancellationToken);
                return new NetworkStream(socket, ownsSocket: true);
            },
        };
        using var channel = GrpcChannel.ForAddress("http://localhost", new() { HttpHandler = handler });

        // Without the wait, Init fails if the node is slow to respond on a busy machine.
        var request = new InitRequest
        {
            Metadata = new() { Entries = { ["nodes"] = node, ["apiToken"] = "secret", ["initWaitSeconds"] = "60" } },
        };
        await new StateStoreClient(channel).InitAsync(request, new Metadata { { "x-component-instance", "statestore" } });
    }

    private ChildProcess StartTool(params string[] arguments) =>
        ChildProcess.Start("tool", "DaprDynamo.LocalCluster.dll", arguments, _folder.Path, StateStoreProcess.VariablesFor(SocketsFolder));
}
