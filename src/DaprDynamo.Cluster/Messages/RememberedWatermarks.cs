using DaprDynamo.Cluster.Messages.Wire;

namespace DaprDynamo.Cluster.Messages;

/// <summary>
/// What one node remembers of a peer's disk, as values of the peer's <see cref="MemberStatus.DiskWatermark"/>. Each applies to all copies
/// of that disk that have a lower watermark.
/// </summary>
/// <param name="Latest">The highest watermark that the peer has reported. An older copy lacks changes.</param>
/// <param name="Reaped">An older copy may hold values whose tombstones have been reaped.</param>
/// <param name="Received">The node has received all writes that an older copy holds for the node's partitions.</param>
internal sealed record RememberedWatermarks(ulong Latest, ulong Reaped, ulong Received)
{
    /// <summary>Assumes the worst about the time before a watermark: tombstones were reaped, and no write was received.</summary>
    internal static RememberedWatermarks WithUnknownPast(ulong latest) => new(latest, Reaped: latest, Received: 0);

    internal static RememberedWatermarks Fields(ref FieldCodec f, RememberedWatermarks? m) =>
        new(f.Number(1, m?.Latest), f.Number(2, m?.Reaped), f.Number(3, m?.Received));
}
