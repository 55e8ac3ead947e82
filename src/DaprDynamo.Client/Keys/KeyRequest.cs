using System.Globalization;
using System.Net.Http.Headers;
using System.Text.Json;
using DaprDynamo.Client.Http;
using DaprDynamo.Client.Routing;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Client.Keys;

/// <summary>
/// An immutable request of the key API. Each attempt creates a new HTTP message from it, or includes it in a batch as one operation.
/// </summary>
/// <param name="Method">The HTTP method.</param>
/// <param name="Key">The key. A request for several keys has the one by which it is routed, or else an empty one.</param>
/// <param name="Quorum">The number of replicas that must respond; null for the cluster's default.</param>
internal sealed record KeyRequest(HttpMethod Method, string Key, int? Quorum)
{
    /// <summary>
    /// The URL path and query of a request for many keys (a key listing, a batch or a delete by prefix); null if the request is for one
    /// key.
    /// </summary>
    internal string? MultiKeyPathAndQuery { get; init; }

    /// <summary>The operations of a batch; null for any other request.</summary>
    internal KeyBatchRequest? Batch { get; init; }

    /// <summary><see cref="Batch"/> as JSON; null if each attempt serializes it.</summary>
    internal byte[]? BatchJson { get; init; }

    /// <summary>The distinct keys that a transaction writes; empty for other requests.</summary>
    internal IReadOnlyList<string> WrittenKeys { get; init; } = [];

    /// <summary>The values of a write that sets several siblings; null for any other request.</summary>
    internal KeySiblingsRequest? Siblings { get; init; }

    /// <summary>The value to write, or the patch to apply; the default if the request has neither.</summary>
    internal RawJson Value { get; init; }

    /// <summary>The vector clock that identifies the values to replace or delete; null to send none.</summary>
    internal string? Clock { get; init; }

    /// <summary>Whether the read is a transaction's check, which returns nothing.</summary>
    internal bool IsCheck { get; init; }

    /// <summary>Whether the read is linearizable.</summary>
    internal bool IsStrongRead { get; init; }

    /// <summary>Whether the write replaces all current values, without a clock or a condition.</summary>
    internal bool IsOverwrite { get; init; }

    /// <summary>
    /// The <c>ttl</c> query parameter: a number of seconds, a time, <see cref="KeyApi.KeepEnd"/> to keep the current expiry, or a JSON
    /// Pointer to a number of seconds in the stored value. Null to omit the parameter.
    /// </summary>
    internal string? TimeToLive { get; init; }

    internal bool IsPatch => Method == HttpMethod.Patch;

    internal bool IsMergePatch { get; init; }

    /// <summary>Whether a patch may create its key.</summary>
    internal bool CreatesIfMissing { get; init; }

    /// <summary>The time to live, in seconds, of a key that a patch creates; null to omit the parameter.</summary>
    internal string? InitialTimeToLive { get; init; }

    /// <summary>The ETag that the key must have, or <c>*</c> if the key must exist; null for no such condition.</summary>
    internal EntityTagHeaderValue? IfMatch { get; init; }

    /// <summary>The ETag that the key must not have, or <c>*</c> if the key must not exist; null for no such condition.</summary>
    internal EntityTagHeaderValue? IfNoneMatch { get; init; }

    /// <summary>How many seconds a long poll waits for a change; 0 if the request is not a long poll.</summary>
    internal int WaitSeconds { get; init; }

    /// <summary>The key by which the store deduplicates retries of this write; null if the write is not retried.</summary>
    internal string? IdempotencyKey { get; init; }

    /// <summary>Whether the request must get no idempotency key, and so must not be sent again after an unknown outcome.</summary>
    internal bool SkipsReceipt { get; init; }

    /// <summary>When the caller gives up, so that a write must not be applied later; null if only the timeout applies.</summary>
    internal DateTimeOffset? Deadline { get; init; }

    /// <summary>Whether the request repeats writes that have missed their limit, so that its own limit is the whole timeout.</summary>
    internal bool WasTooLate { get; init; }

    /// <summary>The prefix of the keys that the request deletes; null unless it deletes a range.</summary>
    internal string? DeletedPrefix { get; init; }

    /// <summary>Whether the request renews or releases a lock. With its ETag, it cannot affect a later value.</summary>
    internal bool IsForHeldLock { get; init; }

    /// <summary>
    /// The error types (see <see cref="ProblemTypes"/>) that the caller handles itself. A response with one of these errors is returned
    /// immediately instead of being retried.
    /// </summary>
    internal IReadOnlyList<string> ProblemTypesHandledByCaller { get; init; } = [];

