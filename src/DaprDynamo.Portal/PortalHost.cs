using System.Reflection;
using DaprDynamo.Contracts.Hub;
using DaprDynamo.Dapr;
using DaprDynamo.DaprState.Reading;
using DaprDynamo.HttpApi;
using DaprDynamo.HttpApi.Docs;
using DaprDynamo.HttpApi.Guard;
using DaprDynamo.Portal.Access;
using DaprDynamo.Portal.Audit;
using DaprDynamo.Portal.Components;
using DaprDynamo.Portal.Components.Layout;
using DaprDynamo.Portal.Components.Pages.Api;
using DaprDynamo.Portal.Components.Pages.Cluster;
using DaprDynamo.Portal.Components.Pages.Cluster.Diagnostics;
using DaprDynamo.Portal.Components.Pages.Events;
using DaprDynamo.Portal.Components.Pages.Keys;
using DaprDynamo.Portal.Components.Pages.Metrics;
using DaprDynamo.Portal.Components.Pages.Overview;
using DaprDynamo.Portal.Components.Shared;
using DaprDynamo.Portal.Configuration;
using DaprDynamo.Portal.History;
using DaprDynamo.Portal.Http;
using DaprDynamo.Portal.Hubs;
using DaprDynamo.Portal.Keys;
using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Live.Rights;
using DaprDynamo.Portal.Polling;
using DaprDynamo.Portal.Proxy;
using DaprDynamo.Portal.Restarts;
using DaprDynamo.Portal.Transfers;
using DaprDynamo.Portal.Workflows;
using DaprDynamo.ServiceDefaults;
using DaprDynamo.ServiceDefaults.Credentials;
using DaprDynamo.ServiceDefaults.Health;
using DaprDynamo.ServiceDefaults.Options;
using DaprDynamo.ServiceDefaults.Startup;
using Microsoft.AspNetCore.Components.Server.Circuits;
using Microsoft.Extensions.Options;
using MudBlazor.Services;

namespace DaprDynamo.Portal;

/// <summary>Builds the portal's web application, which can share a process with nodes.</summary>
public static class PortalHost
{
    internal const string ReadOnlySwitch = "--read-only";

    /// <summary>
    /// The maximum size of a SignalR message from the browser. It must fit the largest stored value after indentation and JSON escaping.
    /// <c>inputs.js</c> keeps each field's text below it.
    /// </summary>
    private const int MaxPageMessageSizeBytes = 8 * 1024 * 1024;

    /// <summary>The product's version.</summary>
    public static string Version { get; } =
        typeof(PortalHost).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion.Split('+')[0]
            ?? "0.0.0";

    /// <summary>Builds the host.</summary>
    /// <param name="args">Command line settings, such as <c>--Portal:Nodes:0=http://10.0.0.1:5081</c> or <c>--read-only</c>.</param>
    /// <param name="settings">Settings given in code. They override files, environment and command line, but not secrets.</param>
    /// <param name="configureDefaults">Changes the defaults that the portal shares with the nodes, such as the console's log level.</param>
    /// <param name="configureServices">Adds or replaces services after all other registrations.</param>
    /// <param name="map">Maps additional endpoints.</param>
    public static WebApplication Build(
        string[] args,
        IReadOnlyDictionary<string, string?>? settings = null,
        Action<ServiceDefaultsOptions>? configureDefaults = null,
        Action<IServiceCollection>? configureServices = null,
        Action<WebApplication>? map = null)
    {
        var builder = WebApplication.CreateBuilder(new WebApplicationOptions
        {
            Args =
            [
                .. args.Select(arg => arg == ReadOnlySwitch ? $"--{PortalOptions.Section}:{nameof(PortalOptions.ReadOnly)}=true" : arg),
                HostCommand.DisableConfigReloadArgument,
            ],
            // Set the application name and content root explicitly, so that static assets are found regardless of the entry assembly and
            // the working directory.
            ApplicationName = typeof(PortalHost).Assembly.GetName().Name,
            ContentRootPath = AppContext.BaseDirectory,
        });

        // RequestGuard checks origins. The framework's own check knows neither AllowedOrigins nor proxies, and makes forms fail with 500.
        builder.WebHost.UseSetting("DisableCsrfProtection", "true");
        StaticAssetCheck.ServeAssetsFromSourceTree(builder.WebHost);
        var assetManifest = Path.Combine(AppContext.BaseDirectory, $"{builder.Environment.ApplicationName}.staticwebassets.endpoints.json");
        StaticAssetCheck.Verify(assetManifest, builder.Environment.WebRootFileProvider);
        if (settings is not null)
        {
            builder.Configuration.AddInMemoryCollection(settings);
        }

        builder.Configuration.AddSecretFiles<PortalOptions>(PortalOptions.Section);
        var storedSecrets = builder.Configuration.AddSecretStore(PortalOptions.Section);
        builder.AddReloadingCredentials<PortalOptions, PortalTokens>(PortalOptions.Section, storedSecrets);
        builder.AddServiceDefaults(new ServiceIdentity("daprdynamo-portal", "portal", Version), configureDefaults);
        builder.WebHost.ConfigureKestrel(kestrel =>
        {
            kestrel.AddServerHeader = false;
            // Allow request lines as long as the nodes do, because a DELETE can carry a long vector clock in its query string.
            kestrel.Limits.MaxRequestLineSize = 64 * 1024;
        });
        builder.Services.AddSingleton(SidecarPort.AddTo(builder));
        AddPortal(builder.Services);
        builder.Services.AddAccessControl(builder.Configuration);
        configureServices?.Invoke(builder.Services);

        var app = builder.Build();
        app.UseReverseProxies();
        app.UseRequestReporting();
        app.UseMiddleware<SecurityHeaders>();
        app.UseMiddleware<ForeignBearerFilter>();
        app.UseProblems();
        app.UseRawTargetRouting();
        app.UseAllowedOrigins();
        app.UseRouting();
        app.UseAccessControl();
        app.MapServiceDefaults(AccessSetup.CanReadHealthDetailsAsync)?.DisableCookieRedirect().AllowScrapers();
        var apiEndpoints = app.MapGroup("").DisableCookieRedirect().WithMetadata(new AllowDaprCallersAttribute());
        app.Services.GetRequiredService<ProxyEndpoints>().Map(apiEndpoints);
        apiEndpoints.MapDocs();
        app.MapStaticAssets().AllowAnonymous();
        app.MapHub<ClusterHub>(ClusterHubEndpoint.Path).DisableHttpMetrics();
        app.Services.GetRequiredService<ConnectionCheck>().Map(app);
        app.MapSignOut();
        if (OidcOptions.IsEnabledIn(app.Configuration))
        {
            app.MapOidc();
        }

        app.MapAudit();
        app.MapTokenUsage();
        app.Services.GetRequiredService<DownloadEndpoint>().Map(app);
        // Disable Blazor's frame-ancestors header, because SecurityHeaders already sets that directive.
        var pages = app.MapRazorComponents<App>()
            .AddInteractiveServerRenderMode(server => server.ContentSecurityFrameAncestorsPolicy = null);
        pages.Add(OmitCircuitsFromHttpMetrics);
        pages.Add(AccessSetup.AllowMonitorCircuits);
        map?.Invoke(app);
        return app;
    }

