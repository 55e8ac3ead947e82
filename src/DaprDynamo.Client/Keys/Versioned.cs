using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Client;

/// <summary>A key's values and version at the time of a read or write.</summary>
/// <typeparam name="T">The type of the values.</typeparam>
/// <param name="Siblings">
/// The key's values: empty if the key has no value, and more than one if concurrent writes have not been merged.
/// </param>
/// <param name="Clock">
/// An opaque version (a vector clock) that identifies these values; null if no version is available. Pass the clock to <c>PutAsync</c> or
/// <c>DeleteAsync</c> to replace or delete exactly these values.
/// </param>
/// <param name="Coordinator">The ID of the node that coordinated the request; null if the response did not include it.</param>
public sealed record Versioned<T>(IReadOnlyList<T> Siblings, string? Clock, string? Coordinator)
{
    /// <summary>
    /// The ETag of these values, including its quotation marks, for conditional writes such as
    /// <c>TryReplaceAsync</c>. Null if the key has no value. Also null in the result of an unconditional write that
    /// left the key with several values.
    /// </summary>
    public string? ETag { get; init; }

    /// <summary>When the last of the values expires; null if any value never expires, or the key has no value.</summary>
    public DateTimeOffset? ExpiresAt { get; init; }

    /// <summary>Whether the key has a value.</summary>
    public bool Exists => Siblings.Count > 0;

    /// <summary>Whether the key has several concurrent values (siblings) that need to be merged.</summary>
    public bool HasConflict => Siblings.Count > 1;

    /// <summary>The key's only value.</summary>
    /// <exception cref="InvalidOperationException">The key has no value, or more than one.</exception>
    public T Value => Siblings.Count switch
    {
        1 => Siblings[0],
        0 => throw new InvalidOperationException("The key has no value. Check Exists before you read Value."),
        _ => throw new InvalidOperationException(
            $"The key has {Siblings.Count} concurrent values. Read them from Siblings, or merge them with MergeAsync."),
    };

    /// <summary>
    /// Creates an instance from deserialized values, and the vector clock and expiry that a response reported for the key.
    /// </summary>
    internal static Versioned<T> From(IReadOnlyList<T> values, KeyStateResponse state, string? etag, string? coordinator) =>
        new(values, state.Clock, coordinator) { ETag = etag, ExpiresAt = state.ExpiresAt };
}

/// <summary>The result of creating a key.</summary>
/// <typeparam name="T">The type of the values.</typeparam>
/// <param name="Created">True if the value was written; false if the key already had a value.</param>
/// <param name="Current">The value that was written or, if the key already existed, its current values.</param>
public sealed record CreateResult<T>(bool Created, Versioned<T> Current);

/// <summary>The result of a compare-and-swap.</summary>
/// <typeparam name="T">The type of the values.</typeparam>
/// <param name="Replaced">True if the value was written; false if the ETag did not match.</param>
/// <param name="Current">
/// The value that was written or, if the ETag did not match, the key's current values (none if it was deleted).
/// </param>
public sealed record ReplaceResult<T>(bool Replaced, Versioned<T> Current);
