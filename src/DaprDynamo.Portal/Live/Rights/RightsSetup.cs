using DaprDynamo.Client;
using DaprDynamo.Dapr;
using DaprDynamo.Portal.Configuration;
using DaprDynamo.Portal.Nodes;

namespace DaprDynamo.Portal.Live.Rights;

internal static class RightsSetup
{
    /// <summary>Registers the client of the nodes' admin API, limited to the keys that <c>Portal:ApiToken</c> may read.</summary>
    internal static void AddScopedAdminClient(this IServiceCollection services)
    {
        services.AddSingleton(provider => new DaprDynamoAdminClient(
            new ScopedAdminHandler(Create(provider, NodeHttp.CreateAdminHandler), provider.GetRequiredService<LiveCluster>()),
            clusterToken: null,
            TimeSpan.FromMilliseconds(provider.GetRequiredService<PortalOptions>().NodeTimeoutMs)));
        services.AddSingleton(provider => new RightsReader(
            Create(provider, NodeHttp.CreateKeyHandler),
            provider.GetRequiredService<PortalOptions>(),
            provider.GetRequiredService<TimeProvider>()));
        services.AddSingleton<RightsFile>();
        services.AddSingleton<ScopeTracker>();
        services.AddHostedService(provider => provider.GetRequiredService<ScopeTracker>());
    }

    private static HttpMessageHandler Create(
        IServiceProvider provider, Func<PortalOptions, PortalTokens, DaprSettings, HttpMessageHandler> create) => create(
        provider.GetRequiredService<PortalOptions>(),
        provider.GetRequiredService<PortalTokens>(),
        provider.GetRequiredService<DaprSettings>());
}
