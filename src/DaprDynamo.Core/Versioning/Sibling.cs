namespace DaprDynamo.Core.Versioning;

/// <summary>One of a key's concurrent values, with the unique ID (dot) of the write that stored it.</summary>
/// <param name="Dot">The unique ID of the write.</param>
/// <param name="Value">The value, as UTF-8 JSON. The bytes must never be modified.</param>
/// <param name="ContextHash">A hash of the causal context that the writer sent, used to detect retries; 0 if unknown.</param>
public readonly record struct Sibling(Dot Dot, ReadOnlyMemory<byte> Value, uint ContextHash = 0)
{
    /// <summary>
    /// The value's expiry, in Unix milliseconds; 0 for none. An expiry can only be extended, so the later one wins when replicas merge.
    /// </summary>
    public long ExpiresAtMs { get; init; }

    /// <summary>
    /// Whether a replica has discarded the bytes of this expired value. The dot and the expiry remain, so that digests still agree and a
    /// renewed copy still wins a merge.
    /// </summary>
    public bool IsValueDropped { get; init; }

    /// <summary>Whether the value has expired. A dropped value stays expired even if the clock is set back.</summary>
    /// <param name="nowMs">The current time, in Unix milliseconds.</param>
    public bool IsExpired(long nowMs) => IsValueDropped || (ExpiresAtMs != 0 && ExpiresAtMs <= nowMs);

    /// <summary>Returns the later of two expiries. 0 means "never expires" and is later than any other.</summary>
    public static long LaterExpiry(long one, long other) => one == 0 || other == 0 ? 0 : Math.Max(one, other);

    /// <summary>
    /// Returns whether both siblings have the same dot and expiry. Values are not compared, because a dot identifies one write and thus its
    /// value.
    /// </summary>
    public bool Equals(Sibling other) => Dot == other.Dot && ExpiresAtMs == other.ExpiresAtMs;

    /// <summary>
    /// Whether both siblings have the same value and were written with the same context. This happens when a client retries after a lost
    /// response, and the retry gets a new dot, possibly from another coordinator.
    /// </summary>
    public bool IsRetryOf(Sibling other) =>
        ContextHash != 0 && ContextHash == other.ContextHash && Value.Span.SequenceEqual(other.Value.Span);

    /// <inheritdoc/>
    public override int GetHashCode() => Dot.GetHashCode();
}
