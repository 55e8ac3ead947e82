namespace DaprDynamo.TestKit.Processes;

/// <summary>A real <c>daprd</c> for Dapr's state API. It looks for pluggable components only in the given folder.</summary>
public sealed class StateSidecar : IAsyncDisposable
{
    /// <summary>The sidecar's app ID, which prefixes every key.</summary>
    public const string AppId = "shop";

    /// <summary>An entry of a component's <c>spec</c>. Dapr's default of five seconds is too short for a busy machine.</summary>
    public const string LongInitTimeout = "initTimeout: 50s";

    /// <summary>A sidecar's configuration. Its unknown name resolver keeps it from announcing itself on the network with mDNS.</summary>
    public const string Configuration = """
        apiVersion: dapr.io/v1alpha1
        kind: Configuration
        metadata: {name: state}
        spec: {nameResolution: {component: none}}
        """;

    private readonly TempFolder _folder = new();
    private readonly Func<ChildProcess> _start;
    private readonly int _components;

    private StateSidecar(
        string socketsFolder,
        IReadOnlyList<string> components,
        Dictionary<string, string>? variables,
        IReadOnlyList<string>? appArguments,
        IReadOnlyList<string> features)
    {
        var resources = Directory.CreateDirectory(Path.Combine(_folder.Path, "resources")).FullName;
        foreach (var (index, text) in components.Index())
        {
            File.WriteAllText(Path.Combine(resources, $"{index}.yaml"), text);
        }

        File.WriteAllText(Path.Combine(_folder.Path, "config.yaml"), ConfigurationWith(features));
        var port = LoopbackPorts.FindFreeRange(3);
        HttpAddress = new($"http://127.0.0.1:{port}");
        GrpcAddress = new($"http://127.0.0.1:{port + 1}");
        var environment = StateStoreProcess.VariablesFor(socketsFolder).Concat(variables ?? []).ToDictionary();
        environment["DAPR_HOST_IP"] = "127.0.0.1";
        string[] arguments =
        [
            "--app-id", AppId, "--config", "config.yaml", "--resources-path", resources, "--enable-metrics=false",
            "--dapr-http-port", $"{port}", "--dapr-grpc-port", $"{port + 1}", "--dapr-internal-grpc-port", $"{port + 2}",
            "--dapr-listen-addresses", "127.0.0.1", "--dapr-internal-grpc-listen-address", "127.0.0.1",
            .. appArguments ?? ["--placement-host-address", "", "--scheduler-host-address", ""],
        ];
        _components = components.Count(static text => text.Contains("kind: Component", StringComparison.Ordinal));
        _start = () => ChildProcess.StartProgram("daprd", Programs.Daprd!, arguments, _folder.Path, environment);
        Process = _start();
    }

    public ChildProcess Process { get; private set; }

    public Uri HttpAddress { get; }

    public Uri GrpcAddress { get; }

    /// <summary>Returns the text of a component file.</summary>
    /// <param name="type">The type, such as <c>state.daprdynamo</c>.</param>
    /// <param name="metadata">The entries of <c>spec.metadata</c> in YAML's flow style, separated by commas.</param>
    public static string Component(string name, string type, string metadata, string version = "v1") => $$"""
        apiVersion: dapr.io/v1alpha1
        kind: Component
        metadata: {name: {{name}}}
        spec: {type: {{type}}, version: {{version}}, {{LongInitTimeout}}, metadata: [{{metadata}}]}
        """;

    /// <summary>Starts a sidecar, and waits until it has initialized its components.</summary>
    /// <param name="socketsFolder">The folder in which the sidecar looks for pluggable components.</param>
    /// <param name="components">The text of each component file, or of another resource.</param>
    /// <param name="variables">More environment variables.</param>
    /// <param name="appArguments">The arguments that name an application and Dapr's services; null for a sidecar without them.</param>
    /// <param name="features">Dapr's preview features to enable, besides those in <c>DYNAMO_TEST_DAPR_FEATURES</c>.</param>
    /// <exception cref="InvalidOperationException">There is no <c>daprd</c>, or it exited. The message contains its output.</exception>
    public static async Task<StateSidecar> StartAsync(
        string socketsFolder,
        IReadOnlyList<string> components,
        Dictionary<string, string>? variables = null,
        IReadOnlyList<string>? appArguments = null,
        IReadOnlyList<string>? features = null)
    {
        Needs.Daprd();
        var sidecar = new StateSidecar(socketsFolder, components, variables, appArguments, features ?? []);
        try
        {
            await sidecar.WaitUntilReadyAsync();
            return sidecar;
        }
        catch
        {
            await sidecar.DisposeAsync();
            throw;
        }
    }

    /// <summary>Kills the sidecar, and starts it again on the same ports.</summary>
    public async Task KillAndRestartAsync()
    {
        var killed = Process;
        await killed.KillAsync();
        Process = _start();
        await killed.DisposeAsync();
        await WaitUntilReadyAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await Process.DisposeAsync();
        _folder.Dispose();
    }

    private static string ConfigurationWith(IReadOnlyList<string> features)
    {
        var entries = (Environment.GetEnvironmentVariable("DYNAMO_TEST_DAPR_FEATURES") ?? "")
            .Split(',', StringSplitOptions.RemoveEmptyEntries)
            .Concat(features)
            .Select(static name => $"{{name: {name}, enabled: true}}");
        return Configuration.Replace("spec: {", $"spec: {{features: [{string.Join(", ", entries)}], ", StringComparison.Ordinal);
    }

    private async Task WaitUntilReadyAsync()
    {
        await Poll.UntilAsync(() => Process.HasExited || IsReady(Process.Output), Process.Output.ToString);
        if (Process.HasExited)
        {
            throw new InvalidOperationException($"daprd exited with code {await Process.WaitForExitAsync()}.\n{Process.Output}");
        }
    }

    // A sidecar whose component failed can still report that it is initialized, just before it exits.
    // A sidecar with an application waits for it, and the caller starts the application afterwards.
    private bool IsReady(CapturedOutput output) =>
        output.ToString().AsSpan().Count("Component loaded") >= _components
        && (output.Contains("dapr initialized") || output.Contains("waiting on port"));
}
