using DaprDynamo.Client;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.LocalCluster.Configuration;
using DaprDynamo.Node;
using DaprDynamo.Node.Configuration;
using DaprDynamo.Node.Hosting;
using DaprDynamo.ServiceDefaults.Credentials;
using DaprDynamo.ServiceDefaults.Startup;
using Microsoft.Extensions.DependencyInjection;
using Serilog.Events;

namespace DaprDynamo.LocalCluster.Nodes;

/// <summary>A storage node that is hosted in this process. The tool controls it through its admin API, as it would a remote node.</summary>
internal sealed class LocalNode : IAsyncDisposable
{
    private readonly InProcessNode _node;
    private readonly DaprDynamoAdminClient _admin;
    private readonly NodeAddress _nodeAddress;

    private LocalNode(NodeEntry entry, string address, string? folder, InProcessNode node)
    {
        Entry = entry;
        Address = address;
        Folder = folder;
        _node = node;
        _nodeAddress = new NodeAddress(Id, new Uri(address));
        _admin = new DaprDynamoAdminClient(
            new CurrentTokenHandler(new SocketsHttpHandler { UseProxy = false }, () => NodeHost.ClusterTokenOf(node.Host)));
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

    /// <summary>Whether the node started without data. It may then join under the ID of a member that was removed.</summary>
    internal bool HasStartedEmpty { get; private init; }

    /// <summary>Starts a node.</summary>
    /// <param name="options">The options of the local cluster.</param>
    /// <param name="entry">The node's number and zone.</param>
    /// <param name="seeds">The nodes to contact for discovery. The first seed bootstraps the cluster if none exists.</param>
    /// <exception cref="StartupFailureException">Startup failed for a reason that the user can fix, such as a port in use.</exception>
    internal static async Task<LocalNode> StartAsync(
        LocalClusterOptions options, NodeEntry entry, IEnumerable<NodeEntry> seeds, CancellationToken cancellationToken)
    {
        var address = options.AddressOf(entry.Number);
        try
        {
            var folder = options.FolderOf(entry.Number);
            var isEmpty = !Directory.Exists(folder);
            var node = await InProcessNode.StartAsync(Describe(options, entry, seeds), cancellationToken);
            return new LocalNode(entry, address, folder, node) { HasStartedEmpty = isEmpty };
        }
        catch (Exception failure) when ((NodeStartupFailure.Recognize(failure) ?? StartupFailure.From(failure, [address])) is { } described)
        {
            throw new StartupFailureException(described.Message, described.ExitCode, failure);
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
    /// <exception cref="DaprDynamoException">The node has rejected the request, or does not respond.</exception>
    internal Task LeaveAsync(bool isForced, CancellationToken cancellationToken) =>
        _admin.LeaveAsync(_nodeAddress, isForced, cancellationToken);

    /// <summary>Stops the node and keeps its data.</summary>
    public async ValueTask DisposeAsync()
    {
        _admin.Dispose();
        await _node.DisposeAsync();
    }

    private static InProcessNodeOptions Describe(LocalClusterOptions options, NodeEntry entry, IEnumerable<NodeEntry> seeds) => new()
    {
        NodeId = entry.Id,
        Address = options.ListenAddressesOf(entry.Number),
        Storage = options.DataDirectory is null ? StorageKind.Memory : StorageKind.Sqlite,
        DataDirectory = options.FolderOf(entry.Number),
        Seeds = [.. seeds.Select(seed => $"{seed.Id}={options.AddressOf(seed.Number)}")],
        Settings = new Dictionary<string, string?> { [InProcessNodeOptions.KeyOf(nameof(NodeOptions.Zone))] = entry.Zone },
        ConfigureDefaults = static defaults =>
        {
            defaults.MinimumLogLevel = LogEventLevel.Warning;

            // Turn off this node's telemetry collection, because the portal's host already collects it for the whole process.
            defaults.CollectsTelemetry = false;
        },
        ConfigureServices = static services => services.AddSingleton<SimulatedZones>(),
    };
}