    /// <summary>Whether the request fails over only to nodes that are not known to be down, as long as there are any.</summary>
    internal bool SkipsDownNodes { get; init; }

    /// <summary>Whether the request only reads although its method is not GET: a dry run, or a batch of reads.</summary>
    internal bool IsReadOnlyDespiteMethod { get; init; }

    /// <summary>
    /// Whether the request cannot change anything. False for a read with a TTL, because such a read extends the key's expiry.
    /// </summary>
    internal bool IsReadOnly => IsReadOnlyDespiteMethod || (Method == HttpMethod.Get && TimeToLive is null);

    /// <summary>Whether the request is a read that extends its key's expiry.</summary>
    internal bool IsRenewal => Method == HttpMethod.Get && TimeToLive is not null;

    /// <summary>Whether the request is a renewal or contains one. The store does not deduplicate those.</summary>
    internal bool HasRenewals => IsRenewal || (Batch is { Atomic: not true } && Batch.Operations.Any(IsRenewalInBatch));

    /// <summary>The keys that a request can change, unless it <see cref="IsReadOnly"/>.</summary>
    internal WriteScope Scope => this switch
    {
        { DeletedPrefix: { } prefix } => new([], prefix),
        { Batch.Operations: var operations } => new([.. operations.Select(ChangedKeyOf).OfType<string>()]),
        _ => new([Key], OnlyRenews: IsRenewal),
    };

    /// <summary>How much later than that of a single write the limit of an attempt is, because a node works through many keys.</summary>
    internal TimeSpan ExtraLimit => DeletedPrefix is null
        ? TimeSpan.FromMilliseconds(KeyApi.TransactionTimeoutMsPerOperation * (Batch?.Operations.Count ?? 0))
        : AbandonedWrites.DefaultAttemptTime;

    /// <summary>Whether this is a conditional write, an overwrite or a patch. The store deduplicates retries of these only.</summary>
    internal bool IsLinearizableWrite =>
        Method != HttpMethod.Get && (IfMatch is not null || IfNoneMatch is not null || IsOverwrite || IsPatch);

    /// <summary>How much longer than an ordinary request this one may take, as a long poll or a large transaction.</summary>
    internal TimeSpan ExtraTimeout => Batch is { Atomic: true }
        ? TimeSpan.FromMilliseconds(KeyApi.TransactionTimeoutMsPerOperation * Batch.Operations.Count)
        : TimeSpan.FromSeconds(WaitSeconds);

    private string? Consistency => IsStrongRead ? KeyApi.StrongConsistency : null;

    /// <summary>Creates a request that reads a key with the given consistency level.</summary>
    /// <exception cref="ArgumentOutOfRangeException">The consistency level is not defined.</exception>
    internal static KeyRequest Read(string key, ReadConsistency consistency, int? quorum) => consistency switch
    {
        ReadConsistency.Eventual => new(HttpMethod.Get, key, quorum),
        ReadConsistency.Strong => new(HttpMethod.Get, key, quorum) { IsStrongRead = true },
        _ => throw new ArgumentOutOfRangeException(nameof(consistency), consistency, "The consistency level must be Eventual or Strong."),
    };

    /// <exception cref="ArgumentException"><paramref name="ttl"/> is <see cref="ValueExpiry.Keep"/>.</exception>
    internal static KeyRequest Create(string key, RawJson value, int? quorum, ValueExpiry? ttl) => ttl == ValueExpiry.Keep
        ? throw new ArgumentException("A new key has no expiry to keep.", nameof(ttl))
        : new(HttpMethod.Post, key, quorum) { Value = value, TimeToLive = ttl?.TtlParameter };

    internal static KeyRequest Put(string key, RawJson value, string? clock, int? quorum, ValueExpiry? ttl) =>
        new(HttpMethod.Put, key, quorum) { Value = value, Clock = clock, TimeToLive = (ttl ?? ValueExpiry.Keep).TtlParameter };

    internal static KeyRequest Delete(string key, string? clock, int? quorum) => new(HttpMethod.Delete, key, quorum) { Clock = clock };

    internal static KeyRequest CreateIfAbsent(string key, RawJson value, int? quorum, ValueExpiry? ttl) =>
        Create(key, value, quorum, ttl) with { IfNoneMatch = EntityTagHeaderValue.Any };

