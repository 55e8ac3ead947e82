using System.Text.Json.Serialization;

namespace DaprDynamo.Contracts.PublicApi;

/// <summary>The value of a new key.</summary>
public sealed record KeyCreateRequest
{
    /// <summary>Any JSON value.</summary>
    public required RawJson Value { get; init; }
}

/// <summary>A value that replaces the values that were read.</summary>
public sealed record KeyPutRequest
{
    /// <summary>Any JSON value.</summary>
    public required RawJson Value { get; init; }

    /// <summary>The vector clock from the last read of the key. Not required for a conditional write or an overwrite.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Clock { get; init; }
}

/// <summary>
/// Several values that replace all of a key's values and become its siblings. The request must be conditional or an overwrite.
/// </summary>
/// <remarks>Send it with the content type <see cref="KeyApi.SiblingsMediaType"/>.</remarks>
public sealed record KeySiblingsRequest
{
    /// <summary>From 1 to 1,024 values.</summary>
    public required IReadOnlyList<SiblingRequest> Siblings { get; init; }
}

/// <summary>One of several values that are written to a key together.</summary>
public sealed record SiblingRequest
{
    /// <summary>Any JSON value.</summary>
    public required RawJson Value { get; init; }

    /// <summary>The value's time to live: seconds, or an RFC 3339 time. Omit it if the value never expires.</summary>
    [JsonPropertyName(KeyApi.TimeToLiveParameter)]
    [JsonConverter(typeof(NumberOrStringConverter))]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? TimeToLive { get; init; }
}

/// <summary>Operations on keys, which are independent unless the batch is atomic.</summary>
public sealed record KeyBatchRequest
{
    /// <summary>True for a transaction: all operations take effect, or none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Atomic { get; init; }

    /// <summary>From 1 to 1,000 operations, or to 10,000 in a transaction.</summary>
    public required IReadOnlyList<BatchOperationRequest> Operations { get; init; }
}

/// <summary>
/// One operation of a batch. Set one of <c>get</c>, <c>create</c>, <c>put</c>, <c>patch</c>, <c>delete</c> and <c>check</c> to the key.
/// The other properties work like the options of a single-key request.
/// </summary>
/// <remarks>Nodes reject a null key, clock or condition, so null properties are omitted whatever the serializer's options.</remarks>
public sealed record BatchOperationRequest
{
    /// <summary>The key to read.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Get { get; init; }

    /// <summary>The key to create.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Create { get; init; }

    /// <summary>The key whose values to replace.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Put { get; init; }

    /// <summary>The key to delete.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Delete { get; init; }

    /// <summary>The key whose condition must be met. Only a transaction can contain a check.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Check { get; init; }

    /// <summary>The value to write: any JSON value.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public RawJson Value { get; init; }

    /// <summary>The vector clock from an earlier read of the key. It identifies the values to replace or delete.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Clock { get; init; }

    /// <summary>A condition, written like the <c>If-Match</c> header: <c>*</c>, or ETags with their quotation marks.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? IfMatch { get; init; }

    /// <summary>A condition, written like the <c>If-None-Match</c> header: <c>*</c>, or ETags with their quotation marks.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? IfNoneMatch { get; init; }

    /// <summary><c>strong</c> for a linearizable read.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Consistency { get; init; }

    /// <summary>
    /// The time to live, as in the <c>ttl</c> parameter: seconds, an RFC 3339 time on a write, <c>keep</c> on a put, or a JSON Pointer on a
    /// get.
    /// </summary>
    /// <remarks>Nodes also accept the seconds as a JSON number. This property writes a string, and reads both.</remarks>
    [JsonPropertyName(KeyApi.TimeToLiveParameter)]
    [JsonConverter(typeof(NumberOrStringConverter))]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? TimeToLive { get; init; }

    /// <summary>Makes a conditional write or an overwrite safe to retry. It overrides the batch's <c>Idempotency-Key</c> header.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? IdempotencyKey { get; init; }

    /// <summary>True for a linearizable write that replaces all values or creates the key.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public bool? Overwrite { get; init; }

    /// <summary>The number of nodes that must respond, 1 or more.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? Quorum { get; init; }

    /// <summary>The key whose value to change in place. Also set either <c>jsonPatch</c> or <c>mergePatch</c>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Patch { get; init; }

    /// <summary>A JSON Patch (RFC 6902): an array of operations, which may include <c>increment</c>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public RawJson JsonPatch { get; init; }

    /// <summary>A JSON Merge Patch (RFC 7396).</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public RawJson MergePatch { get; init; }

    /// <summary>True to let a patch create a missing key, like the parameter <c>create</c> of a single patch.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public bool? CreateIfMissing { get; init; }

    /// <summary>A time to live that applies only if the patch creates the key: seconds, or an RFC 3339 time.</summary>
    [JsonPropertyName(PatchApi.InitialTimeToLiveParameter)]
    [JsonConverter(typeof(NumberOrStringConverter))]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? InitialTimeToLive { get; init; }

    /// <summary>
    /// The W3C trace ID under which the portal shows the operation: 32 lowercase hexadecimal digits. A transaction rejects it.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? TraceId { get; init; }

    /// <summary>
    /// True to make a patch return the new value, unless the response's 4 MiB of values are used up. A transaction rejects it.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public bool? ReturnValue { get; init; }
}
