using System.Reflection;
using DaprDynamo.Client.Caching;
using DaprDynamo.Client.Keys;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.DataProtection.Infrastructure;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace DaprDynamo.Client;

/// <summary>Extension methods that store ASP.NET Core sessions, cache entries and data-protection keys in a cluster.</summary>
public static class DaprDynamoCachingExtensions
{
    /// <summary>
    /// Registers an <see cref="IDistributedCache"/> that stores its entries in the cluster. ASP.NET Core sessions and <c>HybridCache</c>
    /// use it automatically. Also register a client, for example with <see cref="DaprDynamoClientExtensions.AddDaprDynamoClient"/>.
    /// </summary>
    /// <remarks>
    /// <para>
    /// An entry holds up to 1 MiB. Expirations are rounded up to whole seconds and limited to ten years. Each call sends one request.
    /// Prefer the asynchronous methods, because the synchronous ones block a thread. The synchronous ones need no second thread from the
    /// pool for their response, unless the application uses HTTP/2, or a primary handler other than <see cref="SocketsHttpHandler"/>.
    /// </para>
    /// <para>
    /// If the cluster is unavailable, a call throws a <see cref="DaprDynamoException"/> within
    /// <see cref="DaprDynamoClientOptions.TimeoutMs"/>. An outage is never reported as a cache miss. Sessions and <c>HybridCache</c> log
    /// the exception and continue without the entry. After at least two calls have failed in this way for two seconds, further calls
    /// throw immediately, until a read in the background succeeds.
    /// </para>
    /// <para>
    /// Entries expire according to the cluster's clock. However, if an entry has both a sliding and an absolute expiration,
    /// the absolute expiration uses the application's clock.
    /// </para>
    /// </remarks>
    /// <param name="services">The application's services.</param>
    /// <param name="configure">An optional callback that sets the key prefix and selects the client.</param>
    public static IServiceCollection AddDaprDynamoCache(this IServiceCollection services, Action<DaprDynamoCacheOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        AddCacheServices(services, Options.DefaultName, configure);
        return services.AddSingleton<IDistributedCache>(static provider => CreateCache(provider, Options.DefaultName));
    }

    /// <summary>
    /// Registers an <see cref="IDistributedCache"/> as a keyed service, for applications that need several caches. Inject it with
    /// <c>[FromKeyedServices(key)]</c>, or name it in <c>HybridCacheOptions.DistributedCacheServiceKey</c>. See also
    /// <see cref="AddDaprDynamoCache"/>.
    /// </summary>
    /// <param name="services">The application's services.</param>
    /// <param name="key">The service key of the cache, which is also part of its default key prefix.</param>
    /// <param name="configure">
    /// An optional callback that sets the key prefix and selects the client. Caches with the same prefix and cluster share their entries.
    /// </param>
    /// <exception cref="InvalidOperationException">A cache is already registered under this key.</exception>
    public static IServiceCollection AddKeyedDaprDynamoCache(
        this IServiceCollection services, string key, Action<DaprDynamoCacheOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentException.ThrowIfNullOrEmpty(key);
        if (services.IsRegistered<IDistributedCache>(key))
        {
            throw new InvalidOperationException(
                $"An IDistributedCache is already registered under the key '{key}'. Register each cache under a different key.");
        }

        AddCacheServices(services, key, configure);
        return services.AddKeyedSingleton<IDistributedCache>(key, (provider, _) => CreateCache(provider, key));
    }

    /// <summary>
    /// Stores the data-protection keys in the cluster, without an expiry, so that all instances of an application can read each other's
    /// cookies. Without <c>SetApplicationName</c>, instances must have the same <c>ApplicationName</c> and content root. Also register a
    /// client, for example with <see cref="DaprDynamoClientExtensions.AddDaprDynamoClient"/>.
    /// </summary>
    /// <remarks>
    /// Anyone who can read the store can forge cookies with these keys, so encrypt the keys with <c>ProtectKeysWithCertificate</c>. If most
    /// of the nodes that store the data-protection keys are unreachable, the application still reads the existing keys from the nodes that
    /// respond, but cannot add a new key.
    /// </remarks>
    /// <param name="builder">The builder returned by <c>AddDataProtection</c>.</param>
    /// <param name="storeKey">
    /// The key in the cluster under which the data-protection keys are stored. Applications with different names can safely use the same
    /// <paramref name="storeKey"/>, because they do not accept each other's cookies.
    /// </param>
    /// <param name="clientKey">The service key of a keyed client; null for the default client.</param>
    public static IDataProtectionBuilder PersistKeysToDaprDynamo(
        this IDataProtectionBuilder builder, string storeKey = "data-protection-keys", string? clientKey = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        KeyAddress.ThrowIfInvalidKey(storeKey);
        builder.Services.AddSingleton<IConfigureOptions<KeyManagementOptions>>(provider =>
            new ConfigureOptions<KeyManagementOptions>(
                options => options.XmlRepository = new KeyRingRepository(ResolveClient(provider, clientKey), storeKey)));

        // ASP.NET Core identifies an application only by its folder, which is the same in most containers.
        if (!builder.Services.Any(IsCustomDiscriminator))
        {
            builder.Services.AddSingleton<IApplicationDiscriminator>(static provider => new Deployment(DeploymentNameOf(provider)));
        }

        return builder;
    }

    private static bool IsCustomDiscriminator(ServiceDescriptor service) =>
        service.ServiceType == typeof(IApplicationDiscriminator)
        && !service.IsKeyedService
        && service.ImplementationType?.Assembly != typeof(DataProtectionOptions).Assembly;

    private static string DeploymentNameOf(IServiceProvider provider)
    {
        var folder = provider.GetService<IHostEnvironment>()?.ContentRootPath ?? "";
        return $"{ApplicationNameOf(provider)}|{Path.TrimEndingDirectorySeparator(folder)}";
    }

    private static void AddCacheServices(IServiceCollection services, string optionsName, Action<DaprDynamoCacheOptions>? configure)
    {
        services.AddOptions<DaprDynamoCacheOptions>(optionsName).Configure(configure ?? (static _ => { }));
        services.TryAddSingleton(TimeProvider.System);
    }

    private static DaprDynamoCache CreateCache(IServiceProvider provider, string name)
    {
        var options = provider.GetRequiredService<IOptionsMonitor<DaprDynamoCacheOptions>>().Get(name);
        var prefix = options.KeyPrefix ?? CacheKeys.DefaultPrefixOf(ApplicationNameOf(provider), name);
        return new(ResolveClient(provider, options.ClientKey), prefix, provider.GetRequiredService<TimeProvider>());
    }

    private static string ApplicationNameOf(IServiceProvider provider) =>
        provider.GetService<IHostEnvironment>()?.ApplicationName ?? Assembly.GetEntryAssembly()?.GetName().Name ?? "";

    private static DaprDynamoClient ResolveClient(IServiceProvider provider, string? key) =>
        key is null ? provider.GetRequiredService<DaprDynamoClient>() : provider.GetRequiredKeyedService<DaprDynamoClient>(key);

    private sealed record Deployment(string Discriminator) : IApplicationDiscriminator;
}
