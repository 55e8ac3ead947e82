using System.Text.Json.Nodes;
using DaprDynamo.Portal;
using DaprDynamo.SmokeTests;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.BrowserTests.Packaging;

/// <summary>
/// Tests the container images, built from a clean copy of the sources. Their files are unpacked and run as ordinary processes, so no
/// container runtime is needed.
/// </summary>
[Trait("Tier", "Release")]
[Collection(Artifact.Collection)]
public sealed class ContainerImageTests(BrowserFixture browser) : IClassFixture<BrowserFixture>, IDisposable
{
    private readonly TempFolder _folder = new();

    [Fact]
    public async Task Images_of_node_portal_and_tool_work_together_as_a_non_root_user()
    {
        Needs.Linux("it runs the files of a Linux image");
        Needs.Chromium();
        Needs.DockerRegistry();
        await using var registry = await ImageRegistry.StartAsync(_folder.Path);
        await PublishAsync(registry, "DaprDynamo.Node", "DaprDynamo.Portal", "DaprDynamo.LocalCluster", "DaprDynamo.StateStore");
        var nodeImage = await UnpackServerAsync(registry, "daprdynamo-node", "Dynamo__DataDirectory", ["5081/tcp", "6081/tcp"]);
        var portalImage = await UnpackServerAsync(registry, "daprdynamo-portal", "Portal__DataDirectory", ["5080/tcp"]);
        var toolImage = await UnpackAsync(registry, "daprdynamo-tool");
        var stateStoreImage = await UnpackAsync(registry, "daprdynamo-state-store");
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

        // Pass only arguments, as the Helm chart's backup job does.
        var backup = Path.Combine(_folder.Path, "a.backup");
        await using var tool = toolImage.Start([], "backup", backup, "--address", nodeUrl);
        Assert.True(await tool.WaitForExitAsync() == 0 && tool.Output.Contains("Backed up 1 key"), tool.Output.ToString());

        // Pass only the variable that Dapr's Kubernetes injector sets.
        var sockets = Path.Combine(_folder.Path, "sockets");
        await using var stateStore = stateStoreImage.Start(new() { ["DAPR_COMPONENT_SOCKETS_FOLDER"] = sockets });
        await Poll.UntilAsync(() => StateStoreProcess.IsServing(stateStore), stateStore.Output.ToString);
        Assert.True(File.Exists(Path.Combine(sockets, "daprdynamo.sock")));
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

    /// <summary>Unpacks an image and checks its user and version.</summary>
    private async Task<UnpackedImage> UnpackAsync(ImageRegistry registry, string name)
    {
        var root = Directory.CreateDirectory(Path.Combine(_folder.Path, name)).FullName;
        var configuration = (await registry.UnpackAsync(name, PortalHost.Version, root, isMultiArch: true))["config"]!;

        Assert.Equal("1654", (string?)configuration["User"]);
        Assert.Equal(PortalHost.Version, (string?)configuration["Labels"]!["org.opencontainers.image.version"]);
        return new UnpackedImage(root, configuration);
    }

    /// <summary>Unpacks the image of a server, and also checks its ports and its data directory.</summary>
    private async Task<ServerImage> UnpackServerAsync(ImageRegistry registry, string name, string dataVariable, string[] ports)
    {
        var image = await UnpackAsync(registry, name);
        var variables = image.Configuration["Env"]!.AsArray()
            .Select(variable => ((string)variable!).Split('=', 2))
            .ToDictionary(pair => pair[0], pair => pair[1]);

        Assert.Equal(ports, image.Configuration["ExposedPorts"]!.AsObject().Select(port => port.Key).Order());
        Assert.Equal(ports[0], $"{variables["ASPNETCORE_HTTP_PORTS"]}/tcp");
        Assert.StartsWith("/home/app/", variables[dataVariable], StringComparison.Ordinal);
        return new ServerImage(image, dataVariable, image.Root + variables[dataVariable]);
    }

    private sealed record UnpackedImage(string Root, JsonNode Configuration)
    {
        /// <summary>Runs the image's entry point, with its paths below <see cref="Root"/>.</summary>
        internal ChildProcess Start(Dictionary<string, string> variables, params string[] arguments)
        {
            var command = Configuration["Entrypoint"]!.AsArray().Select(part => (string)part!).ToList();
            var workingDirectory = Root + (string)Configuration["WorkingDir"]!;
            return ChildProcess.StartProgram(command[1], command[0], [Root + command[1], .. arguments], workingDirectory, variables);
        }
    }

    private sealed record ServerImage(UnpackedImage Image, string DataVariable, string DataFolder)
    {
        internal ChildProcess Start(string url, params string[] arguments) =>
            Image.Start(new() { [DataVariable] = DataFolder, ["ASPNETCORE_URLS"] = url }, arguments);
    }
}
