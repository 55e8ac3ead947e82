using System.Diagnostics.CodeAnalysis;
using System.Diagnostics.Metrics;
using System.Reflection;
using System.Text.Json.Serialization.Metadata;
using DaprDynamo.Cluster.Diagnostics;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Quorum;
using DaprDynamo.Core.Ring;
using DaprDynamo.Dapr;
using DaprDynamo.HttpApi;
using DaprDynamo.HttpApi.Docs;
using DaprDynamo.HttpApi.Guard;
using DaprDynamo.HttpApi.Requests;
using DaprDynamo.Node.Access;
using DaprDynamo.Node.Admin;
using DaprDynamo.Node.Configuration;
using DaprDynamo.Node.Diagnostics;
using DaprDynamo.Node.Hosting;
using DaprDynamo.Node.PublicApi;
using DaprDynamo.Node.PublicApi.Admission;
using DaprDynamo.Node.PublicApi.Listing;
using DaprDynamo.Node.PublicApi.Problems;
using DaprDynamo.Node.PublicApi.Requests;
using DaprDynamo.Node.PublicApi.Responses;
using DaprDynamo.Node.PublicApi.Transactions;
using DaprDynamo.Node.PublicApi.Watches;
using DaprDynamo.Node.Telemetry;
using DaprDynamo.ServiceDefaults;
using DaprDynamo.ServiceDefaults.Credentials;
using DaprDynamo.ServiceDefaults.Guard;
using DaprDynamo.ServiceDefaults.Health;
using DaprDynamo.ServiceDefaults.Options;
using DaprDynamo.ServiceDefaults.Startup;
using Microsoft.Extensions.Options;

namespace DaprDynamo.Node;

/// <summary>Builds the web host of a storage node. Several hosts may run in one process.</summary>
public static class NodeHost
{
    /// <summary>The capacity of the telemetry event buffer: several seconds of events at the highest rate.</summary>
    private const int EventBufferCapacity = 4096;

    private const string AdminPath = "/admin";
    private const string TelemetryPath = "/telemetry";

    /// <summary>The product's version.</summary>
    public static string Version { get; } =
        typeof(NodeHost).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion.Split('+')[0]
        ?? "0.0.0";

    /// <summary>Builds the host.</summary>
    /// <param name="args">Settings as command line arguments, <c>--Dynamo:NodeId=node-1</c>.</param>
    /// <param name="settings">Settings given in code. They override files, environment and command line, but not secrets.</param>
    /// <param name="configureDefaults">Configures the logging and telemetry defaults, such as the minimum log level.</param>
    /// <param name="configureServices">Adds or replaces services, after all others are registered.</param>
    public static WebApplication Build(
        string[] args,
        IReadOnlyDictionary<string, string?>? settings = null,
        Action<ServiceDefaultsOptions>? configureDefaults = null,
        Action<IServiceCollection>? configureServices = null)
    {
        // Read the settings files from the program's folder, regardless of the working directory.
        var builder = WebApplication.CreateBuilder(new WebApplicationOptions
        {
            Args = [.. args, HostCommand.DisableConfigReloadArgument],
            ContentRootPath = AppContext.BaseDirectory,
        });
        var app = BuildFrom(builder, settings, configureDefaults, configureServices);
        app.UseRouting();
        app.MapApiDocs();
        MapClientEndpoints(app);
        MapOperatorEndpoints(app);
        return app;
    }

    /// <summary>Returns the current cluster token of a host that <see cref="Build"/> returned; empty if it has none.</summary>
    public static string ClusterTokenOf(WebApplication host) =>
        host.Services.GetRequiredService<NodeTokens>().Cluster.All is [var own, ..] ? own.Secret : "";

    /// <summary>Builds the host of a node that is <see cref="InProcessNodeOptions.IsIsolated"/>.</summary>
    internal static WebApplication BuildIsolated(
        IReadOnlyDictionary<string, string?> settings,
        Action<ServiceDefaultsOptions>? configureDefaults,
        Action<IServiceCollection>? configureServices)
    {
        var app = BuildFrom(IsolatedHost.CreateBuilder(), settings, configureDefaults, configureServices);

        // A router prepares all its endpoints at its first request. Those for operators are the slowest, and tests seldom call them.
        app.MapWhen(
            static context => context.Request.Path.StartsWithSegments(AdminPath) || context.Request.Path.StartsWithSegments(TelemetryPath),
            static branch => branch.UseRouting().UseEndpoints(MapOperatorEndpoints));
        app.UseRouting();
        MapClientEndpoints(app);
        return app;
    }

