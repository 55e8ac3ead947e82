using DaprDynamo.HttpApi.Provisioning;
using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.Components.Pages.Cluster;

/// <summary>A built <see cref="NodeStartCommand"/>. A page keeps it, because its ports would change once the new node listens.</summary>
/// <param name="Text">The command line.</param>
/// <param name="Advice">What the operator must know to run it; null for nothing.</param>
public sealed record StartCommand(string Text, string? Advice)
{
    /// <returns>Null until the portal has read the members and the ring.</returns>
    internal static StartCommand? Of(RingChange change, ClusterSnapshot cluster)
    {
        if (cluster is not { Members: { } members, Ring: { } ring })
        {
            return null;
        }

        var command = new NodeStartCommand(change.ChangingNodeId, members, ring)
        {
            Zone = change.Zone,
            Replaces = change.Kind == RingChangeKind.Replace ? change.NodeId : null,
        };
        return new(command.Build(), command.Advice);
    }
}