    /// <summary>
    /// Excludes Blazor's connection endpoint from the HTTP metrics. Its request lasts as long as the page is open, and would distort the
    /// latency figures.
    /// </summary>
    private static void OmitCircuitsFromHttpMetrics(EndpointBuilder endpoint)
    {
        if (endpoint is RouteEndpointBuilder { RoutePattern.RawText: "/_blazor" })
        {
            endpoint.Metadata.Add(new DisableHttpMetricsAttribute());
        }
    }

    private static void AddPortal(IServiceCollection services)
    {
        services.AddValidatedOptions<PortalOptions>(PortalOptions.Section);
        services.AddSingleton(provider => provider.GetRequiredService<IOptions<PortalOptions>>().Value);
        services.AddSingleton(TimeProvider.System);
        services.AddSidecar();
        services.AddScopedAdminClient();
        services.AddSingleton<PortalKeys>();
        services.AddSingleton<ReplicaReader>();
        services.AddSingleton<KeyPageReader>();
        services.AddSingleton<MatchReader>();
        services.AddSingleton<KeyEventReader>();
        services.AddSingleton<KeyWatchHub>();
        services.AddSingleton<IStateSource>(provider => new ScopedStateSource(
            new ClientStateSource(provider.GetRequiredService<PortalKeys>().Client), provider.GetRequiredService<LiveCluster>()));
        services.AddScoped<AuditedKeyWriter>();
        services.AddScoped<KeyScript>();
        services.AddSingleton<DownloadRegistry>();
        services.AddSingleton<DownloadEndpoint>();
        services.AddSingleton<UploadStore>();
        services.AddScoped<AuditedImporter>();
        services.AddSingleton<LiveCluster>();
        services.AddSingleton(new TraceLog());
        services.AddSingleton<EventLog>();
        services.AddSingleton<AuditLog>();
        services.AddSingleton<AuditSummarizer>();
        services.AddSingleton<ActivityLog>();
        services.AddSingleton<PortalHistory>();
        services.AddHostedService<HistoryRecorder>();
        services.AddSingleton<Demo>();
        services.AddSingleton<KnownNodesFile>();
        services.AddSingleton<LiveStores>();
        services.AddSingleton<SnapshotPublisher>();
        services.AddHostedService(provider => provider.GetRequiredService<SnapshotPublisher>());
        services.AddHostedService<PollScheduler>();
        services.AddPollSource<ClusterPoller>();
        services.AddPollSource<NodeFeed>();
        services.AddPollSource<DiagnosticsPoller>();
        services.AddRollingRestart();
        services.AddSingleton<RingChangeStarter>();
        services.AddPollSource<RingChangeTracker>();
        services.AddHealthChecks().AddCheck<ClusterHealthCheck>("cluster", tags: [HealthExtensions.ReadyTag]);
        services.AddSingleton<KeyOperationLog>();
        services.AddSingleton<HubSubscriptions>();
        services.AddPollSource<KeyOperationPoller>();
        services.AddPollSource<HubPublisher>();
        services.AddSignalR();
        services.AddMudServices();
        services.AddScoped<PageVisibility>();
        services.AddScoped<CircuitHandler, CircuitConnectionHandler>();
        services.AddSingleton<PortalSearch>();
        services.AddSingleton<MetricsViewCache>();
        services.AddSingleton<TimelineCache>();
        services.AddProxy();
        services.AddApiDocs("DaprDynamo portal", Version, KeyApiDescription.PortalOperations);
        services.AddRazorComponents().AddInteractiveServerComponents()
            .AddHubOptions(hub => hub.MaximumReceiveMessageSize = MaxPageMessageSizeBytes);
    }
}
