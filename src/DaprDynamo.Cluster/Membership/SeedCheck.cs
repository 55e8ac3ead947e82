using System.Collections.Immutable;
using DaprDynamo.Core.Membership;

namespace DaprDynamo.Cluster.Membership;

/// <summary>
/// What a node knows of its seeds' clusters, from the moment at which it creates or joins a cluster until all seeds have confirmed that
/// cluster. A seed that was down at that moment may belong to an older one, which holds the real data. The check then ends permanently, so
/// that a forgotten data directory at a seed's address cannot stop an established cluster. Without seeds, it never ends, and a member of
/// another cluster that calls this node by its ID takes the place of a seed.
/// </summary>
/// <param name="HasCreatedCluster">Whether this node has created its cluster, with its current data directory.</param>
/// <param name="ConfirmedNames">The names of the seeds that have reported this node's cluster.</param>
/// <param name="OlderClusterSeeds">
/// The names of the seeds that belong to an older cluster. Each remains until it responds from outside that cluster, or is unlisted.
/// </param>
internal sealed record SeedCheck(
    bool HasCreatedCluster, ImmutableSortedSet<string> ConfirmedNames, ImmutableSortedSet<string> OlderClusterSeeds)
{
    // The names share one stored field, in which release 0.6.0 stored a single name.
    private const string Separator = ", ";

    private static readonly ImmutableSortedSet<string> NoNames = ImmutableSortedSet.Create<string>(StringComparer.Ordinal);

    internal static SeedCheck Begin(bool hasCreatedCluster) => new(hasCreatedCluster, NoNames, NoNames);

    internal static SeedCheck Read(BinaryReader reader)
    {
        var hasCreatedCluster = reader.ReadBoolean();
        var olderClusterSeeds = reader.ReadString().Split(Separator, StringSplitOptions.RemoveEmptyEntries);
        var confirmedNames = Enumerable.Range(0, reader.Read7BitEncodedInt()).Select(_ => reader.ReadString()).ToList();
        return new(hasCreatedCluster, NoNames.Union(confirmedNames), NoNames.Union(olderClusterSeeds));
    }

    /// <summary>A cluster that lists this cluster's creator knew it with an earlier disk. That holds even if a clock was wrong.</summary>
    internal bool IsOlder(string otherClusterId, string ownClusterId, bool listsThisNode) =>
        otherClusterId != ownClusterId && (ClusterIds.IsOlder(otherClusterId, ownClusterId) || (HasCreatedCluster && listsThisNode));

    internal void Write(BinaryWriter writer)
    {
        writer.Write(HasCreatedCluster);
        writer.Write(string.Join(Separator, OlderClusterSeeds));
        writer.Write7BitEncodedInt(ConfirmedNames.Count);
        foreach (var name in ConfirmedNames)
        {
            writer.Write(name);
        }
    }
}
