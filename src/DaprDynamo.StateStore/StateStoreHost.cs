using System.Reflection;
using System.Runtime.Versioning;
using DaprDynamo.Client.Routing;
using DaprDynamo.ServiceDefaults;
using DaprDynamo.ServiceDefaults.Options;
using DaprDynamo.ServiceDefaults.Startup;
using DaprDynamo.StateStore.Components;
using DaprDynamo.StateStore.Configuration;
using DaprDynamo.StateStore.Sockets;
using DaprDynamo.StateStore.State;
using DaprDynamo.StateStore.Telemetry;
using DaprDynamo.StateStore.Workflows;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Options;

namespace DaprDynamo.StateStore;

/// <summary>Builds the state store: a Dapr pluggable component that serves gRPC on a Unix socket, and opens no network port.</summary>
public static class StateStoreHost
{
    // The largest bulk request. By default, a sidecar limits its applications' requests to 4 MiB.
    private const int MaxRequestSizeBytes = 64 * 1024 * 1024;

    // A sidecar sends all requests for a component over one connection, and queues those beyond this number.
    private const int MaxConcurrentRequestsPerSidecar = 512;

    // A sidecar closes its connection after 30 idle minutes, but Kestrel's default is 130 seconds. Only an open connection shows that a
    // sidecar in another container uses a component, so closing it earlier would let another sidecar redirect the component.
    private static readonly TimeSpan IdleConnectionTimeout = TimeSpan.FromHours(1);

    private static readonly string Version =
        typeof(StateStoreHost).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()!.InformationalVersion;

    /// <summary>Builds the host. Starting it creates the socket, and stopping it deletes the socket.</summary>
    /// <param name="args">Settings such as <c>--StateStore:SocketGroup=dapr</c>. They override environment variables.</param>
    /// <param name="configureDefaults">Changes the logging and telemetry options.</param>
    /// <param name="configureServices">Adds or replaces services.</param>
    /// <exception cref="StartupFailureException">The operating system is Windows.</exception>
    /// <exception cref="OptionsValidationException">A setting is unknown or invalid.</exception>
    public static WebApplication Build(
        string[] args, Action<ServiceDefaultsOptions>? configureDefaults = null, Action<IServiceCollection>? configureServices = null)
    {
        if (OperatingSystem.IsWindows())
        {
            throw new StartupFailureException("Dapr does not support pluggable components on Windows. Use WSL or a Linux container.");
        }

        // An empty builder ignores Kestrel endpoints in the environment, which would expose the component without authentication.
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions { ContentRootPath = AppContext.BaseDirectory });
        builder.Configuration.AddEnvironmentVariables().AddCommandLine(args);
        builder.WebHost.UseKestrelCore();
        builder.AddServiceDefaults(new ServiceIdentity("daprdynamo-state-store", "state-store", Version), defaults =>
        {
            defaults.ServesMetrics = false;
            defaults.TelemetryInstanceId = Environment.MachineName;
            configureDefaults?.Invoke(defaults);
        });
        AddOptions(builder.Services);
        AddSocket(builder.Services);
        AddComponents(builder.Services);
        configureServices?.Invoke(builder.Services);

        var app = builder.Build();
        app.MapGrpcService<StateStoreService>();
        app.MapGrpcService<TransactionService>();
        app.MapGrpcService<TransactionLimitService>();
        app.MapGrpcService<QueryService>();

        // A sidecar finds out what a socket offers through gRPC reflection.
        app.MapGrpcReflectionService();
        return app;
    }

    /// <summary>Returns the path of the socket of a host that <see cref="Build"/> returned.</summary>
    public static string SocketPathOf(IHost host) => OptionsOf(host.Services).SocketPath;

    /// <summary>
    /// Deletes the saved settings and tokens of the components that sidecars have initialized since the host started. Call it between
    /// stopping and disposing the host, while no other state store can use the folder.
    /// </summary>
    /// <exception cref="IOException">The saved settings cannot be changed.</exception>
    public static void DeleteSettingsOfThisRun(IHost host)
    {
        if (!OperatingSystem.IsWindows())
        {
            host.Services.GetRequiredService<ComponentRegistry>().ForgetThisRun();
        }
    }

    private static void AddOptions(IServiceCollection services) => services
        .AddValidatedOptions<StateStoreOptions>(StateStoreOptions.Section)
        .PostConfigure(static options =>
            options.SocketsFolder ??= StateStoreOptions.FindDefaultSocketsFolder(Environment.GetEnvironmentVariable));

    [UnsupportedOSPlatform("windows")]
    private static void AddSocket(IServiceCollection services)
    {
        services.AddSingleton<SidecarConnections>();
        services.AddSingleton(static provider => ComponentSocket.Open(OptionsOf(provider).SocketPath, OptionsOf(provider).SocketGroup));
        services.AddOptions<SocketTransportOptions>().Configure<IServiceProvider>(static (transport, provider) =>
            transport.CreateBoundListenSocket = _ => provider.GetRequiredService<ComponentSocket>().Listener);
        services.AddOptions<KestrelServerOptions>().Configure<IServiceProvider>(static (kestrel, provider) =>
        {
            var connections = provider.GetRequiredService<SidecarConnections>();
            kestrel.Limits.MaxRequestBodySize = null;
            kestrel.Limits.Http2.MaxStreamsPerConnection = MaxConcurrentRequestsPerSidecar;
            kestrel.Limits.KeepAliveTimeout = IdleConnectionTimeout;

            // These defaults replace those that the other hosts use to guard their HTTP ports.
            kestrel.ConfigureEndpointDefaults(static listen => listen.Protocols = HttpProtocols.Http2);
            kestrel.ListenUnixSocket(
                OptionsOf(provider).SocketPath, listen => listen.Use(next => context => connections.TrackAsync(context, next)));
        });
    }

    [UnsupportedOSPlatform("windows")]
    private static void AddComponents(IServiceCollection services)
    {
        services.AddSingleton(static provider => ClusterConnector.CreateHandler(provider.GetRequiredService<IConfiguration>()));
        services.AddSingleton<ClusterConnector>();
        services.AddSingleton(static provider => new ComponentsFile(provider.GetRequiredService<ComponentSocket>().Folder));
        services.AddSingleton(static _ => new AbandonedWrites(TimeProvider.System));
        services.AddSingleton<WriteSettlement>();
        services.AddSingleton<ComponentRegistry>();
        services.AddHostedService(static provider => provider.GetRequiredService<ComponentRegistry>());
        services.AddSingleton<RecentMetadata>();
        services.AddSingleton<StateStoreService>();
        services.AddSingleton<TransactionService>();
        services.AddSingleton(TimeProvider.System);
        services.AddSingleton<CallReporter>();
        services.AddSingleton(static _ => new LargeCallGate(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes));
        services.AddGrpc(static grpc =>
        {
            grpc.MaxReceiveMessageSize = MaxRequestSizeBytes;
            grpc.Interceptors.Add<CallReporter>();
        });
        services.AddGrpcReflection();
    }

    private static StateStoreOptions OptionsOf(IServiceProvider provider) =>
        provider.GetRequiredService<IOptions<StateStoreOptions>>().Value;
}
