using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;

namespace DaprDynamo.Cluster.Reaping;

/// <summary>
/// Adopts the highest ballot that any member has dropped with a register, so that all report the same promise for a key without one.
/// Otherwise two majorities would differ, and an atomic read could not tell that an absent key has stayed absent.
/// </summary>
internal sealed class DroppedBallotFollower(NodeContext node, RegisterStore registers, PeerStatusTable statuses)
{
    internal async Task RunAsync(BackgroundLoop loop, CancellationToken stopping)
    {
        while (true)
        {
            var highest = node.Members.Current.MemberIds.Max(nodeId => statuses.LatestOf(nodeId)?.HighestDroppedBallotNumber) ?? 0;
            try
            {
                if (highest > registers.HighestDroppedBallotNumber)
                {
                    await registers.RaiseHighestDroppedBallotAsync(highest);
                }

                loop.CompletePass();
            }
            catch (StoreException)
            {
                loop.FailPass();
            }

            await loop.DelayAsync(TimeSpan.FromMilliseconds(node.Options.HeartbeatIntervalMs), stopping);
        }
    }
}
