using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Client;

/// <summary>The options of a patch or an increment.</summary>
public sealed record PatchOptions
{
    /// <summary>
    /// Whether a missing key is created, starting from 0 or an empty object. With false, a missing key is a rejection. With null, an
    /// increment creates it, and a patch throws.
    /// </summary>
    public bool? CreateIfMissing { get; init; }

    /// <summary>The time to live, from one second to ten years, rounded up to whole seconds; null to keep the current expiry.</summary>
    public TimeSpan? Ttl { get; init; }

    /// <summary>
    /// Like <see cref="Ttl"/>, but applies only if this write creates the key, as a rate limiter's window needs. The write must be allowed
    /// to create the key: see <see cref="CreateIfMissing"/>.
    /// </summary>
    public TimeSpan? InitialTtl { get; init; }

    /// <summary>The <see cref="Versioned{T}.ETag"/> that the key must still have, or <c>*</c> for any; null for no condition.</summary>
    public string? ETag { get; init; }

    /// <summary>
    /// Identifies the write across calls, in 1 to 255 printable ASCII characters without spaces; null to generate one for this call. Within
    /// the cluster's idempotency window (ten minutes by default), an identical call returns the first call's result, even if that was a
    /// rejection, and changes nothing. In a transaction, it must be null: set <c>KeyTransaction.IdempotencyKey</c>.
    /// </summary>
    public string? IdempotencyKey { get; init; }

    /// <summary>
    /// Whether to send the write without an idempotency key, so that the cluster stores no receipt of its outcome. Use it where a lost
    /// count is harmless, as in a rate limiter: receipts take space for ten minutes, even those of rejections. The client then never
    /// retries after an unknown outcome, but throws. It cannot be combined with <see cref="IdempotencyKey"/>, or used in a transaction.
    /// </summary>
    public bool SkipReceipt { get; init; }

    /// <summary>
    /// The number of replicas that must store the write; null for the cluster's default. At least a majority is always required. It must be
    /// null in a transaction, which has <see cref="KeyTransaction.Quorum"/>.
    /// </summary>
    public int? Quorum { get; init; }

    /// <summary>Whether every rejection is a result, for the tool, which prints it and sets its exit code.</summary>
    internal bool ReturnsEveryRejection { get; init; }

    internal static PatchOptions ForIncrement(PatchOptions? options) =>
        (options ?? new()) with { CreateIfMissing = options?.CreateIfMissing ?? true };

    internal static bool IsValidIdempotencyKey(string text) =>
        text.Length is > 0 and <= KeyApi.MaxIdempotencyKeyLength && !text.AsSpan().ContainsAnyExceptInRange('!', '~');
}
