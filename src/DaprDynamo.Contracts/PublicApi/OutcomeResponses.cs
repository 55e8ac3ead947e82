namespace DaprDynamo.Contracts.PublicApi;

/// <summary>The properties that problem details and the results of a batch have in common.</summary>
public abstract record KeyOutcomeResponse : KeyStateResponse
{
    /// <summary>The HTTP status. In a batch, it is the status that the equivalent single request would return.</summary>
    public int Status { get; init; }

    /// <summary>Stable identifier of the kind of error.</summary>
    /// <remarks>See <see cref="ProblemTypes"/>.</remarks>
    public string? Type { get; init; }

    /// <summary>What went wrong, and what to do about it.</summary>
    public string? Detail { get; init; }

    /// <summary>If the quorum was not reached: the number of responses that were needed.</summary>
    public int? Needed { get; init; }

    /// <summary>
    /// If the quorum was not reached: the number of the key's replicas that can be reached, if they are too few; otherwise, a lower bound
    /// of those that responded. It does not say how many have stored a write.
    /// </summary>
    public int? Answered { get; init; }

    /// <summary>If the quorum was not reached: the number of fallback nodes that responded in place of a replica.</summary>
    public int? StandIns { get; init; }

    /// <summary>If the quorum was not reached: the number of replicas that the key has.</summary>
    public int? Replicas { get; init; }

    /// <summary>If the request failed: the IDs of the nodes that it needed, but that were down or silent. Absent if none was.</summary>
    public IReadOnlyList<string>? Unresponsive { get; init; }

    /// <summary>If a read was denied: a prefix that the caller may read. Absent if there is none.</summary>
    public string? ReadablePrefix { get; init; }

    /// <summary>If a patch could not be applied: why, such as <c>test-failed</c> or <c>below-min</c>.</summary>
    /// <remarks>See <see cref="PatchFailureReasons"/>.</remarks>
    public string? Reason { get; init; }

    /// <summary>If one operation of a JSON Patch could not be applied: its position in the patch, from 0.</summary>
    public int? PatchOperation { get; init; }
}

/// <summary>Problem details (RFC 9457). A 409 or 412 response also includes the key's current values, clock and ETag.</summary>
public sealed record ProblemResponse : KeyOutcomeResponse
{
    /// <summary>The HTTP reason phrase.</summary>
    public string? Title { get; init; }

    /// <summary>The trace ID to look up in the logs.</summary>
    public string? TraceId { get; init; }

    /// <summary>If a delete by prefix failed partway: the number of keys that it had deleted or counted.</summary>
    public long? Count { get; init; }

    /// <summary>If an operation has rejected its transaction: the operation's position, from 0.</summary>
    public int? Operation { get; init; }

    /// <summary>The key of the operation that has rejected its transaction, or the busy key for which it has waited too long.</summary>
    public string? Key { get; init; }
}

/// <summary>
/// The result of one operation of a batch. It has the properties of the equivalent single response. A failed result has <c>type</c> and
/// <c>detail</c>.
/// </summary>
public sealed record BatchOperationResponse : KeyOutcomeResponse
{
    /// <summary>A description of the result of a successful write.</summary>
    public string? Message { get; init; }

    /// <summary>The number of seconds until the key's last value expires. Absent if any of the values never expires.</summary>
    public long? ExpiresIn { get; init; }

    /// <summary>After a patch: the exact number that each increment has produced, in order. The result has no <c>value</c>.</summary>
    public IReadOnlyList<RawJson>? Incremented { get; init; }
}

/// <summary>The response to a batch.</summary>
public sealed record KeyBatchResponse
{
    /// <summary>The results, in the order of the operations.</summary>
    public required IReadOnlyList<BatchOperationResponse> Results { get; init; }
}
