namespace DaprDynamo.Client.Routing;

/// <summary>Whether a request may be sent again while the outcome of an earlier attempt is unknown.</summary>
internal enum RetrySafety
{
    /// <summary>The request is a read or a renewal, so it can be resent.</summary>
    ReadOnly,

    /// <summary>The request can be resent, because nodes deduplicate it by its idempotency key.</summary>
    Idempotent,

    /// <summary>The request must not be resent, because every attempt that arrives is applied.</summary>
    NotIdempotent,
}
