namespace DaprDynamo.Contracts.Admin;

/// <summary>
/// A page of the cluster's keys: the response of <c>GET /admin/keys</c>. The list is best effort, and can
/// omit keys while replicas do not respond. In contrast, <c>GET /v1</c> fails if keys could be missing.
/// </summary>
public sealed record KeysResponse
{
    /// <summary>The keys that have a value, in the order of their UTF-8 bytes.</summary>
    public required IReadOnlyList<ListedKeyResponse> Keys { get; init; }

    /// <summary>
    /// The value of <c>after</c> for the next page; null on the last page. A page ends early if the node has to skip many deleted keys, so
    /// a short or empty page is not necessarily the last.
    /// </summary>
    public string? Next { get; init; }

    /// <summary>The partitions for which no replica responded. Their keys are missing from the page. Normally empty.</summary>
    public required IReadOnlyList<int> MissingPartitions { get; init; }

    /// <summary>Whether the order is descending.</summary>
    public bool IsReversed { get; init; }
}

/// <summary>A key that has a value.</summary>
/// <param name="Key">The key.</param>
/// <param name="Siblings">The number of values, 1 or more.</param>
/// <param name="SizeBytes">The total size of the values, in bytes.</param>
/// <param name="ChangedAt">When the responding replica last changed the key, according to that replica's clock.</param>
public sealed record ListedKeyResponse(string Key, int Siblings, long SizeBytes, DateTimeOffset ChangedAt)
{
    /// <summary>When the last of the values expires; null if any value never expires.</summary>
    public DateTimeOffset? ExpiresAt { get; init; }
}
