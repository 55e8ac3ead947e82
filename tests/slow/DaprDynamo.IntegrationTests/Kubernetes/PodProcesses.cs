using System.Net;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.IntegrationTests.Kubernetes;

/// <summary>
/// Runs pods as local processes. Each listens on its own loopback address instead of on all interfaces. A private <c>/etc/hosts</c> lets
/// them find each other by their Kubernetes DNS names.
/// </summary>
internal sealed class PodProcesses : IAsyncDisposable
{
    private readonly TempFolder _folder = new();
    private readonly string _network = $"127.{Random.Shared.Next(1, 255)}.{Random.Shared.Next(1, 255)}";
    private readonly Dictionary<string, (string Address, ChildProcess Process)> _running = new(StringComparer.Ordinal);
    private int _addresses;

    private PodProcesses()
    {
    }

    private string HostsFile => Path.Combine(_folder.Path, "hosts");

    /// <summary>A temporary folder for files that belong to no pod's volume.</summary>
    internal string Folder => _folder.Path;

    internal HttpClient Http { get; } = new() { Timeout = TestTimeout.Max };

    /// <summary>
    /// Creates an instance in which no pod is running yet. Skips the test if this machine cannot give processes a private
    /// <c>/etc/hosts</c>.
    /// </summary>
    internal static async Task<PodProcesses> PrepareAsync()
    {
        Needs.Linux("it uses mount namespaces");
        if (Programs.Find("unshare") is null)
        {
            throw Needs.Missing("A private /etc/hosts needs 'unshare', which is not on the path.");
        }

        var processes = new PodProcesses();
        processes.SetHostNames([]);
        await using var attempt = processes.Start("unshare", ["true"], new Dictionary<string, string>(StringComparer.Ordinal));
        if (await attempt.WaitForExitAsync() == 0)
        {
            return processes;
        }

        await processes.DisposeAsync();
        throw Needs.Missing($"This machine does not permit a private /etc/hosts: {attempt.Output}");
    }

    /// <summary>Allocates a loopback address for a pod.</summary>
    internal string NewAddress() => $"{_network}.{++_addresses}";

    /// <summary>Replaces the entries of the pods' <c>/etc/hosts</c>.</summary>
    internal void SetHostNames(IEnumerable<(string Address, string Name)> names) =>
        File.WriteAllLines(HostsFile, names.Select(name => $"{name.Address} {name.Name}").Prepend("127.0.0.1 localhost"));

    /// <summary>Returns the URL of a port of a running pod.</summary>
    internal Uri AddressOf(Pod pod, int port) => new($"http://{_running[pod.Name].Address}:{port}");

    /// <summary>Starts a pod's process with the environment variables that the chart gives it.</summary>
    /// <param name="pod">The pod to start.</param>
    /// <param name="address">The loopback address to listen on.</param>
    /// <param name="program">The file name of the assembly that the pod's image would run.</param>
    /// <param name="overrides">Environment variables that override the chart's, such as local paths.</param>
    internal void Start(Pod pod, string address, string program, params (string Name, string Value)[] overrides)
    {
        var environment = pod.Environment;
        environment["ASPNETCORE_URLS"] = $"http://{address}:{pod.Port("http")}";
        foreach (var (name, value) in overrides)
        {
            environment[name] = value;
        }

        _running[pod.Name] = (address, Start(pod.Name, NativePrograms.CommandFor(program), environment));
    }

    /// <summary>The folder of a pod's volume.</summary>
    internal string VolumeOf(Pod pod) => Path.Combine(_folder.Path, pod.Name);

    /// <summary>Stops a pod with SIGTERM, as Kubernetes does, and asserts that it exits cleanly.</summary>
    internal async Task StopAsync(Pod pod)
    {
        _running.Remove(pod.Name, out var stopped);
        stopped.Process.SendTerminate();
        Assert.Equal(0, await stopped.Process.WaitForExitAsync());
        await stopped.Process.DisposeAsync();
    }

    /// <summary>Waits until a probe succeeds.</summary>
    internal async Task WaitForProbeAsync(Pod pod, string probe, string? path = null)
    {
        var (port, usualPath) = pod.Probe(probe);
        var last = "no response";
        await Poll.UntilAsync(
            async () =>
            {
                Assert.False(_running[pod.Name].Process.HasExited, $"{pod.Name} exited.\n{Output}");
                try
                {
                    using var response = await Http.GetAsync(new Uri(AddressOf(pod, port), path ?? usualPath));
                    last = $"{(int)response.StatusCode}";
                    return response.StatusCode == HttpStatusCode.OK;
                }
                catch (HttpRequestException error)
                {
                    last = error.Message;
                    return false;
                }
            },
            () => $"{probe} of {pod.Name}: {last}\n{Output}");
    }

    /// <summary>The last lines of each running pod's output.</summary>
    internal string Output => string.Join('\n', _running.Select(pod => $"--- {pod.Key}\n{pod.Value.Process.Output.Tail(40)}"));

    public async ValueTask DisposeAsync()
    {
        foreach (var (_, process) in _running.Values)
        {
            await process.DisposeAsync();
        }

        Http.Dispose();
        _folder.Dispose();
    }

    private ChildProcess Start(
        string name, IReadOnlyList<string> command, IReadOnlyDictionary<string, string> environment) => ChildProcess.StartProgram(
        name,
        "unshare",
        [
            .. System.Environment.IsPrivilegedProcess ? Array.Empty<string>() : ["--user", "--map-root-user"],
            "--mount", "sh", "-c", "mount --bind \"$0\" /etc/hosts && exec \"$@\"", HostsFile, .. command,
        ],
        _folder.Path,
        environment);
}
