using DaprDynamo.Client.Caching;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;

namespace DaprDynamo.Client;

/// <summary>Lets ASP.NET keep sessions, caches and data-protection keys in a cluster.</summary>
public static class DaprDynamoCachingExtensions
{
    /// <summary>
    /// Adds an <see cref="IDistributedCache"/> in the cluster of a client that <see cref="DaprDynamoClientExtensions.AddDaprDynamoClient"/> adds. ASP.NET's sessions
    /// and <c>HybridCache</c> use it. An entry may have up to 1 MiB. It lasts for whole seconds, rounded up, and ten years at most.
    /// </summary>
    /// <remarks>
    /// <para>Each call is one request. The asynchronous methods are better: the others keep a thread waiting as long, and look for a second one.</para>
    /// <para>
    /// When the cluster cannot be reached, or not enough of it, calls end with a <see cref="DaprDynamoException"/>; never is an entry said to be missing then. Sessions
    /// and <c>HybridCache</c> log it and go on without the entry. <see cref="DaprDynamoClientOptions.TimeoutMs"/> bounds how long that takes.
    /// </para>
    /// <para>
    /// The store ends entries by its own clock. Only the absolute end of an entry that slides as well is judged by the clocks of the machines that write and
    /// read it.
    /// </para>
    /// </remarks>
    /// <param name="services">The application's services.</param>
    /// <param name="configure">Sets what the keys begin with, and which client is used; null for the defaults.</param>
    public static IServiceCollection AddDaprDynamoCache(this IServiceCollection services, Action<DaprDynamoCacheOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        services.AddOptions<DaprDynamoCacheOptions>().Configure(configure ?? (static _ => { }));
        services.TryAddSingleton(TimeProvider.System);
        return services.AddSingleton<IDistributedCache>(static provider =>
        {
            var options = provider.GetRequiredService<IOptions<DaprDynamoCacheOptions>>().Value;
            return new DaprDynamoCache(ClientOf(provider, options.ClientKey), options.KeyPrefix, provider.GetRequiredService<TimeProvider>());
        });
    }

    /// <summary>
    /// Keeps the data-protection keys in the cluster of a client that <see cref="DaprDynamoClientExtensions.AddDaprDynamoClient"/> adds, so that all instances of an
    /// application read each other's cookies. They never end. Give the instances the same name with <c>SetApplicationName</c>.
    /// </summary>
    /// <remarks>
    /// Whoever can read the store can read the keys, and forge cookies with them, unless they are encrypted: <c>ProtectKeysWithCertificate</c> does that.
    /// Without a majority of the replicas, existing keys are read from the nodes that respond, but no key can be added.
    /// </remarks>
    /// <param name="builder">What <c>AddDataProtection</c> returns.</param>
    /// <param name="storeKey">The store's key that holds them all. Applications that share a cluster may share it; they tell their cookies apart by their names.</param>
    /// <param name="clientKey">The key under which the client was added; null for the one without.</param>
    public static IDataProtectionBuilder PersistKeysToDaprDynamo(this IDataProtectionBuilder builder, string storeKey = "data-protection-keys", string? clientKey = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        KeyAddress.RequireKey(storeKey);
        builder.Services.AddSingleton<IConfigureOptions<KeyManagementOptions>>(provider =>
            new ConfigureOptions<KeyManagementOptions>(options => options.XmlRepository = new DataProtectionKeys(ClientOf(provider, clientKey), storeKey)));
        return builder;
    }

    private static DaprDynamoClient ClientOf(IServiceProvider provider, string? key) =>
        key is null ? provider.GetRequiredService<DaprDynamoClient>() : provider.GetRequiredKeyedService<DaprDynamoClient>(key);
}
