using DaprDynamo.Client;
using DaprDynamo.Client.Hosting;
using DaprDynamo.Client.Routing;
using DaprDynamo.Client.Settings;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Http;
using Microsoft.Extensions.Options;

namespace DaprDynamo.Testing;

/// <summary>Extension methods that point an application at a <see cref="DaprDynamoTestCluster"/>.</summary>
public static class DaprDynamoTestingExtensions
{
    /// <summary>
    /// Points the application's clients at a test cluster, whichever address, connection string or Dapr app ID they have. They keep their
    /// other options, their token and their HTTP handlers, but use no proxy. The application also gets
    /// <see cref="DaprDynamoTestCluster.Time"/> as its <see cref="TimeProvider"/>, unless it has another one than the system's.
    /// </summary>
    /// <remarks>It cannot redirect <c>AddDaprDynamoConfiguration</c>, which loads before the services exist.</remarks>
    /// <param name="services">The application's services. The clients can be registered before or after this call.</param>
    /// <param name="cluster">The cluster.</param>
    /// <param name="clientKey">
    /// The service key of one keyed client; null for all clients that no other call names. If no client has this key, starting the host or
    /// resolving any client throws <see cref="InvalidOperationException"/>.
    /// </param>
    public static IServiceCollection UseDaprDynamo(
        this IServiceCollection services, DaprDynamoTestCluster cluster, string? clientKey = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentNullException.ThrowIfNull(cluster);

        if (clientKey is not null)
        {
            RequireKeyedClient(services, clientKey);
        }

        // Redirections run before the application's own steps, one of which rejects a missing address. Those for one key run last.
        var position = services.Count(service => !service.IsKeyedService
            && service.ImplementationInstance is Redirection earlier && (clientKey is not null || earlier.Key is null));
        services.Insert(
            position, ServiceDescriptor.Singleton<IPostConfigureOptions<DaprDynamoClientOptions>>(new Redirection(cluster, clientKey)));
        services.AddSingleton<IPostConfigureOptions<HttpClientFactoryOptions>>(new ProxyBypass(clientKey));

        var time = services.LastOrDefault(static service => service.ServiceType == typeof(TimeProvider) && !service.IsKeyedService);
        return time is null || time.ImplementationInstance == TimeProvider.System ? services.AddSingleton(cluster.Time) : services;
    }

    /// <inheritdoc cref="UseDaprDynamo(IServiceCollection, DaprDynamoTestCluster, string)" path="/summary"/>
    /// <remarks>
    /// It also redirects <c>AddDaprDynamoConfiguration</c>; with a key, only for the connection string of that name. For that, the
    /// application must pass its <c>args</c> to its builder. Otherwise, building the host throws <see cref="InvalidOperationException"/>.
    /// </remarks>
    /// <param name="host">The host of a <c>WebApplicationFactory</c>.</param>
    /// <param name="cluster">The cluster.</param>
    /// <param name="clientKey">
    /// The service key of one keyed client; null for all clients that no other call names. If no client has this key, starting the host or
    /// resolving any client throws <see cref="InvalidOperationException"/>.
    /// </param>
    public static IWebHostBuilder UseDaprDynamo(this IWebHostBuilder host, DaprDynamoTestCluster cluster, string? clientKey = null)
    {
        ArgumentNullException.ThrowIfNull(host);
        ArgumentNullException.ThrowIfNull(cluster);

        // The addresses travel in the host's settings, so that concurrent tests can use different clusters.
        SettingsClients.FindTestNodes = FindTestNodes;
        host.UseSetting(NodesSetting(clientKey), string.Join(',', cluster.Addresses));
        return host.ConfigureServices(services =>
        {
            if (SettingsClients.Find(services)?.HasUnredirected(clientKey) == true)
            {
                throw new InvalidOperationException(
                    "AddDaprDynamoConfiguration has read the application's own cluster, because the test's settings did not reach it. "
                    + "Pass the program's args to its builder, as in WebApplication.CreateBuilder(args).");
            }

            services.UseDaprDynamo(cluster, clientKey);
        });
    }

    private static string NodesSetting(string? connectionName) => $"DaprDynamoTesting:Nodes:{connectionName ?? "*"}";

    private static string[]? FindTestNodes(IConfiguration configuration, string connectionName) =>
        (configuration[NodesSetting(connectionName)] ?? configuration[NodesSetting(connectionName: null)])?.Split(',');

    // The client may be registered later, so the check runs whenever a client's options are built. It covers the options of all clients,
    // because the one that was meant would otherwise reach its real address.
    private static void RequireKeyedClient(IServiceCollection services, string key)
    {
        services.AddOptions<DaprDynamoClientOptions>(key).ValidateOnStart();
        services.AddSingleton<IConfigureOptions<DaprDynamoClientOptions>>(
            provider => new ConfigureNamedOptions<DaprDynamoClientOptions>(name: null, _ => Check(provider)));

        void Check(IServiceProvider provider)
        {
            if (!provider.GetRequiredService<IServiceProviderIsKeyedService>().IsKeyedService(typeof(ClusterRouter), key))
            {
                throw new InvalidOperationException(
                    $"UseDaprDynamo was called with the key '{key}', but no client has that key. Pass the key of an "
                    + "AddKeyedDaprDynamoClient call, or omit the key for a client from AddDaprDynamoClient.");
            }
        }
    }

    private sealed class Redirection(DaprDynamoTestCluster cluster, string? key) : IPostConfigureOptions<DaprDynamoClientOptions>
    {
        internal string? Key => key;

        public void PostConfigure(string? name, DaprDynamoClientOptions options)
        {
            if (key is null || key == name)
            {
                options.RedirectTo(cluster.Addresses);
            }
        }
    }

    /// <summary>A proxy, such as the one in <c>http_proxy</c>, cannot reach this machine's loopback ports.</summary>
    private sealed class ProxyBypass(string? key) : IPostConfigureOptions<HttpClientFactoryOptions>
    {
        public void PostConfigure(string? name, HttpClientFactoryOptions options)
        {
            if (key is null ? HttpClientNames.IsOfAnyClient(name) : name == HttpClientNames.Of(key))
            {
                options.HttpMessageHandlerBuilderActions.Add(static builder => DisableProxy(builder.PrimaryHandler));
            }
        }

        private static void DisableProxy(HttpMessageHandler? handler)
        {
            switch (handler)
            {
                case SocketsHttpHandler { UseProxy: true } sockets:
                    sockets.UseProxy = false;
                    break;
                case HttpClientHandler { UseProxy: true } client:
                    client.UseProxy = false;
                    break;
                case DelegatingHandler outer:
                    DisableProxy(outer.InnerHandler);
                    break;
            }
        }
    }
}
