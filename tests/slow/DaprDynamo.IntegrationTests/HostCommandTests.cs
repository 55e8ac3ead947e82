using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.IntegrationTests;

/// <summary>Tests how the node and the portal handle <c>--help</c> and unknown command-line arguments.</summary>
public sealed class HostCommandTests : IDisposable
{
    private readonly TempFolder _folder = new();

    [Theory]
    [InlineData("DaprDynamo.Node.dll", "--Dynamo:NodeId")]
    [InlineData("DaprDynamo.Portal.dll", "--Portal:Nodes:0")]
    public async Task Help_lists_the_settings_without_starting_the_host(string program, string setting)
    {
        var (exitCode, text) = await RunAsync(program, "--help");

        Assert.Equal(0, exitCode);
        Assert.Contains(setting, text, StringComparison.Ordinal);
        Assert.Empty(Directory.EnumerateDirectories(_folder.Path));
    }

    [Theory]
    [InlineData("--nodeid=x")]
    [InlineData("--Dynamo:NodeIdd=x")]
    [InlineData("start")]
    public async Task Unknown_argument_is_rejected_by_name(string argument)
    {
        var (exitCode, text) = await RunAsync("DaprDynamo.Node.dll", argument);

        Assert.Equal(2, exitCode);
        Assert.Contains(argument.Split('=')[0].TrimStart('-'), text, StringComparison.Ordinal);
        Assert.Single(text.Split('\n', StringSplitOptions.RemoveEmptyEntries));
    }

    /// <inheritdoc/>
    public void Dispose() => _folder.Dispose();

    private async Task<(int ExitCode, string Text)> RunAsync(string program, string argument)
    {
        await using var process = ChildProcess.Start(program, program, [argument], _folder.Path);
        return (await process.WaitForExitAsync(), process.Output.ToString());
    }
}
