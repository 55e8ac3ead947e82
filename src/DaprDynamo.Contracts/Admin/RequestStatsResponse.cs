namespace DaprDynamo.Contracts.Admin;

/// <summary>
/// Statistics of the HTTP requests that a node's key API has served since the node started. Each request is counted once: in
/// <c>errors</c> if it failed (5xx) or was rejected (401, 403 or 429), and otherwise in <c>operations</c>.
/// </summary>
public sealed record RequestStatsResponse
{
    /// <summary>An ID that changes each time the node starts. When it changes, all counters start again at zero.</summary>
    public required string Session { get; init; }

    /// <summary>
    /// The requests by operation, such as <c>get</c>, <c>conditionalWrite</c>, <c>list</c> or <c>batch</c>. Operations that have not
    /// occurred are omitted, and later releases may add names.
    /// </summary>
    public required IReadOnlyDictionary<string, RequestCountsResponse> Operations { get; init; }

    /// <summary>The failed and rejected requests.</summary>
    public required IReadOnlyList<ErrorCountResponse> Errors { get; init; }

    /// <summary>The number of operations inside the batches that the node has responded to.</summary>
    public long BatchOperations { get; init; }

    /// <summary>The number of operations inside batches that failed (5xx), although their batch got 200.</summary>
    public long FailedBatchOperations { get; init; }

    /// <summary>The number of streams and long polls that are open now.</summary>
    public long OpenWatches { get; init; }

    /// <summary>The transactions, which the other properties count as <c>batch</c>.</summary>
    public TransactionStatsResponse? Transactions { get; init; }
}

/// <summary>Statistics of the transactions that a node has received.</summary>
/// <param name="Operations">
/// The operation <c>batch</c>, divided into <c>transaction</c> and the remaining <c>batch</c>. A failed condition is not an error.
/// </param>
/// <param name="Errors">That operation's errors, divided in the same way.</param>
/// <param name="Aborts">
/// The number of attempts that ended without effect, by reason: <c>condition</c>, <c>conflict</c> (which the node retries) or
/// <c>failure</c>. Later releases may add reasons.
/// </param>
public sealed record TransactionStatsResponse(
    IReadOnlyDictionary<string, RequestCountsResponse> Operations,
    IReadOnlyList<ErrorCountResponse> Errors,
    IReadOnlyDictionary<string, long> Aborts);

/// <summary>Statistics of the requests for one operation.</summary>
/// <param name="CountWithoutErrors">The number of requests that neither failed nor were rejected.</param>
/// <param name="Latencies">
/// The latency histogram, in ascending order and without empty buckets. It includes failures, but no watches and no requests that got 401,
/// 403, 429 or 503.
/// </param>
public sealed record RequestCountsResponse(long CountWithoutErrors, IReadOnlyList<LatencyBucketResponse> Latencies);

/// <summary>The number of error responses with one status to requests for one operation.</summary>
/// <param name="Operation">The operation's name.</param>
/// <param name="Status">The HTTP status.</param>
/// <param name="Count">The number of responses.</param>
/// <param name="Portal">
/// The ID of the portal that forwarded the requests; null if clients sent them directly. A portal can hide an error from its client by
/// failing over to another node. The node retains the counts of the 32 portals that got an error most recently.
/// </param>
public sealed record ErrorCountResponse(string Operation, int Status, long Count, string? Portal);
