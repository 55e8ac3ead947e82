using DaprDynamo.Client;
using DaprDynamo.Client.Routing;
using DaprDynamo.StateStore;
using DaprDynamo.StateStore.Components;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.TestKit.Processes;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.HostTests.StateStore;

/// <summary>A state store in the test's process. Its socket is always in a folder that the test owns.</summary>
internal sealed class TestStateStore : IAsyncDisposable
{
    // A restart and an unknown outcome wait this long. An attempt that takes longer is repeated with the whole timeout.
    private static readonly TimeSpan ShortAttemptTime = TimeSpan.FromMilliseconds(250);

    private readonly WebApplication _host;

    private TestStateStore(WebApplication host, CapturedOutput output)
    {
        _host = host;
        Output = output;
    }

    internal CapturedOutput Output { get; }

    internal IServiceProvider Services => _host.Services;

    internal string SocketPath => StateStoreHost.SocketPathOf(_host);

    /// <param name="folder">The sockets folder.</param>
    /// <param name="handler">Sends the requests to the nodes; null for the product's own handler.</param>
    /// <param name="settings">More command-line arguments.</param>
    internal static Task<TestStateStore> StartAsync(string folder, HttpMessageHandler? handler = null, params string[] settings) =>
        StartAsync(folder, handler, new AbandonedWrites(TimeProvider.System) { AttemptTime = ShortAttemptTime }, settings);

    /// <param name="folder">The sockets folder.</param>
    /// <param name="handler">Sends the requests to the nodes; null for the product's own handler.</param>
    /// <param name="abandoned">Sets the limit of a write's attempts, and the clock by which it passes.</param>
    /// <param name="settings">More command-line arguments.</param>
    internal static Task<TestStateStore> StartAsync(
        string folder, HttpMessageHandler? handler, AbandonedWrites abandoned, params string[] settings) =>
        StartAsync(folder, handler, services => services.AddSingleton(abandoned), settings);

    /// <param name="folder">The sockets folder.</param>
    /// <param name="handler">Sends the requests to the nodes; null for the product's own handler.</param>
    /// <param name="replaceServices">Replaces services of the product.</param>
    /// <param name="settings">More command-line arguments.</param>
    internal static async Task<TestStateStore> StartAsync(
        string folder, HttpMessageHandler? handler, Action<IServiceCollection> replaceServices, params string[] settings)
    {
        Needs.Unix("Dapr's pluggable components use Unix sockets");
        var log = new CapturedLog();
        var host = StateStoreHost.Build(
            [$"--StateStore:SocketsFolder={folder}", .. settings],
            defaults => defaults.LogSink = log,
            services =>
            {
                services.AddSingleton(provider => handler ?? ClusterConnector.CreateHandler(provider.GetRequiredService<IConfiguration>()));
                replaceServices(services);

                // The product's timeouts are shorter than a request can take on an overloaded machine.
                services.AddSingleton(provider => new ClusterConnector(
                    provider.GetRequiredService<HttpMessageHandler>(), provider.GetRequiredService<ILogger<DaprDynamoClient>>())
                {
                    ProbeTimeoutMs = LongTimeouts.ClientTimeoutMs,
                    MembersTimeoutMs = LongTimeouts.ClientTimeoutMs,
                    RequestTimeoutMs = LongTimeouts.ClientTimeoutMs,
                });
            });
        try
        {
            await host.StartAsync();
            return new(host, log.Output);
        }
        catch
        {
            await host.DisposeAsync();
            throw;
        }
    }

    /// <summary>Stops serving, and deletes the settings of this run, as an ephemeral local cluster does.</summary>
    internal async Task StopAndDeleteSettingsAsync()
    {
        await _host.StopAsync();
        StateStoreHost.DeleteSettingsOfThisRun(_host);
    }

    /// <summary>Opens a connection as a sidecar does, without initializing the component.</summary>
    internal FakeSidecar Connect(string component = "statestore") => new(SocketPath, component);

    public async ValueTask DisposeAsync()
    {
        await _host.StopAsync();
        await _host.DisposeAsync();
    }
}