    private static WebApplication BuildFrom(
        WebApplicationBuilder builder,
        IReadOnlyDictionary<string, string?>? settings,
        Action<ServiceDefaultsOptions>? configureDefaults,
        Action<IServiceCollection>? configureServices)
    {
        if (settings is not null)
        {
            builder.Configuration.AddInMemoryCollection(settings);
        }

        builder.Configuration.AddSecretFiles<NodeOptions>(NodeOptions.Section);
        var storedSecrets = builder.Configuration.AddSecretStore(NodeOptions.Section);
        DaprIdentity.ApplySidecarEnvironment(builder.Configuration);
        builder.AddReloadingCredentials<NodeOptions, NodeTokens>(NodeOptions.Section, storedSecrets);
        builder.Services.AddSingleton(PeerEndpoint.AddTo(builder));
        builder.AddServiceDefaults(IdentityOf(builder.Configuration.GetSection(NodeOptions.Section)), configureDefaults);
        // Run socket continuations inline, which saves a thread switch. This is safe because a node's code never blocks.
        builder.WebHost.UseSockets(static sockets => sockets.UnsafePreferInlineScheduling = true);
        builder.WebHost.ConfigureKestrel(kestrel =>
        {
            kestrel.AddServerHeader = false;
            kestrel.Limits.MaxRequestBodySize = KeyApi.MaxBodySizeBytes;
            // Allow long request lines and headers, because a delete may carry a long vector clock in its query string. The header limit
            // matters too, because a Dapr sidecar uses HTTP/2, which sends the URL as a header.
            kestrel.Limits.MaxRequestLineSize = 64 * 1024;
            kestrel.Limits.Http2.MaxRequestHeaderFieldSize = kestrel.Limits.MaxRequestLineSize;
            kestrel.Limits.MaxRequestHeadersTotalSize += kestrel.Limits.MaxRequestLineSize;
        });
        AddNode(builder.Services);
        builder.AddSidecarPolicy();
        configureServices?.Invoke(builder.Services);

        var app = builder.Build();
        app.UseRequestReporting();
        app.UseProblemDetails();
        app.UseSidecarPolicy();
        app.UseKeyPaths();
        app.UseAllowedOrigins();
        app.UseMiddleware<ClusterIdCheck>();
        app.UseMiddleware<CrossOriginGuardMiddleware>();
        app.UseMiddleware<ClusterTimeMiddleware>();
        return app;
    }

    private static void MapClientEndpoints(WebApplication app)
    {
        var tokens = app.Services.GetRequiredService<NodeTokens>();
        var clusterToken = new ClusterTokenFilter(tokens);
        app.MapServiceDefaults(context => Task.FromResult(clusterToken.Authenticate(context)))
            ?.AddEndpointFilter(new ClusterTokenFilter(tokens, alsoAccepted: tokens.Metrics));
        ReplicationMetrics.Register(app.Services);
        ReadinessMetric.Register(app.Services);
        var access = app.Services.GetRequiredService<PublicAccess>();
        app.Services.GetRequiredService<NodesEndpoint>().Map(app, access);
        RightsEndpoint.Map(app, access);
        app.Services.GetRequiredService<BackupReportEndpoint>().Map(app, access);
        app.Services.GetRequiredService<BackupChangesEndpoint>().Map(app, access);
        app.Services.GetRequiredService<KeyEndpoints>().Map(app, access);
        var api = app.MapGroup(KeyApi.Path).AddEndpointFilter(access);
        api.AddEndpointFilter(app.Services.GetRequiredService<HttpRequestRecorder>());
        app.Services.GetRequiredService<ListEndpoints>().Map(api);
        app.Services.GetRequiredService<BatchEndpoint>().Map(api);
        // Exclude the peer endpoints from the HTTP metrics. With Dapr, a peer link is one long-lived request, which would distort the
        // durations.
        app.MapPeers().DisableHttpMetrics().WithMetadata(new SuppressRejectionLogMetadata());
    }

