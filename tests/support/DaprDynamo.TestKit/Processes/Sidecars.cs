namespace DaprDynamo.TestKit.Processes;

/// <summary>The sidecars of a cluster's nodes, and the Consul in which they find each other.</summary>
public sealed class Sidecars : IAsyncDisposable
{
    private readonly string _folder;
    private string _configuration = "";
    private readonly IReadOnlyDictionary<string, string> _tokens;
    private readonly Dictionary<string, SidecarProcess> _sidecars = new(StringComparer.Ordinal);

    private Sidecars(string folder, IReadOnlyDictionary<string, string> tokens)
    {
        _folder = folder;
        _tokens = tokens;
        Consul = new ConsulProcess(folder);
    }

    /// <summary>The Consul agent that the sidecars use for name resolution.</summary>
    public ConsulProcess Consul { get; }

    /// <summary>Starts Consul. Each sidecar starts later, with its node.</summary>
    /// <param name="folder">The directory for Consul's data and the sidecars' configuration files.</param>
    /// <param name="tokens">The environment variables with API tokens for every sidecar.</param>
    public static async Task<Sidecars> StartAsync(string folder, IReadOnlyDictionary<string, string> tokens)
    {
        var sidecars = new Sidecars(folder, tokens);
        try
        {
            await sidecars.Consul.StartAsync();

            // Use the shipped configuration, with this Consul's port and a shorter health check interval.
            var text = await File.ReadAllTextAsync(Path.Combine(Programs.RepositoryRoot, "dapr", "config.consul.yaml"));
            sidecars._configuration = text.Replace("127.0.0.1:8500", sidecars.Consul.Address.Authority, StringComparison.Ordinal)
                .Replace("interval: 5s", "interval: 1s", StringComparison.Ordinal);
            return sidecars;
        }
        catch
        {
            await sidecars.DisposeAsync();
            throw;
        }
    }

    /// <summary>Returns the sidecar of an app, and creates it on first use.</summary>
    public SidecarProcess Of(string appId, Uri app, string appProtocol = "http")
    {
        ArgumentNullException.ThrowIfNull(app);
        if (_sidecars.TryGetValue(appId, out var sidecar))
        {
            return sidecar;
        }

        // Write a configuration for this app that points Consul's health check at the app's real host, because the app may listen on a
        // loopback address other than 127.0.0.1.
        var configuration = Path.Combine(_folder, $"config-{appId}.yaml");
        File.WriteAllText(
            configuration, _configuration.Replace("127.0.0.1:${APP_PORT}", $"{app.Host}:${{APP_PORT}}", StringComparison.Ordinal));
        return _sidecars[appId] = new SidecarProcess(appId, app, _folder, configuration, _tokens, appProtocol);
    }

    /// <summary>Returns the last output lines of each sidecar and of Consul.</summary>
    public string Output(int linesOfEach) =>
        string.Join('\n', _sidecars.Values.Select(sidecar => sidecar.Output(linesOfEach)).Append(Consul.Output(linesOfEach)));

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_sidecars.Values.Select(sidecar => sidecar.DisposeAsync().AsTask()));
        await Consul.DisposeAsync();
    }
}
