using System.Text.Json.Nodes;
using DaprDynamo.Portal.Tests.Browser;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.Portal.Tests.Packaging;

/// <summary>
/// Tests the container images, built from a clean copy of the sources. Their files are unpacked and run as ordinary processes, so no
/// container runtime is needed.
/// </summary>
[Trait("Check", "Release")]
[Collection(Artifact.Collection)]
public sealed class ContainerImageTests(BrowserFixture browser) : IClassFixture<BrowserFixture>, IDisposable
{
    private readonly TempFolder _folder = new();

    [Fact]
    public async Task Images_of_node_and_portal_work_together_as_a_non_root_user()
    {
        Needs.Linux("it runs the files of a Linux image");
        Needs.Chromium();
        Needs.DockerRegistry();
        await using var registry = await ImageRegistry.StartAsync(_folder.Path);
        await PublishAsync(registry, "DaprDynamo.Node", "DaprDynamo.Portal");
        var nodeImage = await UnpackAsync(registry, "daprdynamo-node", "Dynamo__DataDirectory", ["5081/tcp", "6081/tcp"]);
        var portalImage = await UnpackAsync(registry, "daprdynamo-portal", "Portal__DataDirectory", ["5080/tcp"]);
        var port = LoopbackPorts.FindFreeRange(2);
        var nodeUrl = $"http://127.0.0.1:{port}";
        var portalUrl = $"http://127.0.0.1:{port + 1}";

        await using var node = nodeImage.Start(nodeUrl);
        await using var portal = portalImage.Start(portalUrl, $"--Portal:Nodes:0={nodeUrl}");
        await Artifact.WaitUntilReadyAsync(node, nodeUrl);
        await Artifact.WaitUntilReadyAsync(portal, portalUrl);

        await Artifact.AssertPortalWorksAsync(browser, portalUrl);
        Assert.NotEmpty(Directory.GetFileSystemEntries(nodeImage.DataFolder));
        Assert.True(File.Exists(Path.Combine(portalImage.DataFolder, "history.db")));
    }

    public void Dispose() => _folder.Dispose();

    private static async Task PublishAsync(ImageRegistry registry, params string[] projects)
    {
        using var tree = new CleanTree();
        foreach (var project in projects)
        {
            await tree.DotnetAsync(
                [
                    "publish", $"src/{project}", "-t:PublishContainer",
                    $"-p:ContainerRegistry={registry.Name}", $"-p:ContainerBaseImage={registry.BaseImage}",
                ],
                new() { ["DOTNET_CONTAINER_INSECURE_REGISTRIES"] = registry.Name });
        }
    }

    /// <summary>Unpacks an image and checks its configuration.</summary>
    private async Task<UnpackedImage> UnpackAsync(ImageRegistry registry, string name, string dataVariable, string[] ports)
    {
        var root = Directory.CreateDirectory(Path.Combine(_folder.Path, name)).FullName;
        var configuration = (await registry.UnpackAsync(name, PortalHost.Version, root))["config"]!;
        var variables = configuration["Env"]!.AsArray()
            .Select(variable => ((string)variable!).Split('=', 2))
            .ToDictionary(pair => pair[0], pair => pair[1]);

        Assert.Equal("1654", (string?)configuration["User"]);
        Assert.Equal(ports, configuration["ExposedPorts"]!.AsObject().Select(port => port.Key).Order());
        Assert.Equal(PortalHost.Version, (string?)configuration["Labels"]!["org.opencontainers.image.version"]);
        Assert.Equal(ports[0], $"{variables["ASPNETCORE_HTTP_PORTS"]}/tcp");
        Assert.StartsWith("/home/app/", variables[dataVariable], StringComparison.Ordinal);
        return new UnpackedImage(root, configuration, dataVariable, root + variables[dataVariable]);
    }

    private sealed record UnpackedImage(string Root, JsonNode Configuration, string DataVariable, string DataFolder)
    {
        /// <summary>Runs the image's entry point, with its paths below <see cref="Root"/>.</summary>
        internal ChildProcess Start(string url, params string[] arguments)
        {
            var command = Configuration["Entrypoint"]!.AsArray().Select(part => (string)part!).ToList();
            var variables = new Dictionary<string, string> { [DataVariable] = DataFolder, ["ASPNETCORE_URLS"] = url };
            var workingDirectory = Root + (string)Configuration["WorkingDir"]!;
            return ChildProcess.StartProgram(command[1], command[0], [Root + command[1], .. arguments], workingDirectory, variables);
        }
    }
}
