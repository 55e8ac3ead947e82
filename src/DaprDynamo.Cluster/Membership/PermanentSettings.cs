using System.Globalization;

namespace DaprDynamo.Cluster.Membership;

/// <summary>
/// The settings that a node persists with its membership. The handshake only shows that the members agree with each other, so it misses a
/// change on all of them. The number of partitions is not here, because the store's layout depends on it, and the store checks it.
/// </summary>
internal sealed record PermanentSettings(string ClusterName, int Replicas)
{
    internal static PermanentSettings Of(ClusterSettings settings) => new(settings.Name, settings.Quorum.Replicas);

    /// <summary>Decides whether a node that has stored these settings may start with the configured ones.</summary>
    /// <param name="sharesKeys">
    /// False for a cluster's only member, which stores every key for any number of replicas, and for a node that has left, which stores
    /// none. The handshake checks the latter's value before it rejoins.
    /// </param>
    internal Approval CheckChangeTo(PermanentSettings configured, bool sharesKeys)
    {
        if (configured.ClusterName != ClusterName)
        {
            return Deny("ClusterName", ClusterName, configured.ClusterName, "the clients' vector clocks are signed with it");
        }

        return configured.Replicas == Replicas || !sharesKeys
            ? Approval.Granted
            : Deny("Replicas", Replicas, configured.Replicas, "a quorum of the new replicas could miss existing keys");
    }

    private static Approval Deny(string setting, object stored, object configured, string reason) => Approval.Denied(string.Create(
        CultureInfo.InvariantCulture,
        $"Dynamo:{setting} is {configured}, but this node's cluster has {stored}. The setting cannot change, because {reason}. "
        + $"Set Dynamo:{setting} to {stored}. To get the new value, run 'daprdynamo backup', and restore the backup into a new cluster."));
}
