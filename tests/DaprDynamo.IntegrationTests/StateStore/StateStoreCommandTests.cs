using DaprDynamo.IntegrationTests.LocalCluster;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.IntegrationTests.StateStore;

/// <summary>The ways in which the tool starts the state store, and what each leaves in the sockets folder.</summary>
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
    public async Task Local_cluster_has_a_socket_until_it_stops_if_asked_for_one()
    {
        await using var cluster = StartTool("--nodes", "1", "--ephemeral", "--port", $"{LoopbackPorts.FindFreeRange(2)}", "--state-store");
        await LocalClusterProcess.WaitUntilReadyAsync(cluster);

        Assert.True(cluster.Output.Contains($"Dapr state store: {SocketPath}") && File.Exists(SocketPath), cluster.Output.ToString());
        cluster.SendInterrupt();
        Assert.Equal(0, await cluster.WaitForExitAsync());
        Assert.False(File.Exists(SocketPath));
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

    private ChildProcess StartTool(params string[] arguments) =>
        ChildProcess.Start("tool", "DaprDynamo.LocalCluster.dll", arguments, _folder.Path, StateStoreProcess.VariablesFor(SocketsFolder));
}
