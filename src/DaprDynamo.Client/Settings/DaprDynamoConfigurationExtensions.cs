using DaprDynamo.Client.Keys;
using DaprDynamo.Client.Settings;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Hosting;

namespace DaprDynamo.Client;

/// <summary>Extension methods that load an application's settings from a key, which holds an object like <c>appsettings.json</c>.</summary>
public static class DaprDynamoConfigurationExtensions
{
    /// <summary>
    /// Loads the settings in a key, and follows its changes. They override those of all earlier sources, including environment variables.
    /// During an outage, or while the key's value is invalid, the last good settings stay, and a health check is degraded.
    /// </summary>
    /// <param name="builder">The application's builder.</param>
    /// <param name="connectionName">A connection string, as for <see cref="DaprDynamoHostExtensions.AddDaprDynamoClient"/>.</param>
    /// <param name="key">The key, 1 to 1,024 bytes of UTF-8.</param>
    /// <param name="configure">An optional callback that changes the options.</param>
    /// <exception cref="ArgumentException">The key or an option is invalid.</exception>
    /// <exception cref="InvalidOperationException">The connection string is missing, or the settings cannot be loaded.</exception>
    public static IHostApplicationBuilder AddDaprDynamoConfiguration(
        this IHostApplicationBuilder builder, string connectionName, string key, Action<DaprDynamoConfigurationOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrWhiteSpace(connectionName);
        KeyAddress.ThrowIfInvalidKey(key);
        var options = CreateOptions(configure);
        var clients = SettingsClients.Of(builder.Services);
        var source = new SettingsSource(clients.GetOrCreate(builder.Configuration, connectionName, options.ConfigureClient), key, options);
        builder.Configuration.Add(source);
        if (DaprDynamoHostExtensions.HasHealthChecks(builder.Configuration, connectionName))
        {
            SettingsHealthCheck.Add(builder.Services, source);
        }

        return builder;
    }

    /// <summary>
    /// Adds the settings in a key, like <see cref="AddDaprDynamoConfiguration"/>, for a program without a host. They are loaded when the
    /// configuration is built, and followed until it is disposed. Warnings go to the client's logger.
    /// </summary>
    /// <param name="builder">The configuration's builder.</param>
    /// <param name="client">The client, which the caller owns.</param>
    /// <param name="key">The key, 1 to 1,024 bytes of UTF-8.</param>
    /// <param name="configure">An optional callback that changes the options, except those of the client.</param>
    /// <exception cref="ArgumentException">The key or an option is invalid.</exception>
    public static IConfigurationBuilder AddDaprDynamo(
        this IConfigurationBuilder builder, DaprDynamoClient client, string key, Action<DaprDynamoConfigurationOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(client);
        KeyAddress.ThrowIfInvalidKey(key);
        var options = CreateOptions(configure);
        return options.ConfigureClient is null
            ? builder.Add(new SettingsSource(client, key, options))
            : throw new ArgumentException("ConfigureClient cannot change an existing client. Set its own options.", nameof(configure));
    }

    private static DaprDynamoConfigurationOptions CreateOptions(Action<DaprDynamoConfigurationOptions>? configure)
    {
        var options = new DaprDynamoConfigurationOptions();
        configure?.Invoke(options);
        return options.StartupTimeout > TimeSpan.Zero && options.StartupTimeout <= TimeSpan.FromDays(1)
            ? options
            : throw new ArgumentOutOfRangeException(
                nameof(configure), options.StartupTimeout, "The StartupTimeout must be positive, and at most one day.");
    }
}
