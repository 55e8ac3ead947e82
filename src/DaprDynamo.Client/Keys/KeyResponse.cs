using System.Net;
using System.Net.Http.Headers;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using DaprDynamo.Client.Http;
using DaprDynamo.Client.Routing;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Client.Keys;

/// <summary>
/// The response to a request of the key API, or the result of one operation of a batch. A proxy or sidecar may have sent it instead of the
/// store.
/// </summary>
/// <param name="response">The status and headers.</param>
/// <param name="body">The buffered body; empty for an operation of a batch.</param>
/// <param name="error">The parsed body of an error; null for a success, or if the body is not JSON.</param>
/// <param name="isReadOnly">Whether the request could not change anything.</param>
/// <param name="followsUnknownAttempt">Whether another attempt of the same request may have been applied.</param>
internal sealed class KeyResponse(HttpResponseMessage response, byte[] body, ErrorBody? error, bool isReadOnly, bool followsUnknownAttempt)
    : IDisposable
{
    private KeyStateResponse? _state = error?.Problem;

    internal HttpStatusCode Status => response.StatusCode;

    /// <summary>The key's values, vector clock and expiry, as far as the body contains them; null if the body cannot be parsed.</summary>
    internal KeyStateResponse? State => _state ??= ResponseJson.ReadOrNull(body, ApiJson.Context.KeyStateResponse);

    /// <summary>The key's strong ETag; null if the response has none.</summary>
    internal EntityTagHeaderValue? Tag => EntityTags.Of(response, State?.ETag);

    /// <summary>Whether the store reported that the key has no value. Status 404 alone could also mean a wrong path.</summary>
    internal bool IsNotFound => IsProblem(HttpStatusCode.NotFound, ProblemTypes.NotFound);

    /// <summary>
    /// Classifies the response: whether it is a result, a rejection or an error, and whether a write may have been applied.
    /// </summary>
    internal Verdict Verdict => Verdict.Of(response, error);

    /// <summary>
    /// Whether it is unknown if the write was applied: either this response leaves that open, or it is a rejection and another attempt may
    /// have been applied. Always false for a read-only request.
    /// </summary>
    internal bool IsOutcomeUnknown => !isReadOnly && (Verdict.Outcome == OperationOutcome.Unknown || IsRejectionAfterUnknownOutcome);

    /// <summary>One of <see cref="ProblemTypes"/>; null unless the response is an error of the store.</summary>
    internal string? ProblemType => error?.ProblemType;

    /// <summary>How long to wait before a retry; null if the response has no <c>Retry-After</c> header.</summary>
    internal TimeSpan? RetryAfter => response.Headers.RetryAfter?.Delta;

    /// <summary>The time until the key's last value expires; null if the response contains no expiry.</summary>
    internal TimeSpan? ExpiresIn => _state switch
    {
        BatchOperationResponse { ExpiresIn: { } seconds } => TimeSpan.FromSeconds(seconds),
        _ when response.Headers.TryGetValues(KeyApi.ExpiresInHeader, out var values) && int.TryParse(values.First(), out var seconds) =>
            TimeSpan.FromSeconds(seconds),
        _ => null,
    };

    /// <summary>Whether this result was omitted because the batch's response was full. The operation can be sent again.</summary>
    internal bool IsOmittedFromBatch => IsProblem(HttpStatusCode.RequestEntityTooLarge, ProblemTypes.AnswerFull);

    /// <summary>The position of the operation whose condition or patch has rejected a transaction; null for any other response.</summary>
    internal int? RejectedOperationIndex => Verdict.Kind == VerdictKind.Result ? (error?.Problem as ProblemResponse)?.Operation : null;

    /// <summary>The number of keys that a delete by prefix had deleted before it failed; 0 for any other response.</summary>
    internal long CountBeforeFailure => (error?.Problem as ProblemResponse)?.Count ?? 0;

    /// <summary>The value of <see cref="KeyApi.ClientHeader"/>; null if it is absent.</summary>
    internal string? ClientName => response.Headers.TryGetValues(KeyApi.ClientHeader, out var values) ? values.FirstOrDefault() : null;

    /// <summary>Whether the store has ignored the <c>ttl</c> of a read, because the client has only read permission.</summary>
    internal bool IsRenewalSkipped => response.Headers.Contains(KeyApi.RenewalSkippedHeader);

    /// <summary>The node that has executed the request; null if the response does not name it.</summary>
    internal string? Coordinator { get; private init; }

    /// <summary>The limit of the request's attempts; null if it cannot affect a later value.</summary>
    internal WriteLimit? Limit { get; set; }

    /// <summary>
    /// Whether this response says "not applied" while another attempt of the same write has an unknown outcome. The write may then have
    /// taken effect despite this response.
    /// </summary>
    private bool IsRejectionAfterUnknownOutcome => followsUnknownAttempt && Verdict.IsRejection;

    private string Key { get; init; } = "";

    /// <summary>Parses a response whose body is already buffered. Errors in reading its values name <paramref name="key"/>.</summary>
    internal static async ValueTask<KeyResponse> ReadAsync(
        HttpResponseMessage response, string key, bool isReadOnly, bool followsUnknownAttempt, CancellationToken cancellationToken)
    {
        if (response is OperationResponseMessage operation)
        {
            return Of(operation, key, isReadOnly, followsUnknownAttempt);
        }

        var body = await response.Content.ReadAsByteArrayAsync(cancellationToken).ConfigureAwait(false);
        var error = response.IsSuccessStatusCode ? null : ErrorBody.Parse(body);
        var coordinator = response.Headers.TryGetValues(KeyApi.CoordinatorHeader, out var values) ? values.FirstOrDefault() : null;
        return new(response, body, error, isReadOnly, followsUnknownAttempt) { Coordinator = coordinator, Key = key };
    }

    /// <summary>Deserializes the body of a response with status 200.</summary>
    /// <exception cref="DaprDynamoException">The response has another status, or its body does not match the type.</exception>
    internal TBody ReadBody<TBody>(JsonTypeInfo<TBody> type)
        where TBody : class =>
        (Status == HttpStatusCode.OK ? ResponseJson.ReadOrNull(body, type) : null) ?? throw ToException();

    /// <summary>Returns the result of each operation of a batch, as if the operation had been a separate request.</summary>
    /// <exception cref="DaprDynamoException">The batch failed as a whole.</exception>
    internal IReadOnlyList<KeyResponse> ReadBatchResults(IReadOnlyList<KeyRequest> operations)
    {
        var results = TryReadOperationResults(operations.Count) ?? throw ToException();
        return [.. results.Zip(operations, ToBatchOperationResult)];
    }

    /// <returns>Null unless the response is that of an executed batch with this many operations.</returns>
    internal IReadOnlyList<BatchOperationResponse>? TryReadOperationResults(int count)
    {
        var results = Status == HttpStatusCode.OK ? ResponseJson.ReadOrNull(body, ApiJson.Context.KeyBatchResponse)?.Results : null;
        return results?.Count == count ? results : null;
    }

    /// <summary>Copies the response, for one of several callers that shared the request.</summary>
    internal HttpResponseMessage CopyMessage() => new(Status)
    {
        Content = new ByteArrayContent(body) { Headers = { ContentType = response.Content.Headers.ContentType } },
        Headers = { RetryAfter = response.Headers.RetryAfter },
    };

    /// <summary>Returns the key's values without deserializing them.</summary>
    /// <exception cref="DaprDynamoException">The body has no list of values.</exception>
    internal IReadOnlyList<RawJson> ReadRawValues() => State?.Value ?? throw ToException();

    /// <summary>
    /// Deserializes the key's values and version from the response to a read, or to a conditional write whose condition failed.
    /// </summary>
    internal Versioned<T> Read<T>(JsonSerializerOptions json) =>
        ToVersioned(Deserialize<T>(Key, ReadRawValues(), json), State, Tag?.ToString());

    /// <summary>Deserializes the values and version of one entry in this response, which is a page of a key listing.</summary>
    internal Versioned<T> ReadEntry<T>(KeyEntryResponse entry, JsonSerializerOptions json) =>
        ToVersioned(Deserialize<T>(entry.Key, entry.Value ?? throw ToException(), json), entry, entry.ETag);

    /// <summary>Like <see cref="ReadEntry"/>, without deserializing the values.</summary>
    internal Versioned<RawJson> ReadRawEntry(KeyEntryResponse entry) => ToVersioned(entry.Value ?? throw ToException(), entry, entry.ETag);

    /// <summary>Returns the value that a successful write stored, with the version from this response.</summary>
    internal Versioned<T> ToWriteResult<T>(T value) => ToVersioned([value], State, Tag?.ToString());

    /// <summary>Returns the value that a transaction wrote. It has no version if a later operation has replaced it.</summary>
    internal Versioned<T> ToTransactionWriteResult<T>(T value) => Versioned<T>.From([value], State!, Tag?.ToString(), Coordinator);

    /// <summary>Returns a key's values and version from the response to a read, without deserializing the values.</summary>
    internal Versioned<RawJson> ToRawGetResult() =>
        IsNotFound ? ToEmptyResult<RawJson>() : ToVersioned(ReadRawValues(), State, Tag?.ToString());

    /// <summary>Returns the siblings that a successful write stored, with the version from this response.</summary>
    /// <exception cref="DaprDynamoException">The write failed.</exception>
    internal Versioned<T> ToSiblingsWriteResult<T>(IReadOnlyList<SiblingValue<T>> siblings) =>
        Status is HttpStatusCode.OK or HttpStatusCode.Created
            ? ToVersioned<T>([.. siblings.Select(static sibling => sibling.Value)], State, Tag?.ToString())
            : throw ToException();

    /// <summary>Returns the result of a patch that was applied, or rejected for any reason.</summary>
    /// <exception cref="DaprDynamoException">The request failed.</exception>
    internal PatchResult ToPatchResult(JsonSerializerOptions json) => error?.Problem switch
    {
        null => ToAppliedPatchResult(json),
        { Type: ProblemTypes.NotFound } => new() { Reason = PatchResult.NotFoundReason },
        { Type: ProblemTypes.ConditionFailed } => new() { Reason = PatchResult.ConditionFailedReason, ExpiresIn = ExpiresIn },
        { Type: ProblemTypes.PatchFailed or ProblemTypes.TooLarge, Reason: { } reason } problem =>
            new() { Reason = reason, PatchOperation = problem.PatchOperation, ExpiresIn = ExpiresIn },
        _ => throw ToException(),
    };

    /// <summary>Returns the result for a key that has no value.</summary>
    internal Versioned<T> ToEmptyResult<T>() => new([], null, Coordinator);

    /// <summary>Returns this response if the caller expects it. Otherwise disposes of it, and throws its exception.</summary>
    internal KeyResponse ThrowUnless(bool isExpected)
    {
        if (isExpected)
        {
            return this;
        }

        using (this)
        {
            throw ToException();
        }
    }

    /// <summary>Creates the exception for a response that is an error, or is not what the caller expected.</summary>
    internal DaprDynamoException ToException()
    {
        var failure = ExceptionFactory.From(response, error ?? ErrorBody.Parse(body));
        if (response is OperationResponseMessage { TraceId: { } traceId })
        {
            failure.SetTraceId(traceId);
        }

        if (isReadOnly)
        {
            failure.SetOutcome(OperationOutcome.NotApplied);
        }
        else if (IsRejectionAfterUnknownOutcome)
        {
            failure.SetOutcome(OperationOutcome.Unknown);
            failure.SetMessage($"An earlier attempt may have taken effect, and the retry failed: {failure.Message}");
        }

        return failure;
    }

    /// <summary>
    /// Throws if the store ignored a read's request to extend the key's expiry. The store does that if the client has only read permission.
    /// </summary>
    /// <exception cref="DaprDynamoRequestException">The key has a value, and its expiry was not extended.</exception>
    internal void ThrowIfTtlRenewalSkipped()
    {
        if (Status is not (HttpStatusCode.OK or HttpStatusCode.NotModified)
            || !response.Headers.TryGetValues(KeyApi.RenewalSkippedHeader, out var reasons))
        {
            return;
        }

        throw new DaprDynamoRequestException(
            $"The renewal was skipped ({reasons.First()}), because this client may only read. "
            + "Connect to a node, or as an operator to a portal that is not read-only.",
            HttpStatusCode.Forbidden)
        {
            ProblemType = ProblemTypes.Forbidden,
            Outcome = followsUnknownAttempt ? OperationOutcome.Unknown : OperationOutcome.NotApplied,
        };
    }

    /// <inheritdoc/>
    public void Dispose() => response.Dispose();

    private static KeyResponse Of(OperationResponseMessage operation, string key, bool isReadOnly, bool followsUnknownAttempt) =>
        new(operation, body: [], operation.Error, isReadOnly, followsUnknownAttempt)
        {
            _state = operation.Result,
            Key = key,
            Coordinator = operation.Coordinator,
        };

    private static IReadOnlyList<T> Deserialize<T>(string key, IReadOnlyList<RawJson> values, JsonSerializerOptions json) =>
        values is [var only]
            ? [ValueJson.For(json).Deserialize<T>(key, only)]
            : [.. values.Select(value => ValueJson.For(json).Deserialize<T>(key, value))];

    private PatchResult ToAppliedPatchResult(JsonSerializerOptions json)
    {
        KeyStateResponse state = _state is BatchOperationResponse ? _state : ReadBody(ApiJson.Context.KeyPatchResponse);
        var incremented = state switch
        {
            KeyPatchResponse { Incremented: { } numbers } => numbers,
            BatchOperationResponse operation when Status == HttpStatusCode.OK => operation.Incremented ?? [],
            _ => throw ToException(),
        };
        return new()
        {
            Incremented = [.. incremented.Select(static number => number.ToString())],
            Value = state.Value is [var only] ? JsonElement.Parse(only.Utf8.Span, ApiJson.DocumentOptions) : null,
            ETag = EntityTags.Of(response, state.ETag)?.ToString(),
            ExpiresAt = state.ExpiresAt,
            ExpiresIn = ExpiresIn,
            Key = Key,
            Json = json,
        };
    }

    private KeyResponse ToBatchOperationResult(BatchOperationResponse result, KeyRequest operation) =>
        Of(new(result) { Coordinator = Coordinator }, operation.Key, operation.IsReadOnly, followsUnknownAttempt);

    private Versioned<T> ToVersioned<T>(IReadOnlyList<T> values, KeyStateResponse? state, string? etag)
    {
        // Reject a response that has values but no vector clock. The store always sends both, so the response came from another server,
        // such as a proxy.
        if (state is null || (state.Clock is null && values.Count > 0))
        {
            throw ToException();
        }

        return Versioned<T>.From(values, state, etag, Coordinator);
    }

    private bool IsProblem(HttpStatusCode status, string type) => Status == status && ProblemType == type;
}
