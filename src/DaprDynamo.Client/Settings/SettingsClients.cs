using System.Runtime.InteropServices;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace DaprDynamo.Client.Settings;

/// <summary>
/// The clients of one application's settings sources. These load before the application's container exists, so each client has a container
/// of its own, and keeps the options that it was created with.
/// </summary>
internal sealed class SettingsClients
{
    private readonly List<(DaprDynamoClientOptions Options, DaprDynamoClient Client)> _clients = [];
    private readonly Dictionary<string, IConfiguration?> _configurations = new(StringComparer.OrdinalIgnoreCase);
    private readonly HashSet<string> _unredirectedNames = new(StringComparer.Ordinal);
    private readonly StartupLogger _logger = new();

    /// <summary>
    /// Returns the addresses that replace those of a connection, or null to keep them. Only the testing package sets it, so that no setting
    /// can redirect an application in production, together with its token. It is static, because a source loads before the services exist.
    /// </summary>
    internal static Func<IConfiguration, string, string[]?>? FindTestNodes { get; set; }

    /// <returns>Null if the application has no source.</returns>
    internal static SettingsClients? Find(IServiceCollection services) =>
        (SettingsClients?)services.FirstOrDefault(static service => service.ServiceType == typeof(SettingsClients))?.ImplementationInstance;

    internal static SettingsClients Of(IServiceCollection services)
    {
        if (Find(services) is { } registered)
        {
            return registered;
        }

        var clients = new SettingsClients();
        services.AddSingleton(clients).AddHostedService(
            provider => new StartupLogger.Attachment(clients._logger, provider.GetRequiredService<ILogger<DaprDynamoClient>>()));
        return clients;
    }

    /// <summary>Whether a source has used the real addresses of one connection, or of any for null.</summary>
    internal bool HasUnredirected(string? connectionName) =>
        _unredirectedNames.Any(name => connectionName is null || name == connectionName);

    /// <summary>Returns a client for a connection. Sources whose options are equal share one.</summary>
    internal DaprDynamoClient GetOrCreate(IConfiguration current, string connectionName, Action<DaprDynamoClientOptions>? configure)
    {
        // Keep what the connection's first source has found, or its document could redirect the next source, together with the token.
        var configuration = CollectionsMarshal.GetValueRefOrAddDefault(_configurations, connectionName, out _) ??=
            new ConfigurationBuilder().AddInMemoryCollection(current.AsEnumerable()).Build();
        var testNodes = FindTestNodes?.Invoke(configuration, connectionName);
        var services = new ServiceCollection().AddSingleton<ILogger<DaprDynamoClient>>(_logger);
        var http = services.AddDaprDynamoClient(Configure);
        if (testNodes is null)
        {
            _unredirectedNames.Add(connectionName);
        }
        else
        {
            // A proxy cannot reach this machine's loopback ports.
            http.UseSocketsHttpHandler(static (sockets, _) => sockets.UseProxy = false);
        }

        // The container is not disposed, because a source can be loaded again at any time. Its connections close when they are idle.
        var provider = services.BuildServiceProvider();
        var options = provider.GetRequiredService<IOptionsMonitor<DaprDynamoClientOptions>>().CurrentValue;
        if (_clients.Find(known => AreEqual(known.Options, options)).Client is { } shared)
        {
            return shared;
        }

        _clients.Add((options, provider.GetRequiredService<DaprDynamoClient>()));
        return _clients[^1].Client;

        void Configure(DaprDynamoClientOptions target)
        {
            DaprDynamoHostExtensions.ReadOptions(configuration, connectionName, target);
            configure?.Invoke(target);
            if (testNodes is not null)
            {
                target.RedirectTo(testNodes);
            }

            DaprDynamoHostExtensions.RequireAddress(target, connectionName);
        }
    }

    private static bool AreEqual(DaprDynamoClientOptions one, DaprDynamoClientOptions other) =>
        one.Nodes.SequenceEqual(other.Nodes, StringComparer.Ordinal) && one with { Nodes = other.Nodes } == other;
}