    internal static KeyRequest ReplaceIfMatch(string key, RawJson value, EntityTagHeaderValue tag, int? quorum, ValueExpiry? ttl) =>
        new(HttpMethod.Put, key, quorum) { Value = value, IfMatch = tag, TimeToLive = (ttl ?? ValueExpiry.Keep).TtlParameter };

    internal static KeyRequest DeleteIfMatch(string key, EntityTagHeaderValue tag, int? quorum) =>
        new(HttpMethod.Delete, key, quorum) { IfMatch = tag };

    internal static KeyRequest Overwrite(string key, RawJson value, int? quorum, ValueExpiry? ttl) =>
        new(HttpMethod.Put, key, quorum) { Value = value, IsOverwrite = true, TimeToLive = ttl?.TtlParameter };

    /// <exception cref="ArgumentException">An option is invalid.</exception>
    internal static KeyRequest Patch(string key, KeyPatch patch, PatchOptions? options, ValueJson values)
    {
        if (options is { InitialTtl: not null, CreateIfMissing: not true })
        {
            throw new ArgumentException("InitialTtl applies only to a new key, so it needs CreateIfMissing.", nameof(options));
        }

        if (options is { SkipReceipt: true, IdempotencyKey: not null })
        {
            throw new ArgumentException("An IdempotencyKey needs a receipt, so it cannot be combined with SkipReceipt.", nameof(options));
        }

        if (options is { CreateIfMissing: true })
        {
            patch.ThrowIfCannotCreate(values);
        }

        ThrowIfInvalidIdempotencyKey(options?.IdempotencyKey, nameof(options));
        return new(HttpMethod.Patch, key, options?.Quorum)
        {
            Value = patch.Serialize(values),
            IsMergePatch = patch.IsMergePatch,
            CreatesIfMissing = options?.CreateIfMissing == true,
            TimeToLive = Keys.TimeToLive.Of(options?.Ttl),
            InitialTimeToLive = Keys.TimeToLive.Of(options?.InitialTtl),
            IfMatch = options?.ETag is { } etag ? EntityTags.Parse(etag) : null,
            IdempotencyKey = options?.IdempotencyKey,
            SkipsReceipt = options?.SkipReceipt == true,
        };
    }

    internal static void ThrowIfInvalidIdempotencyKey(string? text, string parameterName)
    {
        if (text is not null && !PatchOptions.IsValidIdempotencyKey(text))
        {
            throw new ArgumentException(
                $"IdempotencyKey must have 1 to {KeyApi.MaxIdempotencyKeyLength} printable ASCII characters, and no spaces.",
                parameterName);
        }
    }

    /// <summary>
    /// Returns the request to send in a retry. For a long poll, the time that has already elapsed is subtracted from the wait.
    /// </summary>
    internal KeyRequest WithRemainingLongPollWait(TimeSpan elapsed) =>
        WaitSeconds == 0 ? this : this with { WaitSeconds = LongPoll.RemainingSeconds(WaitSeconds, elapsed) };

    /// <summary>Converts the request into an operation of a batch.</summary>
    internal BatchOperationRequest ToBatchOperation(string? traceId = null, bool returnsValue = false) => new()
    {
        TraceId = traceId,
        ReturnValue = returnsValue ? true : null,
        Get = Method == HttpMethod.Get && !IsCheck ? Key : null,
        Check = IsCheck ? Key : null,
        Create = Method == HttpMethod.Post ? Key : null,
        Put = Method == HttpMethod.Put ? Key : null,
        Delete = Method == HttpMethod.Delete ? Key : null,
        Patch = IsPatch ? Key : null,
        Value = IsPatch ? default : Value,
        JsonPatch = IsPatch && !IsMergePatch ? Value : default,
        MergePatch = IsMergePatch ? Value : default,
        CreateIfMissing = CreatesIfMissing ? true : null,
        InitialTimeToLive = InitialTimeToLive,
        Clock = Clock,
        IfMatch = IfMatch?.ToString(),
        IfNoneMatch = IfNoneMatch?.ToString(),
        Consistency = Consistency,
        TimeToLive = TimeToLive,
        IdempotencyKey = IdempotencyKey,
        Overwrite = IsOverwrite ? true : null,
        Quorum = Quorum,
    };

