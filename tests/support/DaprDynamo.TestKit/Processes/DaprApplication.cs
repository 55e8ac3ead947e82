using System.Net;

namespace DaprDynamo.TestKit.Processes;

/// <summary>An application with a real sidecar, and with placement and scheduler services of its own for actors and workflows.</summary>
public sealed class DaprApplication : IAsyncDisposable
{
    /// <summary>The entry that makes a component the store of actors and workflows.</summary>
    public const string ActorStateStoreEntry = "{name: actorStateStore, value: 'true'}";

    private const string Host = "127.0.0.1";

    // A certificate from Sentry names a namespace.
    private static readonly Dictionary<string, string> ServiceVariables = new(StringComparer.Ordinal) { ["NAMESPACE"] = "default" };

    private readonly TempFolder _folder = new();
    private readonly List<ChildProcess> _services = [];
    private readonly int _port = LoopbackPorts.FindFreeRange(10);
    private readonly IReadOnlyList<string> _command;
    private StateSidecar? _sidecar;
    private ChildProcess? _app;

    private DaprApplication(IReadOnlyList<string> command)
    {
        _command = command;
        Http = new() { BaseAddress = new($"http://{Host}:{_port}"), Timeout = TestTimeout.Max };
    }

    /// <summary>A client for the application's own routes.</summary>
    public HttpClient Http { get; }

    public StateSidecar Sidecar => _sidecar!;

    public ChildProcess App => _app!;

    /// <summary>Skips the running test if a program of Dapr is missing.</summary>
    public static void CheckPrerequisites()
    {
        Needs.DaprService("placement");
        Needs.DaprService("scheduler");
        Needs.Unix("Dapr's pluggable components use Unix sockets");
    }

    /// <summary>Starts all processes, and waits until the sidecar is healthy.</summary>
    /// <param name="command">The application's assembly in the output folder, or a script for Node.js, and its arguments.</param>
    /// <param name="socketsFolder">The folder in which the sidecar looks for pluggable components.</param>
    /// <param name="components">The text of each component file.</param>
    /// <param name="hasServices">False to run without placement and scheduler.</param>
    public static async Task<DaprApplication> StartAsync(
        IReadOnlyList<string> command,
        string socketsFolder,
        IReadOnlyList<string> components,
        bool hasServices = true,
        DaprOptions? options = null)
    {
        var application = new DaprApplication(command);
        try
        {
            await application.StartDaprAsync(socketsFolder, components, hasServices, options ?? new());
            await application.StartAppAsync();
            return application;
        }
        catch
        {
            await application.DisposeAsync();
            throw;
        }
    }

    /// <summary>Kills the application, and starts it again. The sidecar keeps running.</summary>
    public async Task KillAndRestartAppAsync()
    {
        await App.DisposeAsync();
        _app = null;
        await StartAppAsync();
    }

    /// <summary>Kills the application and its sidecar, as the loss of a pod does, and starts them again.</summary>
    public async Task KillAndRestartAppAndSidecarAsync()
    {
        await App.KillAsync();
        await Sidecar.KillAndRestartAsync();
        await KillAndRestartAppAsync();
    }

    /// <summary>Returns the last output lines of each process, for the message of a failed test.</summary>
    public string Output() => string.Join(
        '\n', _services.Append(Sidecar.Process).Append(App).Select(static process => $"--- {process.Name}\n{process.Output.Tail(25)}"));

    public async ValueTask DisposeAsync()
    {
        foreach (var started in new IAsyncDisposable?[] { _app, _sidecar }.Concat(_services).OfType<IAsyncDisposable>())
        {
            await started.DisposeAsync();
        }

        Http.Dispose();
        _folder.Dispose();
    }

