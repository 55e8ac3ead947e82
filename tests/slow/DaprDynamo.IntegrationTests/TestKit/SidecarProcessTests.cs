using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.IntegrationTests.TestKit;

/// <summary>How the tests locate the Dapr sidecar, and the command line with which they start it.</summary>
public class SidecarProcessTests
{
    [Fact]
    public void Daprd_is_found_through_DAPRD_PATH_or_PATH_or_in_the_home_folder()
    {
        using var folder = new TempFolder();
        var bin = Path.Combine(folder.Path, "bin");
        var home = Path.Combine(folder.Path, "home");
        var variables = new Dictionary<string, string>(StringComparer.Ordinal) { ["PATH"] = string.Join(Path.PathSeparator, home, bin) };
        string? Find() => Programs.FindDaprd(variables.GetValueOrDefault, home);

        Assert.Null(Find());
        var ofCli = NewFile(Path.Combine(home, ".dapr", "bin"));
        Assert.Equal(ofCli, Find());
        var onPath = NewFile(bin);
        Assert.Equal(onPath, Find());
        variables["DAPRD_PATH"] = "/opt/daprd-1.17";
        Assert.Equal("/opt/daprd-1.17", Find());
    }

    [Theory]
    [InlineData("http")]
    [InlineData("h2c")]
    public void Sidecar_command_line_needs_no_Dapr_control_plane(string appProtocol)
    {
        var sidecar = new SidecarProcess(
            "node-1", new Uri("http://127.0.0.1:6081"), "folder", "config.yaml", new Dictionary<string, string>(), appProtocol);
        var end = sidecar.Arguments.ToList().IndexOf("--enable-app-health-check");
        var flags = sidecar.Arguments.Take(end).Chunk(2).ToDictionary(pair => pair[0], pair => pair[1], StringComparer.Ordinal);

        string[] names =
        [
            "--mode", "--app-id", "--app-port", "--app-protocol", "--app-channel-address", "--config", "--dapr-http-port",
            "--dapr-grpc-port",
            "--dapr-listen-addresses", "--dapr-internal-grpc-listen-address", "--placement-host-address", "--scheduler-host-address",
        ];
        Assert.Equal(
            [
                "standalone",
                "node-1",
                "6081",
                appProtocol,
                "127.0.0.1",
                "config.yaml",
                $"{sidecar.HttpAddress.Port}",
                $"{sidecar.GrpcAddress.Port}",
                "127.0.0.1", "127.0.0.1", "", "",
            ],
            names.Select(name => flags[name]));
        Assert.Equal(
            4,
            ((string[])["--dapr-http-port", "--dapr-grpc-port", "--dapr-internal-grpc-port", "--metrics-port"]).Select(name => flags[name])
                .Distinct().Count());
    }

    private static string NewFile(string folder)
    {
        var path = Path.Combine(Directory.CreateDirectory(folder).FullName, Programs.FileNameOf("daprd"));
        File.WriteAllText(path, "");
        return path;
    }
}
