using System.Net;
using System.Net.Sockets;
using DaprDynamo.HostTests.Tool;
using DaprDynamo.LocalCluster.Configuration;
using DaprDynamo.LocalCluster.Nodes;
using DaprDynamo.ServiceDefaults.Startup;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.IntegrationTests.LocalCluster;

/// <summary>When the local cluster cannot start, the tool prints one clear message and no stack trace.</summary>
[Trait("Tier", "Release")]
public sealed class LocalClusterErrorTests : IDisposable
{
    private const int NodeCount = 5;

    private readonly TempFolder _folder = new();

    [Fact]
    public async Task Help_lists_every_option()
    {
        var (exitCode, text) = await RunAsync("--help");

        Assert.Equal(0, exitCode);
        Assert.All(["--nodes", "--port", "--data", "--ephemeral", "join", "leave"],
            option => Assert.Contains(option, text, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(0)] // The portal's port.
    [InlineData(NodeCount)]
    public async Task Port_in_use_is_reported_with_the_port(int offset)
    {
        var port = LoopbackPorts.FindFreeRange(NodeCount + 1);
        using var occupant = new TcpListener(IPAddress.Loopback, port + offset);
        occupant.Start();

        var (exitCode, text) = await RunAsync("--nodes", $"{NodeCount}", "--port", $"{port}", "--ephemeral");

        Assert.NotEqual(0, exitCode);
        var linesWithPort = text.Split('\n').Where(line => line.Contains($"{port + offset}", StringComparison.Ordinal)).ToList();
        Assert.True(linesWithPort.Count == 1, $"Expected one line with port {port + offset}:\n{text}");
        ShouldShowNoStackTrace(text);
    }

    [Fact]
    public async Task Non_numeric_node_count_is_reported_without_a_stack_trace()
    {
        var (exitCode, text) = await RunAsync("--nodes", "many", "--ephemeral");

        Assert.NotEqual(0, exitCode);
        Assert.Contains("nodes", text, StringComparison.Ordinal);
        ShouldShowNoStackTrace(text);
    }

    [Theory]
    [InlineData("--nodez", "5")]
    [InlineData("--nodes", "0")]
    [InlineData("--nodes", "-1")]
    [InlineData("--nodes", "many")]
    [InlineData("--nodes", "100000")]
    [InlineData("--port", "0x50")]
    [InlineData("--port", "-5")]
    [InlineData("--port", "65534")] // The nodes' ports would exceed 65535.
    [InlineData("--port", "70000")]
    [InlineData("unexpected", "words")]
    public void Invalid_option_is_rejected_by_name(string option, string value)
    {
        var errors = ToolRun.CreateCommandTree().Parse([option, value, "--ephemeral"]).Errors;

        Assert.Contains(errors, error => error.Message.Contains(option.TrimStart('-'), StringComparison.OrdinalIgnoreCase));
    }

    [Fact]
    public async Task Unusable_data_folder_is_reported()
    {
        var file = Path.Combine(_folder.Path, "file");
        await File.WriteAllTextAsync(file, "in the way");
        var port = LoopbackPorts.FindFreeRange(NodeCount + 1);

        var (exitCode, text) = await RunAsync("--nodes", $"{NodeCount}", "--port", $"{port}", "--data", Path.Combine(file, "data"));

        Assert.NotEqual(0, exitCode);
        Assert.Contains(file, text, StringComparison.Ordinal);
        ShouldShowNoStackTrace(text);
    }

    [Theory]
    [InlineData("3")]
    [InlineData("[{\"number\":1},{\"number\":2},{\"number\":4,\"zone\":\"b\"}]")]
    public void Node_count_that_differs_from_the_one_saved_in_the_data_folder_is_rejected(string nodeList)
    {
        var rejected = Assert.Throws<StartupFailureException>(() => OpenFolder(nodeList, isNodesGiven: true));

        Assert.Contains("3 nodes", rejected.Message, StringComparison.Ordinal);
        Assert.Contains("--data", rejected.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("")]
    [InlineData("0")]
    [InlineData("[]")]
    [InlineData("[{\"number\":1},{\"number\":1}]")]
    [InlineData("[{\"number\":33}]")]
    [InlineData("[null]")]
    [InlineData("five")]
    public void Corrupt_nodes_file_fails_startup_with_an_error_that_names_it(string nodeList)
    {
        var rejected = Assert.Throws<StartupFailureException>(() => OpenFolder(nodeList, isNodesGiven: false));

        Assert.Contains(Path.Combine(_folder.Path, "nodes"), rejected.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("join")]
    [InlineData("leave", "node-2")]
    public async Task Join_and_leave_fail_without_a_running_cluster(params string[] arguments)
    {
        var port = LoopbackPorts.FindFreeRange(1);

        var (exitCode, text) = await RunAsync([.. arguments, "--port", $"{port}"]);

        Assert.NotEqual(0, exitCode);
        Assert.Contains($"No local cluster responded at http://127.0.0.1:{port}.", text, StringComparison.Ordinal);
        ShouldShowNoStackTrace(text);
    }

    /// <summary>Opens a data folder whose node list has this content.</summary>
    private void OpenFolder(string nodeList, bool isNodesGiven)
    {
        File.WriteAllText(Path.Combine(_folder.Path, "nodes"), nodeList);
        ClusterFolder.Open(
            new LocalClusterOptions { NodeCount = NodeCount, IsNodeCountSpecified = isNodesGiven, Port = 1, DataDirectory = _folder.Path });
    }

    private static void ShouldShowNoStackTrace(string text)
    {
        Assert.DoesNotContain("   at ", text, StringComparison.Ordinal);
        Assert.DoesNotContain("Unhandled exception", text, StringComparison.Ordinal);
    }

    private Task<(int ExitCode, string Text)> RunAsync(params string[] arguments) => LocalClusterProcess.RunAsync(_folder, arguments);

    /// <inheritdoc/>
    public void Dispose() => _folder.Dispose();
}
