using DaprDynamo.ServiceDefaults.Startup;
using DaprDynamo.StateStore;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Serilog.Events;

namespace DaprDynamo.LocalCluster.Nodes;

/// <summary>Hosts the Dapr state store in the local cluster's process. Its settings come from environment variables.</summary>
internal sealed class LocalStateStore : IAsyncDisposable
{
    private readonly WebApplication _host;
    private readonly bool _isEphemeral;

    private LocalStateStore(WebApplication host, bool isEphemeral)
    {
        _host = host;
        _isEphemeral = isEphemeral;
    }

    internal string SocketPath => StateStoreHost.SocketPathOf(_host);

    /// <summary>Creates the socket and starts to serve it.</summary>
    /// <param name="isEphemeral">Whether the cluster keeps no data. The components' settings are then deleted at exit too.</param>
    internal static async Task<LocalStateStore> StartAsync(bool isEphemeral, CancellationToken cancellationToken)
    {
        var host = StateStoreHost.Build(
            [],
            defaults =>
            {
                defaults.MinimumLogLevel = LogEventLevel.Warning;

                // The portal's host collects the telemetry of the whole process.
                defaults.CollectsTelemetry = false;
            },
            services => services.AddSingleton<IHostLifetime, PassiveHostLifetime>());
        try
        {
            await HostRunner.StartAsync(host, cancellationToken);
            return new(host, isEphemeral);
        }
        catch
        {
            await host.DisposeAsync();
            throw;
        }
    }

    /// <summary>Completes the requests in flight, and deletes the socket.</summary>
    public async ValueTask DisposeAsync()
    {
        await using (_host)
        {
            await _host.StopAsync(CancellationToken.None);
            if (_isEphemeral)
            {
                StateStoreHost.DeleteSettingsOfThisRun(_host);
            }
        }
    }
}
