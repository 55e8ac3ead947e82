using System.Globalization;

namespace DaprDynamo.TestKit.Processes;

/// <summary>A single-server Consul on loopback. It stores its data on disk, so it can be killed and restarted.</summary>
public sealed class ConsulProcess : IAsyncDisposable
{
    private const int Ports = 3;

    private readonly int _firstPort;
    private readonly string _folder;
    private readonly HttpClient _http = new() { Timeout = TestTimeout.Max };
    private ChildProcess? _process;

    /// <summary>Creates an agent with its data in a subfolder of <paramref name="folder"/>, without starting it.</summary>
    public ConsulProcess(string folder)
        : this(Path.Combine(folder, "consul"), LoopbackPorts.FindFreeRange(Ports))
    {
    }

    private ConsulProcess(string folder, int firstPort)
    {
        _folder = Directory.CreateDirectory(folder).FullName;
        _firstPort = firstPort;
    }

    /// <summary>The base address of Consul's HTTP API.</summary>
    public Uri Address => new($"http://127.0.0.1:{_firstPort}");

    /// <summary>Returns the agent's last output lines.</summary>
    public string Output(int lines) => $"--- consul at {Address}\n{_process?.Output.Tail(lines)}";

    /// <summary>Starts the agent, and waits until it has elected itself leader.</summary>
    public async Task StartAsync()
    {
        if (_process is not null)
        {
            await _process.DisposeAsync();
        }

        string Port(int offset) => (_firstPort + offset).ToString(CultureInfo.InvariantCulture);
        _process = ChildProcess.StartProgram(
            "consul",
            Programs.Consul ?? throw new InvalidOperationException("There is no consul."),
            [
                "agent", "-server", "-bootstrap-expect=1", "-bind=127.0.0.1", "-client=127.0.0.1", $"-data-dir={_folder}", "-node=test",
                $"-http-port={Port(0)}",
                $"-server-port={Port(1)}",
                $"-serf-lan-port={Port(2)}",
                "-serf-wan-port=-1",
                "-dns-port=-1",
                "-grpc-port=-1",
                "-hcl=performance { raft_multiplier = 1 }", "-hcl=disable_update_check = true", "-hcl=leave_on_terminate = false",
            ],
            _folder);
        await Poll.UntilAsync(
            async () =>
            {
                try
                {
                    // Wait until the agent's own node is listed as healthy. That needs an elected leader and the agent's self-registration,
                    // which follows slightly later.
                    return (await _http.GetStringAsync(new Uri(Address, "/v1/health/node/test")))
                        .Contains("passing", StringComparison.Ordinal);
                }
                catch (HttpRequestException)
                {
                    return false;
                }
            },
            () => Output(60));
    }

    /// <summary>Returns the JSON catalog of the registered services.</summary>
    public Task<string> CatalogAsync() => _http.GetStringAsync(new Uri(Address, "/v1/catalog/services"));

    /// <summary>Returns the JSON health report of a service's instances.</summary>
    public Task<string> HealthOfAsync(string service) => _http.GetStringAsync(new Uri(Address, $"/v1/health/service/{service}"));

    /// <summary>Creates a replacement for this agent after it was killed, on the same ports but without its data.</summary>
    public ConsulProcess CreateEmptyReplacement() => new(_folder + "-fresh", _firstPort);

    /// <summary>Kills the agent to simulate a crash.</summary>
    public Task KillAsync() => _process!.KillAsync();

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        _http.Dispose();
        if (_process is not null)
        {
            await _process.DisposeAsync();
        }
    }
}
