using DaprDynamo.Client.Configuration;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.HttpApi.Provisioning;
using DaprDynamo.Tool.Clients;

namespace DaprDynamo.Tool.Changes;

/// <summary>Describes the command that <c>join</c> and <c>recover</c> suggest for starting a new node.</summary>
internal static class NodeStartAdvice
{
    internal static NodeStartCommand Of(string nodeId, ClusterClients cluster, MembersResponse members, RingResponse ring)
    {
        // A node of release 0.7.0 does not state its setup, but the addresses show the transport.
        var setup = members.Setup ?? new NodeSetupResponse
        {
            UsesDapr = members.Members.Any(member => NodeNames.AdvertisesOnlyAppId(member.NodeId, new Uri(member.Address), cluster.Nodes)),
        };
        return new(nodeId, members, ring, setup);
    }
}
