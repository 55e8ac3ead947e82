using DaprDynamo.Client.Configuration;
using DaprDynamo.Client.Hosting;
using DaprDynamo.Client.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Http;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace DaprDynamo.Client;

/// <summary>Extension methods that register <see cref="DaprDynamoClient"/> for dependency injection.</summary>
public static class DaprDynamoClientExtensions
{
    // The retry handlers that are removed from the client's HTTP pipeline. They are matched by type name, so that the client does not have
    // to reference the resilience and Polly packages.
    private static readonly string[] RetryHandlerTypes =
    [
        "Microsoft.Extensions.Http.Resilience.ResilienceHandler", "Microsoft.Extensions.Http.PolicyHttpMessageHandler",
    ];

    // The timeout for opening a connection. A host that is down does not refuse connections but never responds, so a short timeout leaves
    // time to fail over to another node.
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(2);

    /// <summary>
    /// Registers <see cref="DaprDynamoClient"/>, and <see cref="IDaprDynamoClient"/>, which resolves to that client. The options are
    /// validated when the application starts.
    /// </summary>
    /// <remarks>
    /// <para>
    /// Do not add a retry handler: the client retries the requests that are safe to retry. For the same reason, the client ignores
    /// resilience and Polly handlers that the application has configured for all HTTP clients.
    /// </para>
    /// <para>
    /// The HTTP client's default logs are off, because URLs contain keys. To turn them on, call <c>AddDefaultLogger</c> on the result.
    /// </para>
    /// <para>
    /// A second call reconfigures the client, for example in a test host. The client keeps its HTTP handlers and any options that the
    /// second call does not set. If the second call sets a different address, the earlier address and the earlier
    /// <see cref="DaprDynamoClientOptions.BearerToken"/> are discarded.
    /// </para>
    /// </remarks>
    /// <returns>A builder to which you can add HTTP handlers.</returns>
    public static IHttpClientBuilder AddDaprDynamoClient(this IServiceCollection services, Action<DaprDynamoClientOptions> configure) =>
        RegisterClient(services, key: null, configure);

    /// <summary>
    /// Registers a <see cref="DaprDynamoClient"/> as a keyed service, for applications that use several clusters. Inject it with
    /// <c>[FromKeyedServices(key)]</c>. See also <see cref="AddDaprDynamoClient"/>.
    /// </summary>
    /// <returns>A builder to which you can add HTTP handlers.</returns>
    /// <exception cref="InvalidOperationException">A client is already registered under this key.</exception>
    public static IHttpClientBuilder AddKeyedDaprDynamoClient(
        this IServiceCollection services, string key, Action<DaprDynamoClientOptions> configure)
    {
        ArgumentException.ThrowIfNullOrEmpty(key);
        return RegisterClient(services, key, configure);
    }

    /// <summary>Whether a client is already registered under this service key. A null key means the default, unkeyed client.</summary>
    internal static bool HasClient(this IServiceCollection services, string? key) => services.IsRegistered<ClusterRouter>(key);

    internal static bool IsRegistered<T>(this IServiceCollection services, string? key) =>
        services.Any(service => service.ServiceType == typeof(T) && Equals(service.ServiceKey, key));

    private static IHttpClientBuilder RegisterClient(IServiceCollection services, string? key, Action<DaprDynamoClientOptions> configure)
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentNullException.ThrowIfNull(configure);
        if (key is not null && services.IsRegistered<DaprDynamoClient>(key))
        {
            throw new InvalidOperationException(
                $"A DaprDynamoClient is already registered under the key '{key}'. Register each cluster's client under a different key.");
        }

        var optionsName = key ?? Options.DefaultName;
        var httpName = HttpClientNames.Of(key);
        var client = ServiceDescriptor.KeyedTransient(key, (provider, _) => new DaprDynamoClient(
            CreateHttpClient(provider, httpName),
            OptionsOf(provider, optionsName),
            provider.GetRequiredKeyedService<ClusterRouter>(key),
            provider.GetRequiredService<TimeProvider>()));

        // Use TryAdd, so that a fake IDaprDynamoClient that a test registered earlier is not replaced.
        services.TryAdd(ServiceDescriptor.KeyedTransient<IDaprDynamoClient>(
            key, (provider, _) => provider.GetRequiredKeyedService<DaprDynamoClient>(key)));
        if (services.HasClient(key))
        {
            services.Configure<DaprDynamoClientOptions>(optionsName, options => Reconfiguration.Apply(options, configure));

            // Register the client again in case a test host has removed it. Do not add the HTTP handlers again: a second Dapr handler would
            // rewrite each address twice.
            services.TryAdd(client);
            return services.AddHttpClient(httpName);
        }

        services.AddOptions<DaprDynamoClientOptions>(optionsName).Configure(configure).ValidateOnStart();
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IValidateOptions<DaprDynamoClientOptions>, OptionsValidator>());
        services.TryAddSingleton(TimeProvider.System);
        services.AddKeyedSingleton(key, (provider, _) => new ClusterRouter(
            () => CreateHttpClient(provider, httpName),
            OptionsOf(provider, optionsName),
            provider.GetRequiredService<TimeProvider>(),
            provider.GetRequiredService<ILogger<DaprDynamoClient>>()));
        services.Add(client);
        RemoveDefaultLoggers(services, httpName);
        ClientPipelineFilter.AddTo(services);
        return services.AddHttpClient(httpName)
            .ConfigureHttpClient(static http => http.Timeout = Timeout.InfiniteTimeSpan)
            .ConfigurePrimaryHttpMessageHandler(static (handler, _) =>
            {
                if (handler is SocketsHttpHandler sockets && sockets.ConnectTimeout == Timeout.InfiniteTimeSpan)
                {
                    sockets.ConnectTimeout = ConnectTimeout;
                }
            })
            .ConfigureAdditionalHttpMessageHandlers((handlers, provider) =>
            {
                foreach (var repeating in handlers.Where(handler => RetryHandlerTypes.Contains(handler.GetType().FullName)).ToList())
                {
                    handlers.Remove(repeating);
                }

                var options = OptionsOf(provider, optionsName);
                if (options.UsesDapr)
                {
                    handlers.Add(new SidecarHandler(options.DaprAppId, Environment.GetEnvironmentVariable));
                }
            });
    }

    /// <summary>
    /// Removes the default loggers. That precedes even the settings of <c>ConfigureHttpClientDefaults</c>, whose loggers it would otherwise
    /// discard.
    /// </summary>
    private static void RemoveDefaultLoggers(IServiceCollection services, string httpName)
    {
        var defaults = new ServiceCollection();
        defaults.AddHttpClient(httpName).RemoveAllLoggers();
        var settings = defaults.Where(static service => service.ServiceType == typeof(IConfigureOptions<HttpClientFactoryOptions>));
        foreach (var setting in settings)
        {
            services.Insert(0, setting);
        }
    }

    private static HttpClient CreateHttpClient(IServiceProvider provider, string name) =>
        provider.GetRequiredService<IHttpClientFactory>().CreateClient(name);

    private static DaprDynamoClientOptions OptionsOf(IServiceProvider provider, string name) =>
        provider.GetRequiredService<IOptionsMonitor<DaprDynamoClientOptions>>().Get(name);
}
