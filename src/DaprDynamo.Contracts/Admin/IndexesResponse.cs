namespace DaprDynamo.Contracts.Admin;

/// <summary>An index, which makes filters fast that require one part of a value to equal a literal. It never changes a result.</summary>
/// <param name="Prefix">The prefix of the indexed keys; empty for all keys.</param>
/// <param name="Path">The indexed part of each value, such as <c>@.site</c>.</param>
public sealed record ValueIndex(string Prefix, string Path);

/// <summary>The cluster's indexes: the response of <c>GET /admin/indexes</c>.</summary>
public sealed record IndexesResponse
{
    /// <summary>The indexes, ordered by prefix and path.</summary>
    public required IReadOnlyList<IndexResponse> Indexes { get; init; }
}

/// <summary>The state of one <see cref="ValueIndex"/>.</summary>
public sealed record IndexResponse
{
    /// <summary>The prefix of the indexed keys; empty for all keys.</summary>
    public required string Prefix { get; init; }

    /// <summary>The indexed part of each value, such as <c>@.site</c>.</summary>
    public required string Path { get; init; }

    /// <summary>The members that have not built the index yet, or have not responded. Empty once every member uses it.</summary>
    public required IReadOnlyList<string> PendingNodes { get; init; }
}
