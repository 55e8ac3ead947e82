using System.Globalization;
using DaprDynamo.Client.Configuration;
using DaprDynamo.Client.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using OpenTelemetry.Metrics;
using OpenTelemetry.Trace;

namespace DaprDynamo.Client;

/// <summary>
/// Extension methods that register <see cref="DaprDynamoClient"/> from a connection string, such as
/// <c>Endpoints=http://localhost:5081,http://localhost:5082;Token=secret</c>. An Aspire app host supplies the connection string through
/// <c>WithReference</c>.
/// </summary>
public static class DaprDynamoHostExtensions
{
    private const string Section = "Aspire:DaprDynamo:Client";
    private const string DisableHealthChecks = nameof(DisableHealthChecks);
    private const string DisableMetrics = nameof(DisableMetrics);
    private const string DisableTracing = nameof(DisableTracing);
    private const string HealthCheckName = "DaprDynamo.Client";

    /// <summary>
    /// Registers <see cref="DaprDynamoClient"/> and a health check. Both find the cluster through the connection string in
    /// <c>ConnectionStrings:{connectionName}</c>. The application fails to start if no address is configured. If it uses OpenTelemetry,
    /// the client's traces and metrics are turned on.
    /// </summary>
    /// <remarks>
    /// <para>
    /// The settings <c>TimeoutMs</c>, <c>BearerToken</c>, <c>ConfiguredNodesOnly</c>, <c>RecordKeys</c>,
    /// <c>CombineRequests</c>, <c>DisableHealthChecks</c>, <c>DisableTracing</c> and <c>DisableMetrics</c> are read from the
    /// configuration section <c>Aspire:DaprDynamo:Client:{connectionName}</c>. A setting that is missing there is read from
    /// <c>Aspire:DaprDynamo:Client</c>. Traces and metrics cover all of the application's clients, unless they are
    /// disabled for each.
    /// </para>
    /// <para>
    /// A second call reconfigures the client, which then uses the address and the token from the second call's connection string.
    /// </para>
    /// </remarks>
    /// <param name="builder">The application's builder.</param>
    /// <param name="connectionName">The name of the connection string. With Aspire, this is the name of the resource.</param>
    /// <param name="configure">An optional callback that overrides the options read from the configuration.</param>
    /// <returns>A builder to which you can add HTTP handlers. See <see cref="DaprDynamoClientExtensions.AddDaprDynamoClient"/>.</returns>
    public static IHttpClientBuilder AddDaprDynamoClient(
        this IHostApplicationBuilder builder, string connectionName, Action<DaprDynamoClientOptions>? configure = null) =>
        RegisterClientFromConfiguration(builder, connectionName, isKeyed: false, configure);

    /// <summary>
    /// Registers a <see cref="DaprDynamoClient"/> as a keyed service, for applications that use several clusters. Inject it with
    /// <c>[FromKeyedServices(name)]</c>. See also <see cref="AddDaprDynamoClient"/>.
    /// </summary>
    /// <param name="builder">The application's builder.</param>
    /// <param name="name">The service key, which is also the name of the connection string.</param>
    /// <param name="configure">An optional callback that overrides the options read from the configuration.</param>
    /// <returns>A builder to which you can add HTTP handlers.</returns>
    /// <exception cref="InvalidOperationException">A client is already registered under this key.</exception>
    public static IHttpClientBuilder AddKeyedDaprDynamoClient(
        this IHostApplicationBuilder builder, string name, Action<DaprDynamoClientOptions>? configure = null) =>
        RegisterClientFromConfiguration(builder, name, isKeyed: true, configure);

    /// <summary>Applies a connection's settings and its connection string, if it has one.</summary>
    internal static void ReadOptions(IConfiguration configuration, string connectionName, DaprDynamoClientOptions options)
    {
        string? Setting(string name) => ReadSetting(configuration, connectionName, name);
        bool? Flag(string name) => ReadFlag(configuration, connectionName, name);

        options.BearerToken = Setting(nameof(options.BearerToken));
        if (Setting(nameof(options.TimeoutMs)) is { } timeout)
        {
            options.TimeoutMs = int.TryParse(timeout, NumberStyles.None, CultureInfo.InvariantCulture, out var timeoutMs)
                ? timeoutMs
                : throw new InvalidOperationException(
                    $"'{Section}:{nameof(options.TimeoutMs)}' is '{timeout}', not a number of milliseconds.");
        }

        // Ignoring this would make updates need a majority, and only an outage would reveal that.
        if (string.Equals(Setting("UpdateMode"), "Merge", StringComparison.OrdinalIgnoreCase))
        {
            throw new InvalidOperationException($"'{Section}:UpdateMode' is not a setting. Remove it, and call MergeAsync to merge.");
        }

        options.ConfiguredNodesOnly = Flag(nameof(options.ConfiguredNodesOnly)) ?? options.ConfiguredNodesOnly;
        options.RecordKeys = Flag(nameof(options.RecordKeys)) ?? options.RecordKeys;
        options.CombineRequests = Flag(nameof(options.CombineRequests)) ?? options.CombineRequests;
        ApplyConnectionString(options, connectionName, configuration.GetConnectionString(connectionName));
    }

