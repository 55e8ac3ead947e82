namespace DaprDynamo.Cluster.AntiEntropy;

/// <summary>The result of one anti-entropy exchange.</summary>
/// <param name="PeerId">The peer's node ID.</param>
/// <param name="EndedAt">When the exchange ended.</param>
/// <param name="Duration">The duration of the exchange.</param>
/// <param name="Compared">The number of partitions that were compared.</param>
/// <param name="Different">The number of partitions that differed.</param>
/// <param name="Repaired">The number of records that were written to whichever node was behind.</param>
/// <param name="IsComplete">False if some Merkle trees were not built yet, or a request failed.</param>
public sealed record ExchangeReport(
    string PeerId, DateTimeOffset EndedAt, TimeSpan Duration, int Compared, int Different, int Repaired, bool IsComplete)
{
    /// <summary>Whether the peer had no Merkle tree for some partitions, because its store is building its index.</summary>
    public bool IsPeerIndexing { get; init; }
}
