using System.Globalization;

namespace DaprDynamo.TestKit.Processes;

/// <summary>
/// The Dapr sidecar of one app: daprd if it is installed, or else the fake sidecar with the same command line. It can be killed and
/// restarted on the same ports.
/// </summary>
public sealed class SidecarProcess : IAsyncDisposable
{
    private const int Ports = 4;

    private readonly string _folder;
    private readonly IReadOnlyDictionary<string, string> _environment;
    private ChildProcess? _process;

    /// <summary>Creates the sidecar of an app, without starting it.</summary>
    /// <param name="appId">The Dapr app ID.</param>
    /// <param name="app">The address at which the app listens.</param>
    /// <param name="folder">The sidecar's working directory.</param>
    /// <param name="configuration">The path of its Dapr configuration file.</param>
    /// <param name="tokens">The environment variables with API tokens.</param>
    /// <param name="appProtocol">
    /// The app's protocol: <c>http</c>, or <c>h2c</c> for HTTP/2 without TLS. gRPC calls always use HTTP/2.
    /// </param>
    public SidecarProcess(
        string appId, Uri app, string folder, string configuration, IReadOnlyDictionary<string, string> tokens, string appProtocol = "http")
    {
        ArgumentNullException.ThrowIfNull(app);
        var firstPort = LoopbackPorts.FindFreeRange(Ports);
        string Port(int offset) => (firstPort + offset).ToString(CultureInfo.InvariantCulture);
        AppId = appId;
        _folder = folder;
        HttpAddress = new Uri($"http://127.0.0.1:{Port(0)}");
        GrpcAddress = new Uri($"http://127.0.0.1:{Port(1)}");
        _environment = new Dictionary<string, string>(tokens, StringComparer.Ordinal) { ["DAPR_HOST_IP"] = "127.0.0.1" };
        Arguments =
        [
            "--mode", "standalone",
            "--app-id", appId,
            "--app-port", app.Port.ToString(CultureInfo.InvariantCulture),
            "--app-protocol", appProtocol,
            "--app-channel-address", app.Host,
            "--dapr-http-port", Port(0),
            "--dapr-grpc-port", Port(1),
            "--dapr-internal-grpc-port", Port(2),
            "--metrics-port", Port(3),
            "--dapr-listen-addresses", "127.0.0.1",
            "--dapr-internal-grpc-listen-address", "127.0.0.1",
            "--placement-host-address", "",
            "--scheduler-host-address", "",
            "--config", configuration,
            "--resources-path", Path.Combine(Programs.RepositoryRoot, "components"),
            "--max-body-size", "64Mi",
            "--read-buffer-size", "64Ki",
            // Enable the same app health check as in the shipped configuration, but with a shorter interval to keep tests fast.
            "--enable-app-health-check", "--app-health-check-path", "/healthz/live", "--app-health-probe-interval", "1",
        ];
    }

    /// <summary>The Dapr app ID.</summary>
    public string AppId { get; }

    /// <summary>The command line, which is the same for daprd and the fake sidecar.</summary>
    public IReadOnlyList<string> Arguments { get; }

    /// <summary>The address of the sidecar's HTTP API.</summary>
    public Uri HttpAddress { get; }

    /// <summary>The address of the sidecar's gRPC API.</summary>
    public Uri GrpcAddress { get; }

    /// <summary>Whether the sidecar's process is running.</summary>
    public bool IsRunning => _process is { HasExited: false };

    /// <summary>The CPU time that the sidecar's process has used since it was last started.</summary>
    public TimeSpan ProcessorTime => _process?.Usage.ProcessorTime ?? TimeSpan.Zero;

    /// <summary>Returns the sidecar's last output lines.</summary>
    public string Output(int lines) => $"--- sidecar of {AppId} at {HttpAddress}\n{_process?.Output.Tail(lines)}";

    /// <summary>Starts the sidecar without waiting for it to become ready.</summary>
    public void Start() => _process = Programs.Daprd is { } daprd
        ? ChildProcess.StartProgram($"sidecar of {AppId}", daprd, Arguments, _folder, _environment)
        : ChildProcess.Start($"sidecar of {AppId}", "DaprDynamo.StandInSidecar.dll", Arguments, _folder, _environment);

    /// <summary>Stops the sidecar as <c>dapr stop</c> does, and returns its exit code.</summary>
    public Task<int> StopAsync()
    {
        _process!.SendTerminate();
        return _process.WaitForExitAsync();
    }

    /// <summary>Kills the sidecar to simulate a crash.</summary>
    public async Task KillAsync()
    {
        await _process!.KillAsync();
        await _process.DisposeAsync();
        _process = null;
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (_process is not null)
        {
            await _process.DisposeAsync();
        }
    }
}
