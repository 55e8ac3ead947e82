using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Records;

namespace DaprDynamo.Cluster.Gossip;

/// <summary>
/// Makes the configured settings permanent in a data directory of an earlier release, which did not store them. It waits until a majority
/// has responded, and so has accepted them in the handshake. A value that was mistyped during the upgrade could otherwise not be corrected.
/// </summary>
internal static class SettingsAdopter
{
    /// <exception cref="StoreException">The settings could not be persisted. Call it again.</exception>
    internal static Task AdoptIfConfirmedAsync(MemberTable table, PeerStatusTable statuses)
    {
        var isDue = !table.HasPermanentSettings
            && RingChangeBarrier.IsMajority(table.Current, nodeId => nodeId == table.SelfId || statuses[nodeId] is not null);
        return isDue ? table.AdoptSettingsAsync() : Task.CompletedTask;
    }
}
