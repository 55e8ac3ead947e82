using DaprDynamo.ServiceDefaults.Startup;
using DaprDynamo.Transport.Links;

namespace DaprDynamo.Node.Hosting;

/// <summary>
/// Closes the connections from other nodes during shutdown. This happens after the node has left the cluster (if it is configured to
/// leave), and before Kestrel stops, because Kestrel would wait for these connections to close.
/// </summary>
internal sealed class LinkShutdown(LinkServer links) : HostedLifecycleService
{
    public override Task StoppingAsync(CancellationToken cancellationToken)
    {
        links.Stop();
        return Task.CompletedTask;
    }
}
