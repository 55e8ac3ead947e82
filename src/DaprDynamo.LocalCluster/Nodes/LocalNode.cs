using DaprDynamo.Client;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.LocalCluster.Configuration;
using DaprDynamo.Node;
using DaprDynamo.Node.Configuration;
using DaprDynamo.Node.Hosting;
using DaprDynamo.ServiceDefaults.Credentials;
using DaprDynamo.ServiceDefaults.Startup;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Serilog.Events;

namespace DaprDynamo.LocalCluster.Nodes;

/// <summary>A storage node that is hosted in this process. The tool controls it through its admin API, as it would a remote node.</summary>
internal sealed class LocalNode : IAsyncDisposable
{
    private readonly WebApplication _host;
    private readonly DaprDynamoAdminClient _admin;
    private readonly NodeAddress _nodeAddress;

    private LocalNode(NodeEntry entry, string address, string? folder, WebApplication host)
    {
        Entry = entry;
        Address = address;
        Folder = folder;
        _host = host;
        _nodeAddress = new NodeAddress(Id, new Uri(address));
        _admin = new DaprDynamoAdminClient(
            new CurrentTokenHandler(new SocketsHttpHandler { UseProxy = false }, () => NodeHost.ClusterTokenOf(host)));
    }

    internal NodeEntry Entry { get; }

    internal string Id => Entry.Id;

    internal string Address { get; }

    /// <summary>The node's data folder; null if the data is kept in memory.</summary>
    internal string? Folder { get; }

    /// <summary>
    /// Whether the node has been a cluster member at any time since it started. If not, a reported state of Left is left over from an
    /// earlier run, and the node is about to join again.
    /// </summary>
    internal bool HasBeenMemberSinceStart { get; set; }

    /// <summary>Whether a leave was requested through the control API.</summary>
    internal bool IsLeaveRequested { get; set; }

    /// <summary>Starts a node.</summary>
    /// <param name="options">The options of the local cluster.</param>
    /// <param name="entry">The node's number and zone.</param>
    /// <param name="seeds">The nodes to contact for discovery. The first seed bootstraps the cluster if none exists.</param>
    /// <exception cref="StartupFailureException">Startup failed for a reason that the user can fix, such as a port in use.</exception>
    internal static async Task<LocalNode> StartAsync(
        LocalClusterOptions options, NodeEntry entry, IEnumerable<NodeEntry> seeds, CancellationToken cancellationToken)
    {
        var address = options.AddressOf(entry.Number);
        LocalNode? node = null;
        try
        {
            // Build the node's host, which validates its settings. Port and file errors surface later, when the host is started.
            node = new LocalNode(entry, address, options.FolderOf(entry.Number), NodeHost.Build(
                [],
                SettingsOf(options, entry, seeds),
                defaults =>
                {
                    defaults.MinimumLogLevel = LogEventLevel.Warning;

                    // Turn off this node's telemetry collection, because the portal's host already collects it for the whole process.
                    defaults.CollectsTelemetry = false;
                },
                services => services.AddSingleton<IHostLifetime, PassiveHostLifetime>().AddSingleton<SimulatedZones>()));
            await node._host.StartAsync(cancellationToken);
            return node;
        }
        catch (Exception failure)
        {
            if (node is not null)
            {
                await node.DisposeAsync();
            }

            if ((NodeStartupFailure.Recognize(failure) ?? StartupFailure.From(failure, [address])) is { } described)
            {
                throw new StartupFailureException(described.Message, described.ExitCode, failure);
            }

            throw;
        }
    }

    /// <summary>Returns this node's view of the members; null if the node does not respond.</summary>
    internal async Task<MembersResponse?> ReadMembersAsync(CancellationToken cancellationToken)
    {
        try
        {
            return await _admin.ReadMembersAsync(_nodeAddress, cancellationToken);
        }
        catch (Exception failure) when (failure is DaprDynamoException or ObjectDisposedException)
        {
            return null;
        }
    }

    /// <summary>Asks the node to leave the cluster.</summary>
    /// <returns>The rejection; null if the node has started to leave.</returns>
    internal async Task<Rejection?> LeaveAsync(CancellationToken cancellationToken)
    {
        try
        {
            await _admin.LeaveAsync(_nodeAddress, cancellationToken);
            return null;
        }
        catch (DaprDynamoException rejection)
        {
            return Rejection.Conflict(rejection.Message);
        }
    }

    /// <summary>Stops the node and keeps its data.</summary>
    public async ValueTask DisposeAsync()
    {
        _admin.Dispose();
        await _host.StopAsync(CancellationToken.None);
        await _host.DisposeAsync();
    }

    private static Dictionary<string, string?> SettingsOf(LocalClusterOptions options, NodeEntry entry, IEnumerable<NodeEntry> seeds)
    {
        var settings = new Dictionary<string, string?>
        {
            [WebHostDefaults.ServerUrlsKey] = options.AddressOf(entry.Number),
            [$"{NodeOptions.Section}:{nameof(NodeOptions.NodeId)}"] = entry.Id,
            [$"{NodeOptions.Section}:{nameof(NodeOptions.Storage)}"] =
                options.DataDirectory is null ? nameof(StorageKind.Memory) : nameof(StorageKind.Sqlite),
            [$"{NodeOptions.Section}:{nameof(NodeOptions.DataDirectory)}"] = options.FolderOf(entry.Number),
            // Let the operating system pick the port for node-to-node traffic, so that it cannot be in use already. Nodes discover these
            // ports automatically.
            [$"{NodeOptions.Section}:{nameof(NodeOptions.PeerPort)}"] = "0",
        };
        if (entry.Zone is not null)
        {
            settings[$"{NodeOptions.Section}:{nameof(NodeOptions.Zone)}"] = entry.Zone;
        }

        settings[$"{NodeOptions.Section}:{nameof(NodeOptions.CreateCluster)}"] =
            (seeds.Any(seed => seed != entry) ? CreationKind.WithSeedMajority : CreationKind.IfNoneFound).ToString();
        foreach (var (index, seed) in seeds.Index())
        {
            settings[$"{NodeOptions.Section}:{nameof(NodeOptions.Seeds)}:{index}"] = $"{seed.Id}={options.AddressOf(seed.Number)}";
        }

        return settings;
    }
}