    private async Task StartDaprAsync(string socketsFolder, IReadOnlyList<string> components, bool hasServices, DaprOptions options)
    {
        List<string> arguments = ["--app-port", $"{_port}", "--app-channel-address", Host, .. options.SidecarArguments];
        var variables = options.SidecarVariables.Concat(ServiceVariables).ToDictionary();
        string[] tls = [];
        if (options.SignsHistories)
        {
            var (sentry, anchorsPath) = await StartSentryAsync();
            tls = ["--tls-enabled", "--sentry-address", sentry, "--trust-anchors-file", anchorsPath];
            arguments.AddRange("--enable-mtls", "--sentry-address", sentry);
            variables["DAPR_TRUST_ANCHORS"] = await File.ReadAllTextAsync(anchorsPath);
        }

        arguments.AddRange("--placement-host-address", hasServices ? StartPlacement(tls) : "");
        arguments.AddRange("--scheduler-host-address", hasServices ? StartScheduler(tls) : "");
        string[] features = options.SignsHistories ? ["WorkflowHistorySigning"] : [];
        _sidecar = await StateSidecar.StartAsync(socketsFolder, components, variables, arguments, features);
    }

    private async Task<(string Address, string AnchorsPath)> StartSentryAsync()
    {
        var issuer = Directory.CreateDirectory(Path.Combine(_folder.Path, "issuer")).FullName;
        await File.WriteAllTextAsync(Path.Combine(_folder.Path, "sentry.yaml"), StateSidecar.Configuration);
        var address = StartService(Needs.DaprSentry(), _port + 8, ["--config", "sentry.yaml", "--issuer-credentials", issuer]);
        var health = new Uri($"http://{Host}:{_port + 9}/healthz");
        await Poll.UntilAsync(async () => await StatusOfAsync(health) == HttpStatusCode.OK, _services[^1].Output.ToString);
        return (address, Path.Combine(issuer, "ca.crt"));
    }

    private string StartPlacement(string[] tls) =>
        StartService(Needs.DaprService("placement"), _port + 1, ["--initial-cluster", $"dapr-placement-0={Host}:{_port + 3}", .. tls]);

    private string StartScheduler(string[] tls) => StartService(
        Needs.DaprService("scheduler"),
        _port + 4,
        [
            $"--override-broadcast-host-port={Host}:{_port + 4}", $"--identity-directory-write={Path.Combine(_folder.Path, "identity")}",
            $"--etcd-client-listen-address={Host}", $"--etcd-client-port={_port + 6}",
            $"--etcd-initial-cluster=dapr-scheduler-server-0=http://{Host}:{_port + 7}", .. tls,
        ]);

    /// <summary>Starts a service on the given port, with its health checks on the next one.</summary>
    /// <remarks>Dapr 1.18.3 ignores the address for the health checks, and serves them on all interfaces.</remarks>
    /// <returns>The service's address.</returns>
    private string StartService(string program, int port, string[] moreArguments)
    {
        string[] arguments =
        [
            "--listen-address", Host, "--port", $"{port}", "--healthz-listen-address", Host, "--healthz-port", $"{port + 1}",
            "--enable-metrics=false", .. moreArguments,
        ];
        _services.Add(ChildProcess.StartProgram(Path.GetFileName(program), program, arguments, _folder.Path, ServiceVariables));
        return $"{Host}:{port}";
    }

    private async Task StartAppAsync()
    {
        var variables = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["ASPNETCORE_URLS"] = Http.BaseAddress!.ToString(),
            ["DAPR_HTTP_ENDPOINT"] = Sidecar.HttpAddress.GetLeftPart(UriPartial.Authority),
            ["DAPR_GRPC_ENDPOINT"] = Sidecar.GrpcAddress.GetLeftPart(UriPartial.Authority),
        };
        _app = _command[0].EndsWith(".js", StringComparison.Ordinal)
            ? ChildProcess.StartProgram("application", "node", _command, _folder.Path, variables)
            : ChildProcess.Start("application", _command[0], _command.Skip(1), _folder.Path, variables);
        await Poll.UntilAsync(async () => await StatusOfAsync(Http.BaseAddress) is not null, Output);
        await Poll.UntilAsync(
            async () => await StatusOfAsync(new(Sidecar.HttpAddress, "/v1.0/healthz")) == HttpStatusCode.NoContent, Output);
    }

    /// <returns>Null if the server is not listening.</returns>
    private async Task<HttpStatusCode?> StatusOfAsync(Uri url)
    {
        try
        {
            using var response = await Http.GetAsync(url);
            return response.StatusCode;
        }
        catch (HttpRequestException)
        {
            return null;
        }
    }
}
