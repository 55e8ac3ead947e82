using System.Runtime.Versioning;
using System.Text.RegularExpressions;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.IntegrationTests.Dapr;

/// <summary>Manages nodes that have only Dapr app IDs with the tool, through one member, and stops a sidecar.</summary>
[UnsupportedOSPlatform("windows")]
[Trait("Tier", "Release")]
public sealed class DaprFirstDayTests : IDisposable
{
    private const string ToolAssembly = "DaprDynamo.LocalCluster.dll";

    private readonly TempFolder _folder = new();

    [Fact]
    public async Task Tool_reaches_every_member_through_one()
    {
        Needs.Consul();
        await using var cluster = await NodeCluster.StartAsync(new NodeClusterOptions { ThroughDapr = true, Nodes = 2 });

        await RunAsync(cluster, "tokens");
        await RunAsync(cluster, "leave", "node-2");

        await cluster.Node("node-2").WaitUntilLeftAsync();
    }

    [Fact]
    public async Task Printed_command_adds_a_node_whose_sidecar_can_be_stopped()
    {
        Needs.Consul();
        Needs.Daprd();
        Needs.DaprCli();
        await using var cluster = await NodeCluster.StartAsync(new NodeClusterOptions { ThroughDapr = true });
        var variables = PrepareRepository(cluster.Sidecars!.Consul.Address);

        await using var join = StartTool(cluster, "join", "node-4");
        await Poll.UntilAsync(() => join.Output.Contains("dapr run "), join.Output.ToString);
        var command = Regex.Match(join.Output.ToString(), "dapr run .*").Value;
        await using var pasted = ChildProcess.StartProgram("pasted command", "/bin/sh", ["-c", $"exec {command}"], _folder.Path, variables);

        await Poll.UntilAsync(() => join.HasExited || pasted.HasExited, pasted.Output.ToString);
        Assert.True(join is { HasExited: true, ExitCode: 0 }, $"{join.Output}\n{pasted.Output}");
        await RunAsync(cluster, "ok-to-stop", "node-4", "--wait");
        Assert.Equal(0, await cluster.Node("node-3").Sidecar!.StopAsync());
        Assert.True(cluster.Node("node-3").IsRunning);
        pasted.SendInterrupt();
        await pasted.WaitForExitAsync();
    }

    public void Dispose() => _folder.Dispose();

    private ChildProcess StartTool(NodeCluster cluster, params string[] arguments) =>
        ChildProcess.Start("tool", ToolAssembly, [.. arguments, "--address", cluster.Nodes[0].Address.AbsoluteUri], _folder.Path);

    private async Task RunAsync(NodeCluster cluster, params string[] arguments)
    {
        await using var tool = StartTool(cluster, arguments);
        Assert.True(await tool.WaitForExitAsync() == 0, tool.Output.ToString());
    }

    /// <summary>Creates the files that the command needs, with the test's Consul.</summary>
    /// <returns>The variables with which the command finds the programs.</returns>
    private Dictionary<string, string> PrepareRepository(Uri consul)
    {
        foreach (var path in new[] { "dapr/config.consul.yaml", "components/resiliency.yaml" })
        {
            var text = File.ReadAllText(Path.Combine(Programs.RepositoryRoot, path));
            Write(path, text.Replace("127.0.0.1:8500", consul.Authority, StringComparison.Ordinal));
        }

        // The CLI has no settings that keep these two ports off the network.
        var addresses = "--dapr-internal-grpc-listen-address 127.0.0.1 --metrics-listen-address 127.0.0.1";
        Write(".dapr/bin/daprd", $"#!/bin/sh\nexec '{Programs.Daprd}' {addresses} \"$@\"\n");
        Write("bin/daprdynamo", $"#!/bin/sh\nexec dotnet '{Path.Combine(AppContext.BaseDirectory, ToolAssembly)}' \"$@\"\n");
        return new(StringComparer.Ordinal)
        {
            ["PATH"] = $"{Path.Combine(_folder.Path, "bin")}:{Environment.GetEnvironmentVariable("PATH")}",
            ["DAPR_RUNTIME_PATH"] = _folder.Path,
            ["DAPR_HOST_IP"] = "127.0.0.1",
            ["CONSUL_HTTP_ADDR"] = consul.Authority,
        };
    }

    private void Write(string path, string text)
    {
        var file = Path.Combine(_folder.Path, path);
        Directory.CreateDirectory(Path.GetDirectoryName(file)!);
        File.WriteAllText(file, text);
        File.SetUnixFileMode(file, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
    }
}
