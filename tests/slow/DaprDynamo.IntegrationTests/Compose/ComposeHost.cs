using System.Globalization;
using System.Text.Json.Nodes;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.IntegrationTests.Compose;

/// <summary>
/// Runs a rendered Compose project without a container engine. The host is a network namespace. Each service is a process with the image's
/// user, and with the service's command, environment and mounts on a read-only root, so that no setting needs to be translated.
/// </summary>
internal sealed class ComposeHost(JsonNode project, NetworkNamespace network) : IAsyncDisposable
{
    private static readonly string[] SystemFolders = ["/usr", "/bin", "/lib", "/lib64", "/etc"];

    /// <summary>
    /// Variables from <c>tests.runsettings</c> that are passed to each service. They only reduce the cost of .NET's startup.
    /// </summary>
    private static readonly string[] RuntimeTuning =
        ["DOTNET_TieredPGO", "DOTNET_TC_CallCountThreshold", "DOTNET_gcConcurrent", "DOTNET_EnableWriteXorExecute"];

    private readonly TempFolder _disk = new();
    private readonly Dictionary<string, ChildProcess> _running = new(StringComparer.Ordinal);

    internal NetworkNamespace Network => network;

    internal string Output => string.Join('\n', _running.Values.Select(process => $"--- {process.Name}\n{process.Output.Tail(25)}"));

    /// <summary>Returns an environment variable of a service.</summary>
    internal string Setting(string service, string name) => (string)project["services"]![service]!["environment"]![name]!;

    /// <summary>Returns the contents of a file that Compose writes into a container.</summary>
    internal string Config(string name) => (string)project["configs"]![name]!["content"]!;

    /// <summary>
    /// Connects the host to the network and starts all services without waiting for <c>depends_on</c>, as Docker does after a reboot.
    /// </summary>
    internal async Task PowerOnAsync()
    {
        await network.RunAsync("ip link set eth0 up");
        foreach (var (name, _) in project["services"]!.AsObject())
        {
            await StartAsync(name);
        }
    }

    /// <summary>Disconnects the host before it kills the processes, so that the other hosts see no connection being closed.</summary>
    internal async Task PowerOffAsync()
    {
        await network.RunAsync("ip link set eth0 down");
        await KillAllAsync();
    }

    internal async Task RestartAsync(string service)
    {
        _running.Remove(service, out var process);
        await process!.DisposeAsync();
        await StartAsync(service);
    }

    internal void AssertRunning() =>
        Assert.All(_running.Values, process => Assert.False(process.HasExited, $"{process.Name} exited:\n{process.Output.Tail(40)}"));

    /// <summary>Returns the TCP and UDP ports that listen on any address other than loopback.</summary>
    internal async Task<int[]> ExposedPortsAsync()
    {
        var sockets = await network.RunAsync("ss --listening --tcp --udp --numeric --no-header");
        return
        [
            .. sockets.Split('\n')
                .Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries)[4])
                .Where(address => !address.StartsWith("127.0.0.1:", StringComparison.Ordinal))
                .Select(address => int.Parse(address.Split(':')[^1], CultureInfo.InvariantCulture))
                .Distinct()
                .Order(),
        ];
    }

    public async ValueTask DisposeAsync()
    {
        await KillAllAsync();
        _disk.Dispose();
    }

    private static IEnumerable<JsonNode> Items(JsonNode? list) => list?.AsArray().Select(item => item!) ?? [];

    private static Dictionary<string, string> EnvironmentOf(JsonNode service, ContainerImage image)
    {
        var environment = new Dictionary<string, string>(image.Environment, StringComparer.Ordinal);
        foreach (var name in RuntimeTuning)
        {
            environment[name] = Environment.GetEnvironmentVariable(name) ?? "";
        }

        foreach (var (name, value) in service["environment"]?.AsObject() ?? [])
        {
            environment[name] = (string)value!;
        }

        return environment;
    }

    private async Task StartAsync(string name)
    {
        var service = project["services"]![name]!;
        if (ContainerImage.Of((string)service["image"]!) is not { } image)
        {
            return;
        }

        Assert.Equal("host", (string?)service["network_mode"]);
        Assert.Null(service["entrypoint"]);
        var mounts = await MountsOfAsync(service, image);
        var user = image.User.ToString(CultureInfo.InvariantCulture);
        _running[name] = network.Start(
            $"{name} of {Setting("node", "Dynamo__NodeId")}",
            [
                "bwrap", "--proc", "/proc", "--dev", "/dev", "--clearenv",
                .. SystemFolders.SelectMany(folder => new[] { "--ro-bind-try", folder, folder }),
                .. mounts,
                .. EnvironmentOf(service, image).SelectMany(variable => new[] { "--setenv", variable.Key, variable.Value }),
                "--remount-ro", "/", "--chdir", image.WorkingDirectory,
                Needs.Program("setpriv"), "--reuid", user, "--regid", user, "--clear-groups",
                .. image.CommandLine([.. Items(service["command"]).Select(word => (string)word!)]),
            ]);
    }

    private async Task<List<string>> MountsOfAsync(JsonNode service, ContainerImage image)
    {
        var mounts = Items(service["tmpfs"]).SelectMany(folder => new[] { "--perms", "1777", "--tmpfs", (string)folder! }).ToList();
        foreach (var (target, source) in image.Files)
        {
            Mount("--ro-bind", source, target);
        }

        foreach (var volume in Items(service["volumes"]))
        {
            var source = (string)volume["source"]!;
            if ((string?)volume["type"] == "volume")
            {
                // Create the volume's folder with the image's user as its owner, because Docker gives a new volume the owner that the
                // folder has in the image.
                source = Path.Combine(_disk.Path, source);
                await network.RunAsync($"install -d -o {image.User} '{source}'");
            }

            Mount((bool?)volume["read_only"] == true ? "--ro-bind" : "--bind", source, (string)volume["target"]!);
        }

        foreach (var config in Items(service["configs"]))
        {
            var name = (string)config["source"]!;
            var source = Path.Combine(_disk.Path, $"{name}.config");
            await File.WriteAllTextAsync(source, Config(name));
            Mount("--ro-bind", source, (string)config["target"]!);
        }

        return mounts;

        // Create the mount's parent folder with --dir, because bubblewrap would otherwise create one that only root can enter.
        void Mount(string kind, string source, string target) =>
            mounts.AddRange(["--dir", Path.GetDirectoryName(target)!, kind, source, target]);
    }

    private async Task KillAllAsync()
    {
        var processes = _running.Values.ToList();
        _running.Clear();
        await Task.WhenAll(processes.Select(process => process.DisposeAsync().AsTask()));
    }
}
