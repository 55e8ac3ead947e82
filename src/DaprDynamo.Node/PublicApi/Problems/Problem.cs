using System.Text.Json;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.HttpApi.Problems;

namespace DaprDynamo.Node.PublicApi.Problems;

/// <summary>An error response of a node. The static members are the errors that do not depend on the request.</summary>
/// <param name="Type">One of <see cref="ProblemTypes"/>.</param>
/// <param name="Detail">What went wrong, and what to do about it.</param>
internal sealed record Problem(int Status, string Type, string Detail) : HttpProblem(Status, Type, Detail)
{
    internal static Problem BadQuorum { get; } = new(400, ProblemTypes.BadQuorum, "'quorum' must be a single whole number, 1 or more.");

    internal static Problem BadEncoding { get; } = new(400, ProblemTypes.BadKey, "'encoding' must be 'base64url'.");

    internal static Problem BadClock { get; } =
        new(400, ProblemTypes.BadClock,
            "Invalid clock: it is malformed, or belongs to another key or cluster. "
            + "Read the key again, and send the clock that the read returns.");

    internal static Problem BadConsistency { get; } = new(
        400,
        ProblemTypes.BadRequest,
        "'consistency' must be 'strong', and is valid only on reads.");

    internal static Problem BadOverwrite { get; } = new(
        400,
        ProblemTypes.BadRequest,
        "'overwrite' must be 'true', and is valid only on PUT.");

    internal static Problem BadCondition { get; } = new(
        400,
        ProblemTypes.UnknownPrecondition,
        "'If-Match' and 'If-None-Match' must be '*' or a list of ETags, each enclosed in double quotes. "
        + "The quotes are part of the ETag: in a shell, enclose the whole header in single quotes.");

    internal static Problem ImpossibleCondition { get; } = new(
        400,
        ProblemTypes.UnknownPrecondition,
        "No key can meet this combination of method, 'If-Match' and 'If-None-Match'. "
        + "To replace or delete a value, send PUT or DELETE with 'If-Match'. To create a key, send 'If-None-Match: *' with POST or PUT.");

    internal static Problem BadIdempotencyKey { get; } = new(
        400, ProblemTypes.BadRequest, "'Idempotency-Key' must have 1 to 255 visible ASCII characters, without spaces.");

    internal static Problem BadNotAfter { get; } = BadRequest(
        $"'{KeyApi.NotAfterHeader}' must be a single cluster time, in whole milliseconds since 1970. Nothing was changed.");

    internal static Problem BadMaxWait { get; } =
        BadRequest($"'{KeyApi.MaxWaitHeader}' must be a single whole number of milliseconds. Nothing was changed.");

    internal static Problem NotStarted { get; } = new(
        423,
        ProblemTypes.NotStarted,
        "A transaction has locked the key, a majority of its replicas does not respond, or the batch's previous write to it has failed. "
        + $"Nothing was changed. To wait for the key, send the operation again without '{KeyApi.MaxWaitHeader}'.");

    // Every client knows that it may retry after 503. Only one that limits its wait expects 423.
    internal static Problem EarlierWriteFailed { get; } = new(
        503,
        ProblemTypes.NotStarted,
        "An earlier write to this key in the batch has failed, or has an unknown outcome. Nothing was changed. Resend both in order.");

    // It has no Retry-After, so that clients and proxies do not repeat the request with the same limit.
    internal static Problem TooLate { get; } = new(
        503,
        ProblemTypes.TooLate,
        $"The cluster time has reached '{KeyApi.NotAfterHeader}'. This attempt changed nothing, and a retry needs a later time.");

    internal static Problem IdempotencyKeyReused { get; } = new(
        422,
        ProblemTypes.IdempotencyKeyReused,
        "This idempotency key was already used for a different write to this key. Nothing was changed. "
        + "Use a new idempotency key for each write, and reuse it only to retry that write.");

    internal static Problem AmbiguousRetry { get; } = new(
        504,
        ProblemTypes.QuorumNotReached,
        "This write was not executed again, because a write with the same idempotency key was already executed. "
        + "The earlier outcome is unknown. Read the key with '?consistency=strong' before you write again. "
        + "This error occurs when the stored outcome is corrupt, "
        + "or when a batch is retried with a different number of identical operations.");

    internal static Problem BadTimeToLive { get; } = new(
        400,
        ProblemTypes.BadRequest,
        "'ttl' must be a whole number of seconds from 1 to 315360000 (ten years). "
        + "Writes also accept a time with an offset, such as '2030-01-31T12:00:00Z'. PUT and PATCH also accept 'keep'. "
        + "GET also accepts a JSON Pointer, such as '/seconds', to take the number of seconds from the stored value.");

    internal static Problem NoExpiryToKeep { get; } = BadRequest(
        "'ttl=keep' is not valid when creating a key (POST, or 'If-None-Match: *'), because a new key has no expiry to keep. "
        + "Set 'ttl' to a number of seconds, or omit it.");

    internal const string ClusterTimeUnknownReason =
        "The request involves a TTL or a time limit, but the node does not know the cluster time yet. After a start or a clock jump, the "
        + "node needs responses from a majority of the members, and their system clocks must agree.";

    internal static Problem ClusterTimeUnknown { get; } = new(
        503,
        ProblemTypes.NotServing,
        $"{ClusterTimeUnknownReason} Nothing was changed; try again shortly, or use another node.")
    {
        RetryAfterSeconds = 1,
    };

