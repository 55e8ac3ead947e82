using DaprDynamo.BrowserTests.Packaging;
using DaprDynamo.Portal;
using DaprDynamo.SmokeTests;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.BrowserTests.Native;

/// <summary>Tests the images of the native programs. It reuses the compiler's output from <c>.ci/native</c>, which takes minutes.</summary>
[Trait("Tier", "Release")]
[Collection(Artifact.Collection)]
public sealed class NativeImageTests : IDisposable
{
    private static readonly string[] OptionsOfReleaseCheck =
        ["-p:Native=true", "-p:TrimmerSingleWarn=false", "--artifacts-path=artifacts/native"];

    private readonly TempFolder _folder = new();

    [Theory]
    [InlineData("DaprDynamo.Node", "daprdynamo-node-native")]
    [InlineData("DaprDynamo.StateStore", "daprdynamo-state-store-native")]
    public async Task Image_has_no_runtime_and_its_entry_point_starts(string project, string name)
    {
        Needs.Linux("it runs the files of a Linux image");
        Needs.DockerRegistry();
        await using var registry = await ImageRegistry.StartAsync(_folder.Path);
        var baseImage = await PublishAsync(registry, project, "-t:ComputeContainerBaseImage", "-getProperty:ContainerBaseImage");
        string[] target = [$"-p:ContainerRegistry={registry.Name}", $"-p:ContainerBaseImage={registry.BaseImage}"];
        await PublishAsync(registry, project, ["-t:PublishContainer", .. target]);
        var root = Directory.CreateDirectory(Path.Combine(_folder.Path, "root")).FullName;
        var configuration = (await registry.UnpackAsync(name, PortalHost.Version, root, isMultiArch: false))["config"]!;

        Assert.Contains("/runtime-deps:11.0-resolute-chiseled", baseImage, StringComparison.Ordinal);
        Assert.Equal("1654", (string?)configuration["User"]);
        Assert.Empty(Directory.GetFiles(root, "*.dll", SearchOption.AllDirectories));
        var entryPoint = (string)Assert.Single(configuration["Entrypoint"]!.AsArray())!;
        Dictionary<string, string> variables = new(StateStoreProcess.VariablesFor(Path.Combine(_folder.Path, "sockets")))
        {
            ["ASPNETCORE_URLS"] = "http://127.0.0.1:0",
            ["Dynamo__PeerPort"] = "0",
        };
        await using var process = ChildProcess.StartProgram(name, root + entryPoint, [], _folder.Path, variables);
        await Poll.UntilAsync(() => process.Output.Contains("Application started"), process.Output.ToString);
    }

    public void Dispose() => _folder.Dispose();

    /// <returns>The command's output.</returns>
    private static async Task<string> PublishAsync(ImageRegistry registry, string project, params string[] arguments)
    {
        await using var process = ChildProcess.StartInSourceTree(
            ["publish", $"src/{project}", .. OptionsOfReleaseCheck, .. arguments],
            Programs.RepositoryRoot,
            new Dictionary<string, string> { ["DOTNET_CONTAINER_INSECURE_REGISTRIES"] = registry.Name });
        Assert.True(await process.WaitForExitAsync(TestTimeout.LongWork) == 0, process.Output.ToString());
        return process.Output.ToString();
    }
}
