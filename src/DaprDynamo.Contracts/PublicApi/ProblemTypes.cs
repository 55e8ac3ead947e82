namespace DaprDynamo.Contracts.PublicApi;

/// <summary>The <c>type</c> values of the API's error responses (problem details, RFC 9457). They are stable across releases.</summary>
public static class ProblemTypes
{
    private const string Prefix = "urn:daprdynamo:problem:";

    /// <summary>400: the quorum is not a positive integer.</summary>
    public const string BadQuorum = Prefix + "bad-quorum";

    /// <summary>400: the key is malformed, too long or missing.</summary>
    public const string BadKey = Prefix + "bad-key";

    /// <summary>400: the vector clock is malformed or belongs to another key or cluster.</summary>
    public const string BadClock = Prefix + "bad-clock";

    /// <summary>400: an unconditional <c>PUT</c> has no vector clock.</summary>
    public const string MissingClock = Prefix + "missing-clock";

    /// <summary>400: a precondition is malformed, or can never be met.</summary>
    public const string UnknownPrecondition = Prefix + "unknown-precondition";

    /// <summary>400: a write has no value.</summary>
    public const string MissingValue = Prefix + "missing-value";

    /// <summary>400: the body is not valid JSON, or does not have the expected structure.</summary>
    public const string BadJson = Prefix + "bad-json";

    /// <summary>400 or another client error: the request is invalid, and no more specific problem type applies.</summary>
    public const string BadRequest = Prefix + "bad-request";

    /// <summary>401: the token is missing or wrong.</summary>
    public const string Unauthorized = Prefix + "unauthorized";

    /// <summary>403: the caller is not permitted to make this request. The problem's <c>detail</c> gives the reason.</summary>
    public const string Forbidden = Prefix + "forbidden";

    /// <summary>403: the token is valid, but its client lacks the right to read or write the key or the prefix.</summary>
    public const string MissingRight = Prefix + "missing-right";

    /// <summary>404: the key has no value.</summary>
    public const string NotFound = Prefix + "not-found";

    /// <summary>404: the path does not exist.</summary>
    public const string NoSuchPath = Prefix + "no-such-path";

    /// <summary>405: the path does not support the HTTP method.</summary>
    public const string MethodNotAllowed = Prefix + "method-not-allowed";

    /// <summary>
    /// 409: the key already exists. The status is 412 instead of 409 if the request had <c>If-None-Match: *</c>. The response includes the
    /// key's values and vector clock.
    /// </summary>
    public const string AlreadyExists = Prefix + "already-exists";

    /// <summary>
    /// 412: the <c>If-Match</c> or <c>If-None-Match</c> precondition failed, and the write was not applied. The response includes the key's
    /// current values.
    /// </summary>
    public const string ConditionFailed = Prefix + "condition-failed";

    /// <summary>400: the patch is malformed, or has too many operations or digits.</summary>
    public const string BadPatch = Prefix + "bad-patch";

    /// <summary>400: the filter of a list is invalid, unsupported or too large.</summary>
    public const string BadFilter = Prefix + "bad-filter";

    /// <summary>409: the patch cannot be applied to the key's value; see <see cref="PatchFailureReasons"/>. Nothing was changed.</summary>
    public const string PatchFailed = Prefix + "patch-failed";

    /// <summary>
    /// 410: a watch cannot resume, because the nodes no longer retain all changes since the event ID. List the keys again.
    /// </summary>
    public const string ChangesForgotten = Prefix + "changes-forgotten";

    /// <summary>413: the value is too large.</summary>
    public const string TooLarge = Prefix + "too-large";

    /// <summary>
    /// 413: this key's values did not fit into the batch response, which has reached its size limit. Read the key in another request.
    /// </summary>
    public const string AnswerFull = Prefix + "answer-full";

    /// <summary>421: the node does not belong to the cluster in <see cref="KeyApi.ClusterIdHeader"/>. Nothing was changed.</summary>
    public const string WrongCluster = Prefix + "wrong-cluster";

    /// <summary>422: the idempotency key was already used for a different write to the same key. Nothing was changed.</summary>
    public const string IdempotencyKeyReused = Prefix + "idempotency-key-reused";

    /// <summary>413: the key has too many siblings (unmerged concurrent values). Merge them before you write again.</summary>
    public const string TooManySiblings = Prefix + "too-many-siblings";

    /// <summary>415: the body's content type is not JSON.</summary>
    public const string UnsupportedMediaType = Prefix + "unsupported-media-type";

    /// <summary>429: this client sends too many requests. Nothing was changed.</summary>
    public const string RateLimited = Prefix + "rate-limited";

    /// <summary>503: too many requests are in progress. Nothing was changed.</summary>
    public const string Overloaded = Prefix + "overloaded";

    /// <summary>503: the node has not joined a cluster yet, or has left it. Nothing was changed.</summary>
    public const string NotServing = Prefix + "not-serving";

    /// <summary>503: a linearizable operation could not reach a majority of the key's replicas. Nothing was changed.</summary>
    public const string NoMajority = Prefix + "no-majority";

    /// <summary>503: a node runs an older release that does not support the operation. Nothing was changed.</summary>
    public const string NotSupportedYet = Prefix + "not-supported-yet";

    /// <summary>
    /// 503: the time in <see cref="KeyApi.NotAfterHeader"/> has passed. This attempt changed nothing, and a retry needs a later time.
    /// </summary>
    public const string TooLate = Prefix + "too-late";

    /// <summary>
    /// 423: an operation with <see cref="KeyApi.MaxWaitHeader"/> would have had to wait for its key. Nothing was changed.
    /// </summary>
    public const string NotStarted = Prefix + "not-started";

    /// <summary>503: the portal's proxy could not reach any node, or a relay its member. Nothing was changed.</summary>
    public const string Unreachable = Prefix + "unreachable";

    /// <summary>
    /// 502 or 504: the portal's proxy or a relay forwarded the write but received no response. It may or may not take effect.
    /// </summary>
    public const string OutcomeUnknown = Prefix + "outcome-unknown";

    /// <summary>
    /// 409: the cluster's current state does not allow this membership change. The problem's <c>detail</c> gives the reason.
    /// </summary>
    public const string Conflict = Prefix + "conflict";

    /// <summary>504: too few replicas responded in time. A write may still take effect.</summary>
    public const string QuorumNotReached = Prefix + "quorum-not-reached";

    /// <summary>507: the disk is full. Reads still work.</summary>
    public const string StoreFull = Prefix + "store-full";

    /// <summary>500: an unexpected error occurred. See the node's log for the cause.</summary>
    public const string Internal = Prefix + "internal";
}