    internal static void RequireAddress(DaprDynamoClientOptions options, string connectionName)
    {
        if (options.BaseAddress is null && options.Nodes.Count == 0)
        {
            throw new InvalidOperationException(
                $"No DaprDynamo address is configured. Set 'ConnectionStrings:{connectionName}' or, "
                + "with Aspire, call WithReference in the app host.");
        }
    }

    internal static bool HasHealthChecks(IConfiguration configuration, string connectionName) =>
        !string.Equals(ReadSetting(configuration, connectionName, DisableHealthChecks), "true", StringComparison.OrdinalIgnoreCase);

    private static string? ReadSetting(IConfiguration configuration, string connectionName, string name) =>
        configuration[$"{Section}:{connectionName}:{name}"] ?? configuration[$"{Section}:{name}"];

    private static bool? ReadFlag(IConfiguration configuration, string connectionName, string name) =>
        ReadSetting(configuration, connectionName, name) switch
        {
            null => null,
            var text when bool.TryParse(text, out var isSet) => isSet,
            var text => throw new InvalidOperationException($"'{Section}:{name}' is '{text}', not true or false."),
        };

    private static IHttpClientBuilder RegisterClientFromConfiguration(
        IHostApplicationBuilder builder, string connectionName, bool isKeyed, Action<DaprDynamoClientOptions>? configure)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrWhiteSpace(connectionName);
        var configuration = builder.Configuration;
        var key = isKeyed ? connectionName : null;
        var isRepeated = builder.Services.HasClient(key);
        void Configure(DaprDynamoClientOptions options)
        {
            if (isRepeated)
            {
                // This call reconfigures a client that is already registered, so clear its old address. Otherwise, if the new connection
                // string is missing, the client would silently keep using the old address.
                options.Nodes = [];
                options.BaseAddress = null;
            }

            ReadOptions(configuration, connectionName, options);
            configure?.Invoke(options);
        }

        var client = isKeyed
            ? builder.Services.AddKeyedDaprDynamoClient(connectionName, Configure)
            : builder.Services.AddDaprDynamoClient(Configure);

        // Check for a missing address in PostConfigure, after all configuration has run, because a later call may still supply the address.
        builder.Services.PostConfigure<DaprDynamoClientOptions>(
            key ?? Options.DefaultName, options => RequireAddress(options, connectionName));
        SetHealthCheck(builder.Services, key, HasHealthChecks(configuration, connectionName));
        if (ReadFlag(configuration, connectionName, DisableTracing) != true)
        {
            builder.Services.ConfigureOpenTelemetryTracerProvider(static traces => traces.AddSource(DaprDynamoClient.TelemetryName));
        }

        if (ReadFlag(configuration, connectionName, DisableMetrics) != true)
        {
            builder.Services.ConfigureOpenTelemetryMeterProvider(static metrics => metrics.AddMeter(DaprDynamoClient.TelemetryName));
        }

        return client;
    }

    /// <summary>
    /// Registers the client's health check if <paramref name="isEnabled"/> is true. First removes any health check that is already
    /// registered for this client, because health check names must be unique.
    /// </summary>
    private static void SetHealthCheck(IServiceCollection services, string? key, bool isEnabled)
    {
        var name = key is null ? HealthCheckName : $"{HealthCheckName}_{key}";
        services.Configure<HealthCheckServiceOptions>(options =>
        {
            foreach (var earlier in options.Registrations.Where(registration => registration.Name == name).ToList())
            {
                options.Registrations.Remove(earlier);
            }
        });
        if (isEnabled)
        {
            services.AddHealthChecks().Add(new HealthCheckRegistration(
                name,
                provider => new ClientHealthCheck(provider.GetRequiredKeyedService<DaprDynamoClient>(key)),
                failureStatus: null,
                tags: null));
        }
    }

    private static void ApplyConnectionString(DaprDynamoClientOptions options, string name, string? text)
    {
        if (string.IsNullOrEmpty(text))
        {
            return;
        }

        try
        {
            var connection = ConnectionString.Parse(text);
            options.Nodes = [.. connection.Endpoints];
            options.BearerToken = connection.Token ?? options.BearerToken;
            options.CombineRequests = connection.CombineRequests ?? options.CombineRequests;
        }
        catch (FormatException problem)
        {
            throw new InvalidOperationException($"'ConnectionStrings:{name}' is not valid. {problem.Message}", problem);
        }
    }
}
