using DaprDynamo.Contracts.Admin;
using DaprDynamo.HttpApi.Health;

namespace DaprDynamo.Portal.Components.Pages.Overview;

/// <summary>How many of a partition's copies are available.</summary>
public enum Redundancy
{
    /// <summary>The configured number of copies is available.</summary>
    Full,

    /// <summary>Copies are missing, but the rest still form the quorums and a majority.</summary>
    UnderReplicated,

    /// <summary>Too few copies are available for a quorum or a majority.</summary>
    BelowQuorum,
}

/// <summary>The available copies of each displayed partition, either as they are or after a node's failure. Not thread-safe.</summary>
public sealed class RingStatus
{
    private readonly RingResponse _ring;
    private readonly IReadOnlyList<IReadOnlyList<string>> _preferenceLists;
    private readonly Dictionary<string, RingStatus> _previewsByNodeId = new(StringComparer.Ordinal);

    internal RingStatus(RingResponse ring, IReadOnlyList<IReadOnlyList<string>> preferenceLists, ReplicaAvailability availability)
    {
        _ring = ring;
        _preferenceLists = preferenceLists;
        Availability = availability;
        Copies = availability.CountCopies(preferenceLists);
        var levels = Enumerable.Range(0, Copies.Count).Select(RedundancyOf).ToList();
        UnderReplicatedCount = levels.Count(level => level == Redundancy.UnderReplicated);
        BelowQuorumCount = levels.Count(level => level == Redundancy.BelowQuorum);
    }

    /// <summary>Which copies are available.</summary>
    public ReplicaAvailability Availability { get; }

    /// <summary>The number of available copies of each partition.</summary>
    public IReadOnlyList<int> Copies { get; }

    /// <summary>The number of partitions that are <see cref="Redundancy.UnderReplicated"/>.</summary>
    public int UnderReplicatedCount { get; }

    /// <summary>The number of partitions that are <see cref="Redundancy.BelowQuorum"/>.</summary>
    public int BelowQuorumCount { get; }

    /// <summary>Classifies a partition by its available copies.</summary>
    public Redundancy RedundancyOf(int partition) => Copies[partition] switch
    {
        var copies when copies < ReplicaAvailability.CountNeededCopies(_ring, _preferenceLists[partition].Count) => Redundancy.BelowQuorum,
        var copies when copies < _ring.Replicas => Redundancy.UnderReplicated,
        _ => Redundancy.Full,
    };

    /// <summary>Returns the status after a node has failed. The result is cached, because pointing repeats the call.</summary>
    public RingStatus PreviewLossOf(string nodeId)
    {
        if (!_previewsByNodeId.TryGetValue(nodeId, out var preview))
        {
            preview = new RingStatus(_ring, _preferenceLists, Availability.Without(nodeId));
            _previewsByNodeId[nodeId] = preview;
        }

        return preview;
    }

    /// <summary>Groups the partitions that a node stores by the copies that would remain without it, fewest copies first.</summary>
    public IEnumerable<(int Copies, int PartitionCount)> CountRemainingCopiesWithout(string nodeId) =>
        PreviewLossOf(nodeId).Copies.Where((_, partition) => _preferenceLists[partition].Contains(nodeId))
            .CountBy(copies => copies).OrderBy(group => group.Key).Select(group => (group.Key, group.Value));
}
