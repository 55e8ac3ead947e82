using DaprDynamo.Cluster.Messages.Wire;

namespace DaprDynamo.Cluster.Messages;

/// <summary>Describes a node that has not joined a cluster yet, as exchanged during bootstrap.</summary>
/// <param name="Address">Where peers reach it.</param>
/// <param name="Session">A random ID chosen at startup. It lets a node recognize itself behind any seed address.</param>
/// <param name="IsFirstSeed">
/// Whether it is the first entry of its own seed list, and so may create the cluster even if other seeds do not respond.
/// </param>
/// <param name="HasUnconfirmedSeeds">Whether some of its seeds have not yet confirmed that they have no cluster either.</param>
/// <param name="IsCreatingCluster">Whether it is about to create the cluster.</param>
internal sealed record UnjoinedNode(
    string NodeId, Uri Address, ulong Session, bool IsFirstSeed, bool HasUnconfirmedSeeds, bool IsCreatingCluster)
{
    internal static UnjoinedNode Fields(ref FieldCodec f, UnjoinedNode? m) => new(
        f.NodeId(1, m?.NodeId),
        Uri.TryCreate(f.Text(2, m?.Address.ToString()), UriKind.Absolute, out var address)
            ? address
            : throw FieldCodec.CreateMissingFieldException("address"),
        f.Fixed64(3, m?.Session),
        f.Flag(4, m?.IsFirstSeed),
        f.Flag(5, m?.HasUnconfirmedSeeds),
        f.Flag(6, m?.IsCreatingCluster));

    internal static UnjoinedNode Field(ref FieldCodec f, int number, UnjoinedNode? m) =>
        f.LengthDelimitedField(number, m, Fields) ?? throw FieldCodec.CreateMissingFieldException("sender");
}
