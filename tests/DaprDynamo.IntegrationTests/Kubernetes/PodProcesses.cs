using System.Net;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.IntegrationTests.Kubernetes;

/// <summary>
/// Pods as processes. Each has a loopback address of its own, where it listens instead of everywhere, and they find each other by the names
/// that Kubernetes would give them: they have their own <c>/etc/hosts</c>.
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

    private string Hosts => Path.Combine(_folder.Path, "hosts");

    /// <summary>Where files are that are nobody's volume.</summary>
    internal string Folder => _folder.Path;

    internal HttpClient Http { get; } = new() { Timeout = Patience.Max };

    /// <summary>Makes a place for pods. Skips the test, and says why, where processes cannot have their own <c>/etc/hosts</c>.</summary>
    internal static async Task<PodProcesses> PrepareAsync()
    {
        Needs.Linux("it uses mount namespaces");
        if (Programs.Find("unshare") is null)
        {
            throw new InvalidOperationException($"{Needs.SkipToken}There is no 'unshare' on the path, which gives processes their own names of hosts.");
        }

        var processes = new PodProcesses();
        processes.Name([]);
        await using var attempt = processes.Start("unshare", ["true"], new Dictionary<string, string>(StringComparer.Ordinal));
        if (await attempt.WaitForExitAsync() == 0)
        {
            return processes;
        }

        await processes.DisposeAsync();
        throw new InvalidOperationException($"{Needs.SkipToken}Processes may not have their own names of hosts here: {attempt.Output}");
    }

    /// <summary>A loopback address for one more pod.</summary>
    internal string NewAddress() => $"{_network}.{++_addresses}";

    /// <summary>Says which names stand for which addresses, from now on.</summary>
    internal void Name(IEnumerable<(string Address, string Name)> names) =>
        File.WriteAllLines(Hosts, names.Select(name => $"{name.Address} {name.Name}").Prepend("127.0.0.1 localhost"));

    /// <summary>Where a pod serves.</summary>
    internal Uri AddressOf(Pod pod, int port) => new($"http://{_running[pod.Name].Address}:{port}");

    /// <summary>Starts a pod.</summary>
    /// <param name="pod">The pod.</param>
    /// <param name="address">Its address.</param>
    /// <param name="program">The program of its image.</param>
    /// <param name="translated">Environment variables that have another value here.</param>
    internal void Start(Pod pod, string address, string program, params (string Name, string Value)[] translated)
    {
        var environment = pod.Environment;
        environment["ASPNETCORE_URLS"] = $"http://{address}:{pod.Port("http")}";
        foreach (var (name, value) in translated)
        {
            environment[name] = value;
        }

        _running[pod.Name] = (address, Start(pod.Name, ["dotnet", Path.Combine(AppContext.BaseDirectory, program)], environment));
    }

    /// <summary>The folder of a pod's volume.</summary>
    internal string VolumeOf(Pod pod) => Path.Combine(_folder.Path, pod.Name);

    /// <summary>Stops a pod as Kubernetes does.</summary>
    internal async Task StopAsync(Pod pod)
    {
        _running.Remove(pod.Name, out var stopped);
        stopped.Process.SendTerminate();
        Assert.Equal(0, await stopped.Process.WaitForExitAsync());
        await stopped.Process.DisposeAsync();
    }

    /// <summary>Waits until a probe succeeds.</summary>
    internal async Task WaitForAsync(Pod pod, string probe, string? path = null)
    {
        var (port, usualPath) = pod.Probe(probe);
        var last = "nothing was answered";
        await Poll.UntilAsync(
            async () =>
            {
                Assert.False(_running[pod.Name].Process.HasExited, $"{pod.Name} ended.\n{Output}");
                try
                {
                    using var answer = await Http.GetAsync(new Uri(AddressOf(pod, port), path ?? usualPath));
                    last = $"{(int)answer.StatusCode}";
                    return answer.StatusCode == HttpStatusCode.OK;
                }
                catch (HttpRequestException error)
                {
                    last = error.Message;
                    return false;
                }
            },
            () => $"{probe} of {pod.Name}: {last}\n{Output}");
    }

    /// <summary>What they printed last.</summary>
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

    private ChildProcess Start(string name, IReadOnlyList<string> command, IReadOnlyDictionary<string, string> environment) => ChildProcess.StartProgram(
        name,
        "unshare",
        [
            .. System.Environment.IsPrivilegedProcess ? Array.Empty<string>() : ["--user", "--map-root-user"],
            "--mount", "sh", "-c", "mount --bind \"$0\" /etc/hosts && exec \"$@\"", Hosts, .. command,
        ],
        _folder.Path,
        environment);
}
