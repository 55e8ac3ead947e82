using DaprDynamo.Cluster.Gossip;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Dapr;
using DaprDynamo.Node.Configuration;
using DaprDynamo.ServiceDefaults.Startup;

namespace DaprDynamo.Node.Hosting;

/// <summary>Runs the <see cref="ReleaseCheck"/> before the store is opened, so that a refused node can go back to its release.</summary>
internal sealed class UpgradePreflight(
    NodeOptions options, MembershipOptions membership, RecordStoreFactory stores, IReplicaTransport peers, TimeProvider time,
    IServiceProvider services)
{
    /// <exception cref="StartupFailureException">A running member's release is too old, or a restore has left no data.</exception>
    internal async Task RunAsync(CancellationToken cancellationToken)
    {
        var metadata = await stores.PeekMetadataAsync(ReleaseCheck.MetadataName, cancellationToken);
        if (metadata is null)
        {
            RestoreMarker.RequireAbsent(options);
            return;
        }

        var verdict = await new ReleaseCheck(membership, peers, time)
            .CheckBeforeFirstStartAsync(metadata, () => WaitForTransportAsync(cancellationToken), cancellationToken);
        if (verdict.IsDenied)
        {
            throw new StartupFailureException(verdict.Reason, StartupFailure.ExitCodeFailed);
        }
    }

    private Task WaitForTransportAsync(CancellationToken cancellationToken) => options.Transport == TransportKind.Dapr
        ? services.GetRequiredService<SidecarReadiness>().WaitUntilReadyAsync(cancellationToken)
        : Task.CompletedTask;
}
