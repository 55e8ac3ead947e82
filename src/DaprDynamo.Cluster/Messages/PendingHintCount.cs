using System.Collections.Immutable;

namespace DaprDynamo.Cluster.Messages;

/// <summary>The number of hints in the cluster.</summary>
/// <param name="Count">The sum of the hints on the members that reported theirs.</param>
/// <param name="UnresponsiveNodeIds">The members that did not respond, could not read their store, or have an incomplete copy.</param>
public sealed record PendingHintCount(long Count, ImmutableArray<string> UnresponsiveNodeIds)
{
    /// <summary>The sum of the unacknowledged lost records on the members that reported their hints.</summary>
    public long LostRecords { get; init; }

    /// <summary>The transactions with writes and several keys that those members have committed since they started.</summary>
    public long Transactions { get; init; }
}