    /// <summary>Creates the HTTP message for one attempt.</summary>
    /// <param name="store">The address of the node or the portal.</param>
    /// <param name="bearerToken">The token to send; null to send none.</param>
    /// <param name="extendsLimits">See <see cref="NodeSender.ExtendsLimits"/>.</param>
    internal HttpRequestMessage ToHttpRequestMessage(Uri store, string? bearerToken, bool extendsLimits)
    {
        var message =
            new HttpRequestMessage(Method, store.AppendPath(MultiKeyPathAndQuery ?? CreateKeyAddress())) { Content = CreateContent() };
        message.AddClientHeaders(bearerToken);
        if (IfMatch is not null)
        {
            message.Headers.IfMatch.Add(IfMatch);
        }

        if (IfNoneMatch is not null)
        {
            message.Headers.IfNoneMatch.Add(IfNoneMatch);
        }

        if (IdempotencyKey is not null)
        {
            message.Headers.Add(KeyApi.IdempotencyKeyHeader, IdempotencyKey);
        }

        // A write of siblings copies a key, so every client accepts all values that a key can hold.
        if ((extendsLimits || Siblings is not null) && MayExceedDefaultLimits(message.Content))
        {
            message.Headers.TryAddWithoutValidation(KeyApi.LimitsHeader, KeyApi.ExtendedLimits);

            // A server that rejects such a body unread may close the connection during the upload, which leaves the outcome unknown.
            message.Headers.ExpectContinue = true;
        }

        return message;
    }

    // Creates a JSON request body from a byte array, so that it is sent with a Content-Length instead of chunked. A Dapr sidecar does not
    // retry a chunked body, and silently truncates a long one.
    private static ByteArrayContent JsonContent(byte[] json, string mediaType = "application/json") =>
        new(json) { Headers = { ContentType = new MediaTypeHeaderValue(mediaType) } };

    private static bool IsRenewalInBatch(BatchOperationRequest operation) => operation is { Get: not null, TimeToLive: not null };

    private static string? ChangedKeyOf(BatchOperationRequest operation) =>
        IsRenewalInBatch(operation) ? operation.Get : operation.Put ?? operation.Create ?? operation.Delete ?? operation.Patch;

    private static bool IsLarge(RawJson value) => value.Utf8.Length > KeyApi.MaxValueSizeBytes;

    private bool MayExceedDefaultLimits(HttpContent? body) => (Batch, Siblings) switch
    {
        ({ Operations: var operations }, _) =>
            body!.Headers.ContentLength > KeyApi.MaxBatchSizeBytes || operations.Any(static operation => IsLarge(operation.Value)),
        (_, { Siblings: var siblings }) => siblings.Any(static sibling => IsLarge(sibling.Value)),
        _ => IsLarge(Value),
    };

    private string CreateKeyAddress() => KeyAddress.Of(
        Key,
        (KeyApi.QuorumParameter, Quorum?.ToString(CultureInfo.InvariantCulture)),
        (KeyApi.ClockParameter, Method == HttpMethod.Delete ? Clock : null),
        (KeyApi.ConsistencyParameter, Consistency),
        (KeyApi.OverwriteParameter, IsOverwrite ? "true" : null),
        (KeyApi.TimeToLiveParameter, TimeToLive),
        (PatchApi.CreateParameter, CreatesIfMissing ? "true" : null),
        (PatchApi.InitialTimeToLiveParameter, InitialTimeToLive),
        (KeyApi.WaitParameter, WaitSeconds > 0 ? WaitSeconds.ToString(CultureInfo.InvariantCulture) : null));

    private HttpContent? CreateContent()
    {
        if (Batch is not null)
        {
            return JsonContent(BatchJson ?? JsonSerializer.SerializeToUtf8Bytes(Batch, ApiJson.Context.KeyBatchRequest));
        }

        if (Siblings is not null)
        {
            return JsonContent(JsonSerializer.SerializeToUtf8Bytes(Siblings, ApiJson.Context.KeySiblingsRequest), KeyApi.SiblingsMediaType);
        }

        if (Method == HttpMethod.Post && MultiKeyPathAndQuery is null)
        {
            var create = new KeyCreateRequest { Value = Value };
            return JsonContent(JsonSerializer.SerializeToUtf8Bytes(create, ApiJson.Context.KeyCreateRequest));
        }

        if (IsPatch)
        {
            return JsonContent(Value.Utf8.ToArray(), IsMergePatch ? PatchApi.MergePatchMediaType : PatchApi.JsonPatchMediaType);
        }

        if (Method == HttpMethod.Put)
        {
            var put = new KeyPutRequest { Value = Value, Clock = Clock };
            return JsonContent(JsonSerializer.SerializeToUtf8Bytes(put, ApiJson.Context.KeyPutRequest));
        }

        return Method == HttpMethod.Get ? null : NodeRequests.EmptyBody();
    }
}