    internal static Problem MissingClock { get; } = new(400, ProblemTypes.MissingClock,
        "Missing property 'clock'. Send the clock that your last read returned, or use POST to create a key.");

    internal static Problem UnconditionalSiblings { get; } = BadRequest(
        "A write of several siblings replaces all values of the key, so it needs 'overwrite=true', 'If-Match' or 'If-None-Match'.");

    internal static Problem MissingValue { get; } = new(400, ProblemTypes.MissingValue, "Missing property 'value'.");

    internal static Problem WrongContentType { get; } = new(
        415,
        ProblemTypes.UnsupportedMediaType,
        "The body must be uncompressed UTF-8 JSON, sent with 'Content-Type: application/json'.");

    internal static Problem UnexpectedBody { get; } = BadRequest(
        "This route takes no body. Send options as query parameters or headers. Nothing was changed.");

    internal static Problem ClockWithoutEffect { get; } = BadRequest(
        "'clock' cannot protect later values from an overwrite, a transaction or a conditional write, which replace all values. "
        + "Send the clock alone, or the key's ETag as 'If-Match' ('ifMatch' in a batch). Nothing was changed.");

    internal static Problem IncompleteRequestBody { get; } = new(400, ProblemTypes.BadRequest, BrokenBodyDetail);

    internal static Problem ValueTooLarge { get; } = new(413, ProblemTypes.TooLarge, ValueTooLargeDetail);

    internal static Problem SiblingsTooLarge { get; } = new(413, ProblemTypes.TooLarge, SiblingsTooLargeDetail);

    internal static Problem SiblingsExceedMemory { get; } = new(413, ProblemTypes.TooLarge, SiblingsExceedMemoryDetail);

    internal static Problem BatchTooLarge { get; } = new(413, ProblemTypes.TooLarge, BatchTooLargeDetail);

    internal static Problem ExtendedLimitsExceeded { get; } = new(413, ProblemTypes.TooLarge, ExtendedLimitsExceededDetail);

    internal static Problem BadLimits { get; } =
        BadRequest($"'{KeyApi.LimitsHeader}' must be '{KeyApi.ExtendedLimits}'. Nothing was changed.");

    internal static Problem ResponseSizeLimitReached { get; } = new(
        413,
        ProblemTypes.AnswerFull,
        "This key's values do not fit in the response. A batch response can contain at most 4,194,304 bytes of values. "
        + "Request the key again, alone or in another batch.");

    internal static Problem Unauthorized { get; } = new(
        401,
        ProblemTypes.Unauthorized,
        "Missing or invalid token. Send the token in the 'Authorization: Bearer' header. "
        + "Use Dynamo:ApiToken or a client's token for /v1, /nodes and /rights, and Dynamo:ClusterToken for all other routes.");

    internal static Problem ClosedBySecretFault { get; } = new(
        401,
        ProblemTypes.Unauthorized,
        "This route has no token, and is closed because the node's secrets have a fault. The node's log names the cause.");

    internal static Problem WrongAppToken { get; } = new(401, ProblemTypes.Unauthorized, WrongAppTokenDetail);

    internal static Problem NoSuchPath { get; } = new(404, ProblemTypes.NoSuchPath, NoSuchPathDetail);

    internal static Problem MethodNotAllowed { get; } = new(405, ProblemTypes.MethodNotAllowed, MethodNotAllowedDetail);

    internal static Problem Overloaded { get; } =
        new(503, ProblemTypes.Overloaded, "The node is overloaded. Nothing was changed; try again shortly.") { RetryAfterSeconds = 1 };

    internal static Problem NotServing(string? reason) => new(
        503,
        ProblemTypes.NotServing,
        $"{reason ?? "The node has just started."} Nothing was changed; try again shortly, or use another node.")
    {
        RetryAfterSeconds = 1,
    };

    internal static Problem NotSupportedYet { get; } = new(
        503,
        ProblemTypes.NotSupportedYet,
        "This request needs an upgrade that is not final yet. Nothing was changed. "
        + "Try again after all nodes are upgraded, and none has Dynamo:HoldUpgrade set.")
    {
        RetryAfterSeconds = 10,
    };

    internal static Problem Internal { get; } = new(500, ProblemTypes.Internal, "Internal error. Search the node's log for this trace ID.");

    internal static Problem DiskFull { get; } =
        new(507, ProblemTypes.StoreFull, "The node's disk is full. Free some space, and try again.");

    internal static Problem Conflict(string detail) => new(409, ProblemTypes.Conflict, detail);

    internal static Problem BadRequest(string detail) => new(400, ProblemTypes.BadRequest, detail);

    internal static Problem BadKey(string detail) => new(400, ProblemTypes.BadKey, detail);

    /// <summary>Creates the 400 error for a request body that is not valid JSON.</summary>
    /// <param name="malformed">An error of a body parser, whose message is meant for the client.</param>
    internal static Problem BadJson(JsonException malformed) => new(400, ProblemTypes.BadJson, malformed.Message);

    /// <summary>Returns the JSON body, for a caller that sends it itself.</summary>
    internal ReadOnlyMemory<byte> BodyFor(HttpContext context) => ToJson(context.TraceIdentifier);
}
