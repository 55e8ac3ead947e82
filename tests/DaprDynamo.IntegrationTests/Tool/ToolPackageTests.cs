using System.Text.RegularExpressions;
using DaprDynamo.IntegrationTests.LocalCluster;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.IntegrationTests.Tool;

/// <summary>The tool as users get it: packed, installed from its package alone, and run outside the source.</summary>
[Trait("Check", "Release")]
[Collection(PublishedProgramTests.Publishing)]
public sealed partial class ToolPackageTests : IDisposable
{
    private readonly TempFolder _folder = new();

    [Fact]
    public async Task Installed_tool_starts_a_cluster_with_its_portal()
    {
        // Tests lie in bin/{configuration}/{framework}, and the tool was built together with them.
        var configuration = Directory.GetParent(AppContext.BaseDirectory.TrimEnd(Path.DirectorySeparatorChar))!.Name;
        var (packages, installed) = (Path.Combine(_folder.Path, "packages"), Path.Combine(_folder.Path, "installed"));
        await RunAsync(
            "dotnet", "pack", Path.Combine(Programs.RepositoryRoot, "src", "DaprDynamo.LocalCluster"), "--no-build", "--configuration", configuration, "--output", packages, "-nodeReuse:false");
        // From this source and no other: a released package of the same name is another one.
        await RunAsync("dotnet", "tool", "install", "DaprDynamo", "--tool-path", installed, "--source", packages);

        var tool = Path.Combine(installed, "daprdynamo");
        Assert.Contains("Exit codes:", await RunAsync(tool), StringComparison.Ordinal);
        var port = LoopbackPorts.FreeRange(2);
        await using var cluster = ChildProcess.StartProgram("cluster", tool, ["start", "--nodes", "1", "--port", $"{port}", "--data", Path.Combine(_folder.Path, "data")], _folder.Path);
        await LocalClusterProcess.WaitUntilReadyAsync(cluster);

        await RunAsync(tool, "put", "cart", """["milk"]""", "--port", $"{port}");
        Assert.Equal("""["milk"]""", await RunAsync(tool, "get", "cart", "--port", $"{port}"));
        Assert.Equal("cart", await RunAsync(tool, "list", "--port", $"{port}"));
        await ShouldServeThePortalAsync(new Uri($"http://127.0.0.1:{port}/"));

        cluster.SendInterrupt();
        Assert.Equal(0, await cluster.WaitForExitAsync());
    }

    /// <inheritdoc/>
    public void Dispose() => _folder.Dispose();

    private static async Task ShouldServeThePortalAsync(Uri portal)
    {
        using var http = new HttpClient { Timeout = Patience.Max };
        var styles = StyleSheet().Matches(await http.GetStringAsync(portal)).Select(match => match.Groups[1].Value).ToList();

        Assert.NotEmpty(styles);
        foreach (var style in styles)
        {
            Assert.Contains("{", await http.GetStringAsync(new Uri(portal, style)), StringComparison.Ordinal);
        }
    }

    private async Task<string> RunAsync(string program, params string[] arguments)
    {
        await using var process = ChildProcess.StartProgram(program, program, arguments, _folder.Path, new Dictionary<string, string> { ["DAPRDYNAMO_CONFIG"] = Path.Combine(_folder.Path, "config.json") });
        Assert.True(await process.WaitForExitAsync() == 0, $"{string.Join(' ', arguments)}\n{process.Output}");
        return process.Output.ToString();
    }

    [GeneratedRegex("href=\"([^\"]+\\.css)\"", RegexOptions.CultureInvariant)]
    private static partial Regex StyleSheet();
}
