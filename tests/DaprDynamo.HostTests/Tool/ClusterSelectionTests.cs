using DaprDynamo.HostTests.Backups;
using DaprDynamo.Tool.Clients;
using DaprDynamo.Tool.Output;
using DaprDynamo.Tool.Settings;
using Xunit;
using static DaprDynamo.TestKit.Backups.Samples;

namespace DaprDynamo.HostTests.Tool;

/// <summary>Tests that a command does not change a cluster that the user has not meant.</summary>
public sealed class ClusterSelectionTests(InterruptionTests.OneNode node) : IClassFixture<InterruptionTests.OneNode>, IDisposable
{
    private readonly ToolRun _tool = new();
    private readonly string _prefix = NewPrefix();

    [Fact]
    public async Task Empty_address_variable_does_not_select_the_saved_cluster()
    {
        await node.Client.CreateAsync($"{_prefix}a", 1);
        (await _tool.RunAsync("config", "set", "address", node.Address.ToString())).ShouldSucceed();
        _tool.Environment[ClusterConnectionSettings.AddressVariable] = "";

        var result = (await _tool.RunAsync("delete", "--prefix", _prefix, "--yes")).ShouldEndWith(ExitCodes.BadArguments);

        Assert.Contains(ClusterConnectionSettings.AddressVariable, result.Messages, StringComparison.Ordinal);
        Assert.Single(await ReadClusterAsync(node.Client, _prefix));
    }

    [Fact]
    public void Empty_path_variable_does_not_select_the_default_settings()
    {
        var failure = Assert.Throws<ToolException>(() => SettingsFile.Find(name => name == SettingsFile.PathVariable ? "" : null));

        Assert.Equal(ExitCodes.BadArguments, failure.ExitCode);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Confirmation_names_the_cluster(bool isInTerminal)
    {
        await node.Client.CreateAsync($"{_prefix}a", 1);
        (await _tool.RunAsync("config", "set", "address", node.Address.ToString())).ShouldSucceed();
        _tool.IsInTerminal = isInTerminal;

        var result = await _tool.RunAsync("n\n", ["delete", "--prefix", _prefix]);

        Assert.Contains(node.Address.Authority, result.Messages, StringComparison.Ordinal);
        Assert.Single(await ReadClusterAsync(node.Client, _prefix));
    }

    public void Dispose() => _tool.Dispose();
}
