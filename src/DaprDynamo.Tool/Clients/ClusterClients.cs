using DaprDynamo.Client;
using DaprDynamo.Client.Configuration;
using DaprDynamo.Client.Http;
using DaprDynamo.Client.Routing;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Contracts.Connections;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Tool.Output;

namespace DaprDynamo.Tool.Clients;

/// <summary>The key API client and the admin API client that one command uses.</summary>
internal sealed class ClusterClients : IAsyncDisposable
{
    private readonly HttpClient _http;
    private readonly AddressSelection _selection;

    private ClusterClients(SocketsHttpHandler connections, AddressSelection selection, ClusterConnectionSettings settings, int? timeoutMs)
    {
        _selection = selection;
        _http = CreateHttpClient(connections);
        Nodes = [.. selection.Used.Select(static used => used.Node)];
        var options = new DaprDynamoClientOptions
        {
            Nodes = [.. Nodes.Select(static node => node.Uri.ToString())],
            BearerToken = settings.ApiToken,
            ConfiguredNodesOnly = settings.IsApiTokenSaved || selection.AvoidsMembers,
        };
        options.TimeoutMs = timeoutMs ?? options.TimeoutMs;
        Keys = new DaprDynamoClient(_http, options);
        Backups = new BackupReporter(_http, [.. Nodes.Select(static node => node.Uri)], settings.ApiToken);
        Admin = new DaprDynamoAdminClient(connections, settings.ClusterToken);
    }

    /// <summary>The nodes (or portals) that the user named and the command may use, best first.</summary>
    internal IReadOnlyList<NodeAddress> Nodes { get; }

    /// <summary>The best of <see cref="Nodes"/>, and the only one that is asked to start a change.</summary>
    internal NodeAddress Node => Nodes[0];

    /// <summary>The addresses in use, by which a user recognizes the cluster.</summary>
    internal string Name => AddressList.Format(Nodes.Select(static node => node.Uri));

    /// <inheritdoc cref="AddressSelection.Obstacles"/>
    internal IReadOnlyList<string> Obstacles => _selection.Obstacles;

    /// <summary>The client of the key API.</summary>
    internal DaprDynamoClient Keys { get; }

    /// <summary>Reports backups to one of <see cref="Nodes"/>.</summary>
    internal BackupReporter Backups { get; }

    /// <summary>The client of the admin API.</summary>
    internal DaprDynamoAdminClient Admin { get; }

    /// <summary>Creates the clients for those of the addresses that respond.</summary>
    /// <param name="settings">The tokens, and at least one address.</param>
    /// <param name="timeoutMs">The timeout of a key request; null for the client's default.</param>
    /// <inheritdoc cref="AddressSelection.ProbeAsync" path="/exception"/>
    internal static async Task<ClusterClients> ConnectAsync(
        ClusterConnectionSettings settings, ClusterApi api, int? timeoutMs, CancellationToken cancellationToken)
    {
        // The command reuses the probes' connections, so that a load balancer among the addresses keeps leading to the probed node.
        var connections = CreateConnections();
        try
        {
            using var http = CreateHttpClient(connections);
            var probe = new AddressProbe(http, api, api == ClusterApi.Admin ? settings.ClusterToken : settings.ApiToken);
            var selection = settings.Addresses is [var only]
                ? AddressSelection.Of(only)
                : await AddressSelection.ProbeAsync(settings.Addresses, probe, cancellationToken);
            return new ClusterClients(connections, selection, settings, timeoutMs);
        }
        catch
        {
            connections.Dispose();
            throw;
        }
    }

    /// <summary>
    /// Returns the address that the user named for a member, or else the advertised one. That includes the cluster ID, so that a node of
    /// another cluster at that address rejects the requests.
    /// </summary>
    /// <param name="members">The response that listed the member.</param>
    /// <exception cref="ToolException">
    /// The member advertises only a Dapr app ID. Used as a host name, that ID could resolve to an unrelated machine.
    /// </exception>
    internal NodeAddress AddressOf(MemberResponse member, MembersResponse members)
    {
        // Prefer the advertised address among several of one member, because another may be a load balancer's.
        var named = _selection.Used.Where(used => used.NodeId == member.NodeId)
            .OrderBy(used => used.Uri.AbsoluteUri != member.Address)
            .FirstOrDefault();
        if (named is not null)
        {
            return named.Node;
        }

        if (member.IsSelf)
        {
            return Node;
        }

        var address = new Uri(member.Address);
        if (NodeNames.AdvertisesOnlyAppId(member.NodeId, address, Nodes))
        {
            throw new ToolException(
                $"{member.NodeId} advertises only its Dapr app ID. Pass that node's own URL with --address.",
                ExitCodes.BadArguments);
        }

        return new NodeAddress(member.NodeId, address) { ClusterId = members.Formation };
    }

    /// <summary>
    /// Like <see cref="AddressOf"/>, but a member with only a Dapr app ID is called through <see cref="Node"/>. A failure then does not
    /// show whether that member is running.
    /// </summary>
    /// <exception cref="ToolException">The member has only a Dapr app ID, but the node that listed it does not use Dapr.</exception>
    internal NodeAddress RouteTo(MemberResponse member, MembersResponse members)
    {
        var isNamed = member.IsSelf || _selection.Used.Any(used => used.NodeId == member.NodeId);
        return !isNamed && members.Setup is { UsesDapr: true }
            ? new(member.NodeId, Node.Uri.AppendPath($"{AdminRelay.Path}/{Uri.EscapeDataString(member.NodeId)}"))
            : AddressOf(member, members);
    }

    /// <summary>Explains why a member did not respond at the address that <see cref="RouteTo"/> returned.</summary>
    internal string DescribeUnreachable(MemberResponse member, NodeAddress route, DaprDynamoUnavailableException failure) =>
        route.Uri.AbsolutePath.Contains(AdminRelay.Path, StringComparison.Ordinal)
            ? $"{member.NodeId} did not respond to the request that the member at {Node.Uri} passed on. {failure.Message}"
            : $"{failure.Message} The node's advertised address is {member.Address}. "
                + "If this machine must use a different address to reach the node, pass that address with --address.";

    /// <summary>Waits until no write that was interrupted or has an unknown outcome can overtake those of the next command.</summary>
    public async ValueTask DisposeAsync()
    {
        await Keys.KeyConnection.AbandonedWrites.WhenSettledAsync(WriteScope.All);
        Admin.Dispose();
        _http.Dispose();
    }

    private static SocketsHttpHandler CreateConnections() =>
        new() { ConnectCallback = HappyEyeballs.ConnectCallback, MeterFactory = new ClosedMeters() };

    private static HttpClient CreateHttpClient(SocketsHttpHandler connections)
    {
        var http = new HttpClient(connections, disposeHandler: false) { Timeout = Timeout.InfiniteTimeSpan };
        http.DefaultRequestHeaders.UserAgent.Add(new("daprdynamo", ClientVersion.Current));
        return http;
    }
}
