using System.Net;
using DaprDynamo.Node;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.IntegrationTests.Kubernetes;

/// <summary>The container image of a node, as the SDK builds it.</summary>
[Trait("Check", "Release")]
public sealed class ContainerImageTests : IDisposable
{
    private readonly TempFolder _folder = new();

    [Fact]
    public async Task Image_of_a_node_runs_without_root_and_keeps_its_data_in_its_home()
    {
        Needs.Linux("it runs the files of a Linux image");
        Needs.DockerRegistry();
        await using var registry = await ImageRegistry.StartAsync(_folder.Path);
        await PublishAsync("DaprDynamo.Node", registry);

        var root = Directory.CreateDirectory(Path.Combine(_folder.Path, "root")).FullName;
        var configuration = (await registry.UnpackAsync("daprdynamo-node", NodeHost.Version, root))["config"]!;
        Assert.Equal("1654", (string?)configuration["User"]);
        Assert.Equal(["5081/tcp", "6081/tcp"], configuration["ExposedPorts"]!.AsObject().Select(port => port.Key).Order());
        Assert.Equal(NodeHost.Version, (string?)configuration["Labels"]!["org.opencontainers.image.version"]);
        var variables = configuration["Env"]!.AsArray().Select(variable => ((string)variable!).Split('=', 2)).ToDictionary(pair => pair[0], pair => pair[1]);
        Assert.Equal("5081", variables["ASPNETCORE_HTTP_PORTS"]);
        Assert.StartsWith("/home/app/", variables["Dynamo__DataDirectory"], StringComparison.Ordinal);

        // What the image starts, with its folders below this one, and at a free port of loopback.
        var command = configuration["Entrypoint"]!.AsArray().Select(part => (string)part!).ToList();
        var address = new Uri($"http://127.0.0.1:{LoopbackPorts.FreeRange(1)}");
        await using var node = ChildProcess.StartProgram("node", command[0], [root + command[1]], root + (string)configuration["WorkingDir"]!, new Dictionary<string, string>
        {
            ["Dynamo__DataDirectory"] = root + variables["Dynamo__DataDirectory"],
            ["ASPNETCORE_URLS"] = address.GetLeftPart(UriPartial.Authority),
        });
        using var http = new HttpClient();
        await Poll.UntilAsync(
            async () =>
            {
                Assert.False(node.HasExited, $"{node.Output}");
                try
                {
                    using var answer = await http.GetAsync(new Uri(address, "/healthz/ready"));
                    return answer.StatusCode == HttpStatusCode.OK;
                }
                catch (HttpRequestException)
                {
                    return false;
                }
            },
            () => $"{node.Output}");
    }

    /// <inheritdoc/>
    public void Dispose() => _folder.Dispose();

    /// <summary>Publishes what the build has made, for one kind of machine.</summary>
    private async Task PublishAsync(string project, ImageRegistry registry)
    {
        var configuration = Directory.GetParent(AppContext.BaseDirectory.TrimEnd(Path.DirectorySeparatorChar))!.Name;
        await using var publish = ChildProcess.StartProgram(
            "dotnet publish",
            "dotnet",
            [
                "publish", Path.Combine(Programs.RepositoryRoot, "src", project), "-t:PublishContainer", "--no-build", "--configuration", configuration, "-nodeReuse:false",
                "-p:ContainerRuntimeIdentifier=linux-x64", $"-p:ContainerRegistry={registry.Name}", $"-p:ContainerBaseImage={registry.BaseImage}",
                // Other tests publish the same project.
                $"-p:PublishDir={_folder.Path}/publish/",
            ],
            _folder.Path,
            new Dictionary<string, string> { ["DOTNET_CONTAINER_INSECURE_REGISTRIES"] = registry.Name });
        Assert.True(await publish.WaitForExitAsync() == 0, publish.Output.ToString());
    }
}
