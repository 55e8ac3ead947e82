using DaprDynamo.Dapr;
using DaprDynamo.HttpApi.Guard;
using DaprDynamo.HttpApi.Requests;
using DaprDynamo.Portal.Access;
using DaprDynamo.Portal.Audit;
using DaprDynamo.Portal.Configuration;
using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Nodes;
using DaprDynamo.Portal.Polling;

namespace DaprDynamo.Portal.Proxy;

/// <summary>Registers the services of the key API's proxy.</summary>
internal static class ProxySetup
{
    internal static void AddProxy(this IServiceCollection services)
    {
        services.AddHttpForwarder();
        services.AddKeyedSingleton(FailoverHandler.ClockKey, TimeProvider.System);
        services.AddSingleton(provider => new FailoverHandler(
            new ClusterIdHandler(
                NodeHttp.CreateKeyHandler(
                    provider.GetRequiredService<PortalOptions>(),
                    provider.GetRequiredService<PortalTokens>(),
                    provider.GetRequiredService<DaprSettings>()),
                provider.GetRequiredService<LiveCluster>()),
            provider.GetRequiredService<PortalOptions>(),
            provider.GetRequiredService<LiveCluster>(),
            provider.GetRequiredKeyedService<TimeProvider>(FailoverHandler.ClockKey),
            provider.GetRequiredService<ILogger<FailoverHandler>>(),
            provider.GetService<INodeStarter>(),
            provider.GetRequiredService<ProxyErrorRecorder>(),
            provider.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping));
        services.AddSingleton<ProxyErrorRecorder>();
        services.AddSingleton<IKeyRequestObserver>(provider => provider.GetRequiredService<ProxyErrorRecorder>());
        services.AddPollSource<RelayedErrorTracker>();
        services.AddSingleton(provider => new ClientRateLimiter(provider.GetRequiredService<PortalOptions>()));
        services.AddSingleton(new RequestBodyReader());
        services.AddSingleton<INamedClients, NamedClients>();
        services.AddSingleton<ProxyAccess>();
        services.AddSingleton<RenewalAudit>();
        services.AddHostedService(provider => provider.GetRequiredService<RenewalAudit>());
        services.AddSingleton<ProxyAudit>();
        services.AddSingleton<ProxyEndpoints>();
    }
}
