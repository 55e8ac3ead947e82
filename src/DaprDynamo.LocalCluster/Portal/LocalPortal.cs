using DaprDynamo.LocalCluster.Configuration;
using DaprDynamo.LocalCluster.Control;
using DaprDynamo.LocalCluster.Nodes;
using DaprDynamo.Node.Configuration;
using DaprDynamo.Portal;
using DaprDynamo.Portal.Configuration;
using DaprDynamo.Portal.Nodes;
using DaprDynamo.ServiceDefaults.Credentials;
using DaprDynamo.ServiceDefaults.Startup;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Serilog.Events;

namespace DaprDynamo.LocalCluster.Portal;

/// <summary>Hosts the local cluster's portal and control API, which share one port.</summary>
internal sealed class LocalPortal : IAsyncDisposable
{
    private const string SecretsPathKey = $"{PortalOptions.Section}:{nameof(PortalOptions.SecretsPath)}";

    private readonly WebApplication _host;
    private readonly DirectoryInfo? _temporaryFolder;

    private LocalPortal(WebApplication host, DirectoryInfo? temporary)
    {
        _host = host;
        _temporaryFolder = temporary;
    }

    /// <summary>Starts the portal. It displays each node as soon as that node is running.</summary>
    internal static async Task<LocalPortal> StartAsync(
        LocalClusterOptions options, LocalNodeManager nodes, CancellationToken cancellationToken)
    {
        // An ephemeral cluster must leave no files, so the audit log goes to a temporary folder.
        var temporary = options.DataDirectory is null ? Directory.CreateTempSubdirectory("daprdynamo-portal-") : null;
        LocalPortal? portal = null;
        var starter = new NodeStarter(nodes, options);
        try
        {
            portal = new LocalPortal(
                PortalHost.Build(
                    [],
                    SettingsOf(options, Path.Combine(temporary?.FullName ?? options.DataDirectory!, "portal")),
                    defaults => defaults.MinimumLogLevel = LogEventLevel.Warning,
                    services => IgnoreKestrelConfiguration(services)
                        .AddSingleton<IHostLifetime, PassiveHostLifetime>()
                        .AddSingleton<INodeStarter>(starter)
                        .AddSingleton<INodeSwitch>(starter),
                    app => ControlEndpoints.Map(app, nodes)),
                temporary);
            await HostRunner.StartAsync(portal._host, cancellationToken);
            return portal;
        }
        catch
        {
            if (portal is not null)
            {
                await portal.DisposeAsync();
            }
            else
            {
                temporary?.Delete(recursive: true);
            }

            throw;
        }
    }

    /// <summary>Stops the portal and the control API, and deletes the temporary folder.</summary>
    public async ValueTask DisposeAsync()
    {
        try
        {
            // This throws if a background service has failed.
            await _host.StopAsync(CancellationToken.None);
        }
        finally
        {
            await _host.DisposeAsync();
            _temporaryFolder?.Delete(recursive: true);
        }
    }

    /// <summary>
    /// Ignores Kestrel endpoints in the environment. They are meant for another program, and would override the portal's address.
    /// </summary>
    internal static IServiceCollection IgnoreKestrelConfiguration(IServiceCollection services) =>
        services.Configure<KestrelServerOptions>(static kestrel => kestrel.ConfigurationLoader = null);

    private static Dictionary<string, string?> SettingsOf(LocalClusterOptions options, string folder)
    {
        // Read the nodes' tokens as the nodes do, so that the portal sends the tokens that they expect.
        using var configuration = new ConfigurationManager();
        configuration.AddEnvironmentVariables();
        configuration.AddSecretFiles<NodeOptions>(NodeOptions.Section);
        var environment = configuration.GetSection(NodeOptions.Section);
        var settings = new Dictionary<string, string?>
        {
            [WebHostDefaults.ServerUrlsKey] = options.ListenAddressesOf(0),
            [$"{PortalOptions.Section}:{nameof(PortalOptions.DataDirectory)}"] = folder,
            // Do not save node addresses: the local cluster tells the portal about every node, and an address from an earlier run may now
            // belong to another cluster.
            [$"{PortalOptions.Section}:{nameof(PortalOptions.RememberNodes)}"] = "false",
            [$"{PortalOptions.Section}:{nameof(PortalOptions.ClusterToken)}"] = environment[nameof(NodeOptions.ClusterToken)] ?? "",
            [$"{PortalOptions.Section}:{nameof(PortalOptions.ApiToken)}"] = environment[nameof(NodeOptions.ApiToken)] ?? "",
            // Share the nodes' secret files by default, so that the portal's tokens can be rotated there too.
            [SecretsPathKey] = configuration[SecretsPathKey] ?? environment[nameof(NodeOptions.SecretsPath)],
        };
        if (options.DataDirectory is null)
        {
            // The history holds keys, which an ephemeral cluster must not write to disk.
            settings[$"{PortalOptions.Section}:{nameof(PortalOptions.HistoryHours)}"] = "0";
        }

        return settings;
    }
}
