namespace DaprDynamo.Portal.Live;

/// <summary>The keys, key prefixes and callers with the most requests in about the last minute, counted over all requests.</summary>
/// <param name="Keys">The most used keys, busiest first. Each operation of a batch counts for its key.</param>
/// <param name="Prefixes">The most used key prefixes, busiest first. A prefix includes its final separator, such as <c>cart/</c>.</param>
/// <param name="Callers">The callers with the most requests, busiest first. A batch counts as one request.</param>
public sealed record HotItems(IReadOnlyList<HotItem> Keys, IReadOnlyList<HotItem> Prefixes, IReadOnlyList<HotItem> Callers)
{
    /// <summary>An instance without any requests.</summary>
    public static HotItems None { get; } = new([], [], []);

    /// <summary>The most contended keys, highest first. Their rates and shares refer to failed conditions and waits for locks.</summary>
    public IReadOnlyList<HotItem> Contended { get; init; } = [];

    /// <summary>The length of the recent time that the rates cover, in seconds: up to 60.</summary>
    public double WindowSeconds { get; init; }

    /// <summary>The IDs of the nodes whose release reported no hot items. Only the history of earlier portals has any.</summary>
    public IReadOnlyList<string> UnreportedNodeIds { get; init; } = [];
}

/// <summary>A frequently used key, prefix or caller.</summary>
/// <param name="Name">The key, the prefix or the caller's name. It comes from a client, so it must be shown as text.</param>
/// <param name="PerSecond">The number of requests per second that were certainly made: a lower bound.</param>
/// <param name="MaxErrorPerSecond">By how much the true rate may exceed <paramref name="PerSecond"/>; 0 if the rate is exact.</param>
/// <param name="Share">The item's share of all key operations, or for a caller of all requests, from 0 to 1.</param>
public sealed record HotItem(string Name, double PerSecond, double MaxErrorPerSecond, double Share);
