using System.Security.Cryptography;
using System.Text;

namespace DaprDynamo.Portal.Live;

/// <summary>
/// Fingerprints everything that the portal can observe and that a safe-to-stop verdict depends on: the membership, and each member's
/// reachability, readiness and disk. A verdict counts only while the fingerprint is unchanged, so an old "safe" cannot outlive a failure.
/// </summary>
internal static class SafetyConditions
{
    private const int FingerprintSizeBytes = 8;

    /// <summary>Returns the fingerprint of a snapshot.</summary>
    internal static string Of(ClusterSnapshot cluster)
    {
        var members = (cluster.Members?.Members ?? []).Where(member => member.IsPresent()).Select(member =>
            (member.NodeId, member.Health, member.IsReady, member.Disk, HasIncompleteCopies: member.IncompleteCopies is not null,
                cluster.Nodes.GetValueOrDefault(member.NodeId)?.Feed));
        var description = $"{cluster.Members?.ViewDigest} {cluster.Error is null} {string.Join(' ', members)}";
        return Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(description)).AsSpan(0, FingerprintSizeBytes));
    }

    /// <summary>Returns the results that were obtained under the snapshot's present conditions, by node ID.</summary>
    internal static Dictionary<string, NodeSafety> GetCurrentSafety(this ClusterSnapshot cluster)
    {
        var conditions = Of(cluster);
        return cluster.Safety.Where(node => node.Value.Conditions == conditions).ToDictionary(StringComparer.Ordinal);
    }
}
