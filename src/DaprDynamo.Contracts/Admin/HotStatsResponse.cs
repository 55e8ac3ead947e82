namespace DaprDynamo.Contracts.Admin;

/// <summary>The keys, key prefixes and callers with the most requests to a node in the last 30 to 60 seconds.</summary>
/// <param name="WindowSeconds">The length of the time that the counts cover, in seconds.</param>
/// <param name="Keys">The most used keys. Each operation of a batch counts for its key.</param>
/// <param name="Prefixes">The most used prefixes. A key counts for its prefixes up to its first and its second separator.</param>
/// <param name="Callers">The callers with the most requests. A batch counts as one request.</param>
public sealed record HotStatsResponse(double WindowSeconds, HotListResponse Keys, HotListResponse Prefixes, HotListResponse Callers)
{
    /// <summary>
    /// The most contended keys. A key counts when a condition on it fails, and when an operation queues with
    /// others behind a transaction's lock on it. The list's total is the number of these events.
    /// </summary>
    public HotListResponse? Contended { get; init; }
}

/// <summary>The most frequent names of one kind. The node counts in bounded memory, so each count has an error bound.</summary>
/// <param name="Total">The exact number of key operations, or for callers the number of requests.</param>
/// <param name="Items">Up to 20 names, the most frequent first.</param>
/// <param name="MaxUnlistedCount">The highest count that a name outside the list can have.</param>
public sealed record HotListResponse(long Total, IReadOnlyList<HotItemResponse> Items, long MaxUnlistedCount);

/// <summary>A frequent key, prefix or caller.</summary>
/// <param name="Name">The key, the prefix or the caller's name.</param>
/// <param name="Count">The number of times that the name certainly occurred.</param>
/// <param name="MaxError">By how much the true number may exceed <c>count</c>; 0 if the count is exact.</param>
public sealed record HotItemResponse(string Name, long Count, long MaxError);
