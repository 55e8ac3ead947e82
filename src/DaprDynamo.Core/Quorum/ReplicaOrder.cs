using System.Collections.Immutable;

namespace DaprDynamo.Core.Quorum;

/// <summary>A replica and its recent latency.</summary>
/// <param name="NodeId">The replica's ID.</param>
/// <param name="LatencyMs">The replica's recent latency for this kind of request, in milliseconds; 0 if unknown.</param>
public readonly record struct ReplicaLatency(string NodeId, double LatencyMs);

/// <summary>
/// Orders replicas so that requests avoid slow ones. A read waits for the replicas that it queries first, and a write must reach its
/// coordinator's disk before it is sent to the other replicas. Without reordering, one slow disk would therefore delay requests that other
/// replicas could serve.
/// </summary>
public static class ReplicaOrder
{
    /// <summary>The latency, in milliseconds, up to which a replica never counts as slow.</summary>
    public const double LatencyToleranceMs = 50;

    /// <summary>
    /// A replica counts as slow if its latency exceeds this multiple of the fastest replica's latency by more than
    /// <see cref="LatencyToleranceMs"/>.
    /// </summary>
    private const double MaxLatencyRatioToFastest = 2;

    /// <summary>Moves slow replicas to the end. The others stay in order, so that the same replicas usually serve a key.</summary>
    public static ImmutableArray<string> MoveSlowToEnd(IReadOnlyCollection<ReplicaLatency> replicas)
    {
        if (replicas.Count == 0)
        {
            return [];
        }

        var slowMs = (replicas.Min(replica => replica.LatencyMs) * MaxLatencyRatioToFastest) + LatencyToleranceMs;
        return [.. replicas.OrderBy(replica => replica.LatencyMs > slowMs ? replica.LatencyMs : 0).Select(replica => replica.NodeId)];
    }
}
