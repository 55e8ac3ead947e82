using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Node.PublicApi.Listing;

/// <summary>A page of a listing whose values have not been read yet.</summary>
/// <param name="Keys">The keys, in order.</param>
/// <param name="Next">The key after which the next page starts; null on the last page.</param>
/// <param name="ChangesFrom">The change feed's position from before the scan, at which a watch can start; null if the response has
/// none.</param>
/// <param name="Deadline">When the request must end.</param>
internal sealed record ScannedPage(IReadOnlyList<ListedKey> Keys, Key? Next, string? ChangesFrom, Deadline Deadline)
{
    /// <summary>The folders, in order; empty unless the request has a delimiter.</summary>
    internal IReadOnlyList<Key> Folders { get; init; } = [];

    /// <summary>Whether an index has served the filter on every replica.</summary>
    internal bool IsIndexed { get; init; }

    /// <summary>What the page could not read so far; null unless the request reads all replicas.</summary>
    internal ReplicaCoverage? Coverage { get; init; }

    /// <summary>The total size of the values at the time of the scan.</summary>
    internal long ValuesSizeBytes => Keys.Sum(static listed => (long)listed.SizeBytes);
}
