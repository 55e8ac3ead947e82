using DaprDynamo.Contracts.Admin;
using DaprDynamo.HttpApi.Provisioning;
using DaprDynamo.Portal.Configuration;
using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.Components.Pages.Cluster;

/// <summary>A built <see cref="NodeStartCommand"/>. A page keeps it, because its ports would change once the new node listens.</summary>
/// <param name="Text">The command line.</param>
/// <param name="Advice">What the operator must know to run it; null for nothing.</param>
public sealed record StartCommand(string Text, string? Advice)
{
    /// <returns>Null until the portal has read the members and the ring.</returns>
    internal static StartCommand? Of(RingChange change, ClusterSnapshot cluster, PortalOptions options)
    {
        if (cluster is not { Members: { } members, Ring: { } ring })
        {
            return null;
        }

        // A node of release 0.7.0 does not state its setup, but the portal's settings must match it.
        var setup = members.Setup ?? new NodeSetupResponse
        {
            UsesDapr = options.Transport == TransportKind.Dapr,
            AllowsAnonymous = options.ClusterToken.Length == 0 || options.ApiToken.Length == 0,
        };
        var command = new NodeStartCommand(change.ChangingNodeId, members, ring, setup)
        {
            Zone = change.Zone,
            Replaces = change.Kind == RingChangeKind.Replace ? change.NodeId : null,
        };
        return new(command.Build(), command.Advice);
    }
}
