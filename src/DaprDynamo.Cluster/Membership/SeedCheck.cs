using System.Collections.Immutable;

namespace DaprDynamo.Cluster.Membership;

/// <summary>
/// What a node knows of its seeds' clusters, from the moment at which it creates or joins a cluster until all seeds have confirmed that
/// cluster. A seed that was down at that moment may belong to an older one, which holds the real data. The check then ends permanently, so
/// that a forgotten data directory at a seed's address cannot stop an established cluster.
/// </summary>
/// <param name="HasCreatedCluster">Whether this node has created its cluster, with its current data directory.</param>
/// <param name="ConfirmedNames">The names of the seeds that have reported this node's cluster.</param>
/// <param name="OlderClusterSeed">
/// The name of a seed that has reported an older cluster; null for none. It stays set while any unconfirmed seed is unresponsive.
/// </param>
internal sealed record SeedCheck(bool HasCreatedCluster, ImmutableSortedSet<string> ConfirmedNames, string? OlderClusterSeed)
{
    internal static SeedCheck Begin(bool hasCreatedCluster) =>
        new(hasCreatedCluster, ImmutableSortedSet.Create<string>(StringComparer.Ordinal), OlderClusterSeed: null);

    internal static SeedCheck Read(BinaryReader reader)
    {
        var begun = Begin(hasCreatedCluster: reader.ReadBoolean());
        var olderClusterSeed = reader.ReadString();
        var names = Enumerable.Range(0, reader.Read7BitEncodedInt()).Select(_ => reader.ReadString()).ToList();
        return begun with
        {
            ConfirmedNames = begun.ConfirmedNames.Union(names),
            OlderClusterSeed = olderClusterSeed.Length == 0 ? null : olderClusterSeed,
        };
    }

    internal void Write(BinaryWriter writer)
    {
        writer.Write(HasCreatedCluster);
        writer.Write(OlderClusterSeed ?? "");
        writer.Write7BitEncodedInt(ConfirmedNames.Count);
        foreach (var name in ConfirmedNames)
        {
            writer.Write(name);
        }
    }
}