    private static void MapOperatorEndpoints(IEndpointRouteBuilder routes)
    {
        var services = routes.ServiceProvider;
        var clusterToken = new ClusterTokenFilter(services.GetRequiredService<NodeTokens>());
        var admin = routes.MapGroup(AdminPath).WithTags("Admin").AddEndpointFilter(clusterToken);
        admin.AddEndpointFilter(services.GetRequiredService<AdminAuditFilter>()).RejectUnknownOptions();
        services.GetRequiredService<AdminEndpoints>().Map(admin);
        services.GetRequiredService<RingChangeEndpoints>().Map(admin);
        services.GetRequiredService<LostRecordEndpoints>().Map(admin);
        services.GetRequiredService<IndexEndpoints>().Map(admin);
        // The relay is outside the group, because the member that it calls checks the options.
        services.GetRequiredService<RelayEndpoint>().Map(routes)
            .AddEndpointFilter(clusterToken).AddEndpointFilter(services.GetRequiredService<AdminAuditFilter>());
        var telemetry = routes.MapGroup(TelemetryPath).WithTags("Telemetry").AddEndpointFilter(clusterToken);
        telemetry.RejectUnknownOptions();
        services.GetRequiredService<TelemetryEndpoints>().Map(telemetry);
    }

    // The configuration binder creates and fills these by reflection.
    [DynamicDependency(DynamicallyAccessedMemberTypes.All, typeof(ClientOptions))]
    [DynamicDependency(DynamicallyAccessedMemberTypes.PublicProperties, typeof(KeyValuePair<string, ClientOptions>))]
    [DynamicDependency(DynamicallyAccessedMemberTypes.All, typeof(Dictionary<string, ClientOptions>))]
    private static void AddNode(IServiceCollection services)
    {
        services.AddValidatedOptions<NodeOptions>(NodeOptions.Section);
        services.AddSingleton(provider => provider.GetRequiredService<IOptions<NodeOptions>>().Value);
        services.AddSingleton(TimeProvider.System);
        // Extend the host's shutdown timeout, so that it does not expire before the node's timeout for leaving the cluster.
        services.AddOptions<HostOptions>().Configure<NodeOptions>((host, options) =>
            host.ShutdownTimeout += options.LeaveOnShutdown ? TimeSpan.FromSeconds(options.LeaveTimeoutSeconds) : TimeSpan.Zero);
        services.AddSingleton(provider => CreateClusterSettings(provider.GetRequiredService<NodeOptions>()));
        services.AddSingleton(provider =>
            new BackgroundLoops(provider.GetRequiredService<TimeProvider>(), provider.GetRequiredService<ILogger<BackgroundLoops>>()));
        services.AddSingleton(MemoryPlan.ForHeapLimit(ProcessLimits.MemorySizeBytes, isHeapShared: true));
        services.AddPeerTransport();
        services.AddSingleton<RecordStoreFactory>();
        services.AddSingleton<UpgradePreflight>();
        services.AddSingleton<BoundAddress>();
        services.AddHostedSingleton<RunningNode>();
        services.AddHostedService<RestoreMarker>();
        services.AddHealthChecks().AddCheck<RunningNodeHealthCheck>("node", tags: [HealthExtensions.ReadyTag])
            .AddCheck<StoreHealthCheck>("store", tags: [HealthExtensions.ReadyTag])
            .AddCheck<SidecarHealthCheck>("sidecar", tags: [HealthExtensions.ReadyTag])
            .AddCheck<MajorityHealthCheck>(HealthExtensions.Majority);
        services.ConfigureHttpJsonOptions(static json =>
        {
            // Replace the default resolver, so that a missing type also fails in a process that allows reflection.
            json.SerializerOptions.TypeInfoResolver = JsonTypeInfoResolver.Combine(NodeJson.Default, ApiDocs.SchemaTypes);
            json.SerializerOptions.MaxDepth = KeyApi.MaxAnswerDepth;
        });
        services.AddSingleton<LastBackup>();
        services.AddSingleton<BackupReportEndpoint>();
        services.AddHostedSingleton<StoreMetrics>();
        services.AddSingleton(provider => new RequestStatistics(RequestMeterOf(provider)));
        services.AddSingleton(provider => new ClientUsage(RequestMeterOf(provider)));
        services.AddSingleton<HotSpots>();
        services.AddSingleton<IContentionObserver>(provider => provider.GetRequiredService<HotSpots>());
        services.AddSingleton<IKeyRequestObserver, RequestReporter>();
        services.AddHostedService<ActivitySummary>();
        services.AddSingleton<AuditEvents>();
        services.AddSingleton(new EventViews(EventBufferCapacity));
        services.AddHostedSingleton<RequestRecorder>();
        services.AddSingleton<IOperationObserver>(provider => provider.GetRequiredService<RequestRecorder>());
        services.AddSingleton<HttpRequestRecorder>();
        services.AddHostedService<ClusterEventMonitor>();
        services.AddSingleton<TelemetryEndpoints>();
        services.AddSingleton<CausalContextCodec>();
        services.AddSingleton<TimeToLive>();
        services.AddSingleton<OperationRules>();
        services.AddSingleton<KeyRequestParser>();
        services.AddSingleton<KeyStateWriter>();
        services.AddSingleton<KeyOutcomeMapper>();
        services.AddSingleton<KeyResponseWriter>();
        services.AddSingleton<PublicAccess>();
        services.AddSingleton<NodesEndpoint>();
        services.AddSingleton<WatchLimiter>();
        services.AddSingleton<ChangeStreamEndpoint>();
        services.AddSingleton<KeyEndpoints>();
        services.AddSingleton<ListPageReader>();
        services.AddSingleton<KeyListBuilder>();
        services.AddSingleton<PrefixDeleter>();
        services.AddSingleton<ListEndpoints>();
        services.AddSingleton<BackupChangesEndpoint>();
        services.AddSingleton<BatchRequestParser>();
        services.AddSingleton<BatchResponseWriter>();
        services.AddSingleton<BatchEndpoint>();
        services.AddSingleton<TransactionParser>();
        services.AddSingleton<TransactionOutcomeMapper>();
        services.AddSingleton<TransactionHandler>();
        services.AddSingleton<StatsReport>();
        services.AddHostedSingleton<ProcessMonitor>();
        services.AddHostedSingleton<LoopMonitor>();
        services.AddSingleton<DiagnosticsReport>();
        services.AddHostedSingleton<PeerTlsMonitor>();
        services.AddSingleton<OkToStopReport>();
        services.AddHostedSingleton<ProblemReport>();
        services.AddSingleton<PlanReport>();
        services.AddHostedSingleton<Rebalancing>();
        services.AddSingleton<ReplicaReport>();
        services.AddSingleton<KeysReport>();
        services.AddSingleton<AdminAuditFilter>();
        services.AddSingleton<AdminEndpoints>();
        services.AddSingleton<RingChangeEndpoints>();
        services.AddSingleton<LostRecordEndpoints>();
        services.AddSingleton<IndexEndpoints>();
        services.AddSingleton<RelayEndpoint>();
        services.AddApiDocs("DaprDynamo node", Version, KeyApiDescription.NodeOperations);
        services.AddSingleton(static provider => new RequestBodyReader(provider.GetRequiredService<MemoryPlan>()[MemoryUse.RequestBodies]));
        services.AddSingleton<AdmissionControl>();
        services.AddSingleton(static provider =>
            provider.GetRequiredService<MemoryPlan>().CreateResponseBudget(provider.GetRequiredService<TimeProvider>()));
        services.AddSingleton<LargeResponseSender>();
        services.AddSingleton<AnonymousAccess>();
        services.AddNetworkExposureCheck(
            static (provider, address) => provider.GetRequiredService<AnonymousAccess>().CheckNonLoopbackAddress(address));
        services.AddCrossOriginGuard(OwnHostNames);
    }

