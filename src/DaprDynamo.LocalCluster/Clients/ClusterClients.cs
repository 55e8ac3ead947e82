using DaprDynamo.Client;
using DaprDynamo.Client.Configuration;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.LocalCluster.Output;

namespace DaprDynamo.LocalCluster.Clients;

/// <summary>The key API client and the admin API client that one command uses.</summary>
internal sealed class ClusterClients : IDisposable
{
    private readonly HttpClient _http;

    /// <summary>Creates the clients without sending a request.</summary>
    /// <param name="address">The address of a node, or of the portal, which serves only the key API.</param>
    /// <param name="apiToken">The bearer token for the key API; null to send none.</param>
    /// <param name="clusterToken">The bearer token for the admin API; null to send none.</param>
    /// <param name="isAddressOnly">Whether key requests go only to <paramref name="address"/>, without failover to other members.</param>
    internal ClusterClients(Uri address, string? apiToken, string? clusterToken, bool isAddressOnly = false)
    {
        Node = new NodeAddress(address.GetLeftPart(UriPartial.Authority), address);
        _http = new HttpClient { Timeout = Timeout.InfiniteTimeSpan };
        _http.DefaultRequestHeaders.UserAgent.Add(new("daprdynamo", ClientVersion.Current));
        var options = new DaprDynamoClientOptions
        {
            Nodes = [address.ToString()],
            BearerToken = apiToken,
            ConfiguredNodesOnly = isAddressOnly,
        };
        Keys = new DaprDynamoClient(_http, options);
        Backups = new BackupReporter(_http, address, apiToken);
        Admin = new DaprDynamoAdminClient(new SocketsHttpHandler(), clusterToken);
    }

    /// <summary>The address of the node (or portal) that the command connects to.</summary>
    internal NodeAddress Node { get; }

    /// <summary>The client of the key API.</summary>
    internal DaprDynamoClient Keys { get; }

    /// <summary>Reports backups to <see cref="Node"/>.</summary>
    internal BackupReporter Backups { get; }

    /// <summary>The client of the admin API.</summary>
    internal DaprDynamoAdminClient Admin { get; }

    /// <summary>
    /// Returns a member's address. It includes the cluster ID, so that a node of another cluster at that address rejects the requests.
    /// </summary>
    /// <param name="members">The response of <see cref="Node"/> that listed the member.</param>
    /// <exception cref="ToolException">
    /// The member advertises only a Dapr app ID. Used as a host name, that ID could resolve to an unrelated machine.
    /// </exception>
    internal NodeAddress AddressOf(MemberResponse member, MembersResponse members)
    {
        if (member.IsSelf)
        {
            return Node;
        }

        var address = new Uri(member.Address);
        if (NodeNames.AdvertisesOnlyAppId(member.NodeId, address, [Node]))
        {
            throw new ToolException(
                $"{member.NodeId} advertises only its Dapr app ID. Pass that node's own URL with --address.", ExitCodes.BadArguments);
        }

        return new NodeAddress(member.NodeId, address) { ClusterId = members.Formation };
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        Admin.Dispose();
        _http.Dispose();
    }
}
