using System.Text.Json.Serialization;

namespace DaprDynamo.Contracts.PublicApi;

/// <summary>The key's values and their clock. A key can have several values after concurrent writes.</summary>
/// <remarks>
/// This is the body of a successful <c>GET</c>, and the base of every other response that describes a key. The properties are nullable
/// because those responses omit some of them.
/// </remarks>
public record KeyStateResponse
{
    /// <summary>The key's values. There are several (siblings) after concurrent writes.</summary>
    public IReadOnlyList<RawJson>? Value { get; init; }

    /// <summary>Opaque vector clock. Send it with the next write to replace these values.</summary>
    public string? Clock { get; init; }

    /// <summary>The time when the key's last value expires. Absent if any of the values never expires.</summary>
    public DateTimeOffset? ExpiresAt { get; init; }

    /// <summary>
    /// The key's ETag, including the quotation marks. Unlike the header, it is not weakened by a compressing proxy. Absent if the key has
    /// no value, or if a write left it with siblings.
    /// </summary>
    [JsonPropertyName("etag")]
    public string? ETag { get; init; }
}

/// <summary>
/// The result of a write. After a delete, the response includes <c>value</c> and <c>clock</c> only if some of the key's values remain.
/// </summary>
public sealed record KeyWriteResponse : KeyStateResponse
{
    /// <summary>A description of the result.</summary>
    public required string Message { get; init; }
}

/// <summary>The key after a patch. <c>value</c> is absent if the patch was retried, and the key has changed since it was applied.</summary>
public sealed record KeyPatchResponse : KeyStateResponse
{
    /// <summary>The exact number that each increment has produced, in order.</summary>
    public required IReadOnlyList<RawJson> Incremented { get; init; }
}

/// <summary>A key and its values, in a list that was requested with <c>values=true</c>.</summary>
public sealed record KeyEntryResponse : KeyStateResponse
{
    /// <summary>The key.</summary>
    public required string Key { get; init; }

    /// <summary>
    /// For each value, when it expires, or null if it never does. Absent if the key has only one value, or if no value expires.
    /// </summary>
    public IReadOnlyList<DateTimeOffset?>? Expiries { get; init; }
}

/// <summary>One page of keys, in the order of their UTF-8 bytes.</summary>
/// <typeparam name="TKey"><see cref="string"/>, or <see cref="KeyEntryResponse"/> in a list with values.</typeparam>
public record KeyPageResponse<TKey>
{
    /// <summary>The keys, as strings. With <c>values=true</c>, each item is instead an object with the key and its values.</summary>
    public required IReadOnlyList<TKey> Keys { get; init; }

    /// <summary>With <c>entries=true</c>, the keys with their values. <c>keys</c> is then empty.</summary>
    public IReadOnlyList<KeyEntryResponse>? Entries { get; init; }

    /// <summary>Send this value as <c>after</c> to get the next page. Null if there are no more keys.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.Never)]
    public required string? Next { get; init; }

    /// <summary>Returned only on the first page. To watch for changes made after this listing, send this event ID as <c>from</c>.</summary>
    public string? ChangesFrom { get; init; }

    /// <summary>Present only if the node has honored <c>allReplicas=true</c>.</summary>
    public ReplicaCoverageResponse? Coverage { get; init; }

    /// <summary>
    /// The folders, each ending with the delimiter. Their keys are not listed. Present only if the node has honored <c>delimiter</c>.
    /// </summary>
    public IReadOnlyList<string>? Prefixes { get; init; }

    /// <summary>
    /// For each key, the total size of its stored values in bytes. Present only if the node has honored <c>sizes=true</c>.
    /// </summary>
    public IReadOnlyList<long>? Sizes { get; init; }

    /// <summary>Present only if the node has honored <c>start</c>, <c>end</c> or <c>reverse=true</c>.</summary>
    public KeyRangeResponse? Range { get; init; }

    /// <summary>With <c>count=true</c>, the number of keys up to <c>next</c>. <c>keys</c> is then empty.</summary>
    public long? Count { get; init; }

    /// <summary>True in a page of keys with <c>filter</c>. A client of release 0.8.0 rejects such a page without it.</summary>
    public bool? Filtered { get; init; }

    /// <summary>With <c>filter</c>, true if every replica has used an index, and false if any had to scan all values.</summary>
    public bool? Indexed { get; init; }

    /// <summary>With <c>filter</c>, a path whose index would serve it, such as <c>@.site</c>. Absent if no index can.</summary>
    public string? IndexablePath { get; init; }
}

/// <summary>The bounds and the direction that a node has applied to a list.</summary>
public sealed record KeyRangeResponse
{
    /// <summary>The lowest key of the range. Absent if the list has no such bound.</summary>
    public string? Start { get; init; }

    /// <summary>The lowest key above the range. Absent if the list has no such bound.</summary>
    public string? End { get; init; }

    /// <summary>Whether the keys are in descending order.</summary>
    public required bool Reverse { get; init; }
}

/// <summary>One page of keys, in the order of their UTF-8 bytes.</summary>
public sealed record KeyNamePageResponse : KeyPageResponse<string>;

/// <summary>One page of keys with their values, in the order of the keys' UTF-8 bytes.</summary>
public sealed record KeyEntryPageResponse : KeyPageResponse<KeyEntryResponse>;

/// <summary>
/// What a page that was requested with <c>allReplicas=true</c> could not read. If both lists are empty and both counts are 0, the page
/// reflects every write that was acknowledged before the request.
/// </summary>
public sealed record ReplicaCoverageResponse
{
    /// <summary>The cluster's unique ID. If it changes between pages, another cluster has taken over the address.</summary>
    public required string ClusterId { get; init; }

    /// <summary>The IDs of the members that did not respond, or could not serve their data. The page was built without them.</summary>
    public required IReadOnlyList<string> UnreadNodes { get; init; }

    /// <summary>
    /// The number of writes, to any keys, that members held for other replicas (hints) just before the page was read. The page may lack
    /// these writes.
    /// </summary>
    public required long PendingHints { get; init; }

    /// <summary>
    /// The number of records, with any keys, that were corrupt and that no replica could restore. Their keys are missing as if deleted.
    /// Each member counts its own until an operator acknowledges them.
    /// </summary>
    public long LostRecords { get; init; }

    /// <summary>
    /// A count of the transactions that have written several keys, with any prefix, taken before the page was read. If it grows during a
    /// listing, the listing may show only part of one. A restart lowers it.
    /// </summary>
    public long TransactionsBefore { get; init; }

    /// <summary>The same count, taken after the page was read.</summary>
    public long TransactionsAfter { get; init; }

    /// <summary>Whether all replicas of some partition are among the unread nodes, so that its keys are missing from the page.</summary>
    public required bool HasUnreadPartitions { get; init; }

    /// <summary>
    /// A key that none of its replicas could read, for example because its record is corrupt; null if there is none. The page then has no
    /// entries, and the next page starts after this key.
    /// </summary>
    public string? UnreadKey { get; init; }

    /// <summary>
    /// Whether other clients' requests were piling up at the node when it finished the page. A caller that can wait should do so before the
    /// next page, or those requests may be rejected.
    /// </summary>
    public bool IsNodeBusy { get; init; }
}

/// <summary>The result of a delete by prefix.</summary>
public sealed record PrefixDeleteResponse
{
    /// <summary>A description of the result.</summary>
    public required string Message { get; init; }

    /// <summary>The number of keys that this request deleted, or counted in a dry run.</summary>
    public required long Count { get; init; }

    /// <summary>If not null, more keys may remain: send the request again with this value as <c>after</c>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.Never)]
    public required string? Next { get; init; }
}