    /// <summary>Adds a hosted service that other services can also depend on.</summary>
    private static void AddHostedSingleton<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] T>(
        this IServiceCollection services)
        where T : class, IHostedService =>
        services.AddSingleton<T>().AddHostedService(static provider => provider.GetRequiredService<T>());

    private static Meter RequestMeterOf(IServiceProvider provider) => NodeMeter.Create(provider, "DaprDynamo.Requests");

    /// <summary>
    /// Returns the host names under which this node may be addressed. They include the seeds' names, because nodes usually share one seed
    /// list that names this node too.
    /// </summary>
    private static IEnumerable<string> OwnHostNames(IServiceProvider provider) =>
    [
        provider.GetRequiredService<MembershipOptions>().Address.Host,
        .. provider.GetRequiredService<ListenAddresses>().Hosts,
        .. provider.GetRequiredService<NodeOptions>().Seeds
            .Select(static text => Seed.TryParse(text, out var seed) ? seed.Address.Host : null)
            .OfType<string>(),
    ];

    /// <summary>Reads the node's identity from the raw configuration, because logging starts before options are validated.</summary>
    private static ServiceIdentity IdentityOf(IConfigurationSection settings)
    {
        var defaults = new NodeOptions();
        var nodeId = settings[nameof(NodeOptions.NodeId)] ?? defaults.NodeId;
        var clusterName = settings[nameof(NodeOptions.ClusterName)] ?? defaults.ClusterName;
        return new("daprdynamo-node", nodeId, Version, clusterName);
    }

    private static ClusterSettings CreateClusterSettings(NodeOptions options) => new(
        options.ClusterName,
        new PartitionSpace(options.Partitions),
        new QuorumSettings(options.Replicas, options.ReadQuorum, options.WriteQuorum));
}
