using System.Globalization;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace DaprDynamo.Client;

/// <summary>
/// Adds the client to an application that knows its cluster by a connection string, such as
/// <c>Endpoints=http://localhost:5081,http://localhost:5082;Token=secret</c>. An Aspire app host passes one on with <c>WithReference</c>.
/// </summary>
public static class DaprDynamoHostExtensions
{
    private const string Section = "Aspire:DaprDynamo:Client";
    private const string DisableHealthChecks = nameof(DisableHealthChecks);
    private const string HealthCheckName = "DaprDynamo.Client";

    /// <summary>
    /// Adds <see cref="DaprDynamoClient"/> for the cluster that <c>ConnectionStrings:{connectionName}</c> names, and a health check of it.
    /// <c>TimeoutMs</c>, <c>UpdateMode</c> and <c>BearerToken</c> are read from <c>Aspire:DaprDynamo:Client</c>, or for this cluster alone
    /// from <c>Aspire:DaprDynamo:Client:{connectionName}</c>; <c>DisableHealthChecks=true</c> there leaves the health check out. The
    /// application does not start without an address.
    /// </summary>
    /// <param name="builder">The application's builder.</param>
    /// <param name="connectionName">The name of the connection string, which with Aspire is that of the resource.</param>
    /// <param name="configure">Sets options last of all; null for none.</param>
    /// <returns>Takes further handlers: see <see cref="DaprDynamoClientExtensions.AddDaprDynamoClient"/>.</returns>
    /// <remarks>A second call reconfigures the client, with the address and the token of its own connection string.</remarks>
    public static IHttpClientBuilder AddDaprDynamoClient(this IHostApplicationBuilder builder, string connectionName, Action<DaprDynamoClientOptions>? configure = null) =>
        Add(builder, connectionName, isKeyed: false, configure);

    /// <summary>
    /// Adds a <see cref="DaprDynamoClient"/> under a key, for applications that use several clusters: <c>[FromKeyedServices("orders")]</c> gets
    /// it. Otherwise as <see cref="AddDaprDynamoClient"/>.
    /// </summary>
    /// <param name="builder">The application's builder.</param>
    /// <param name="name">The key, and the name of the connection string.</param>
    /// <param name="configure">Sets options last of all; null for none.</param>
    /// <exception cref="InvalidOperationException">There is one under this key already.</exception>
    public static IHttpClientBuilder AddKeyedDaprDynamoClient(this IHostApplicationBuilder builder, string name, Action<DaprDynamoClientOptions>? configure = null) =>
        Add(builder, name, isKeyed: true, configure);

    private static IHttpClientBuilder Add(IHostApplicationBuilder builder, string connectionName, bool isKeyed, Action<DaprDynamoClientOptions>? configure)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrWhiteSpace(connectionName);
        var configuration = builder.Configuration;
        string? Setting(string name) => configuration[$"{Section}:{connectionName}:{name}"] ?? configuration[$"{Section}:{name}"];
        var key = isKeyed ? connectionName : null;
        var isRepeated = builder.Services.HasClient(key);
        void Configure(DaprDynamoClientOptions options)
        {
            if (isRepeated)
            {
                // A missing connection string must not leave the client connected to the earlier cluster.
                options.Nodes = [];
                options.BaseAddress = null;
            }

            options.BearerToken = Setting(nameof(options.BearerToken));
            if (Setting(nameof(options.TimeoutMs)) is { } timeout)
            {
                options.TimeoutMs = int.TryParse(timeout, NumberStyles.None, CultureInfo.InvariantCulture, out var timeoutMs)
                    ? timeoutMs : throw new InvalidOperationException($"'{Section}:{nameof(options.TimeoutMs)}' is '{timeout}', not a number of milliseconds.");
            }

            if (Setting(nameof(options.UpdateMode)) is { } text)
            {
                options.UpdateMode = Enum.TryParse<UpdateMode>(text, ignoreCase: true, out var mode)
                    ? mode
                    : throw new InvalidOperationException(
                        $"'{Section}:{nameof(UpdateMode)}' is '{text}', not one of {string.Join(", ", Enum.GetNames<UpdateMode>())}.");
            }

            Connect(options, connectionName, configuration.GetConnectionString(connectionName));
            configure?.Invoke(options);
        }

        var client = isKeyed
            ? builder.Services.AddKeyedDaprDynamoClient(connectionName, Configure)
            : builder.Services.AddDaprDynamoClient(Configure);

        // Checked last, because a later call may supply the address.
        builder.Services.PostConfigure<DaprDynamoClientOptions>(key ?? Options.DefaultName, options =>
        {
            if (options.BaseAddress is null && options.Nodes.Count == 0)
            {
                throw new InvalidOperationException(
                    $"There is no address of DaprDynamo. Set 'ConnectionStrings:{connectionName}'; "
                    + "with Aspire, WithReference in the app host does.");
            }
        });
        var isDisabled = string.Equals(Setting(DisableHealthChecks), bool.TrueString, StringComparison.OrdinalIgnoreCase);
        SetHealthCheck(builder.Services, key, isEnabled: !isDisabled);
        return client;
    }

    /// <summary>
    /// Adds or omits the client's health check, in place of that of an earlier call: names of health checks must be unique.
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

    private static void Connect(DaprDynamoClientOptions options, string name, string? text)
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
        }
        catch (FormatException problem)
        {
            throw new InvalidOperationException($"'ConnectionStrings:{name}' is not valid. {problem.Message}", problem);
        }
    }
}
