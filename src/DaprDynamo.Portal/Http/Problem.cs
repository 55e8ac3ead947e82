using System.Net;
using System.Net.Http.Headers;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.HttpApi.Problems;

namespace DaprDynamo.Portal.Http;

/// <summary>An error that the portal itself returns, as problem details (RFC 9457) in the same format as a node's.</summary>
/// <param name="Type">One of <see cref="ProblemTypes"/>.</param>
/// <param name="Detail">What went wrong and what to do about it.</param>
internal sealed record Problem(int Status, string Type, string Detail) : HttpProblem(Status, Type, Detail)
{
    internal static Problem Unauthorized { get; } = new(
        401, ProblemTypes.Unauthorized, "Missing or invalid token. Send a portal token in the 'Authorization: Bearer' header.");

    internal static Problem ClosedBySecretFault { get; } = new(
        401,
        ProblemTypes.Unauthorized,
        "The portal has no token, and is closed because its secrets have a fault. Its log names the cause.");

    internal static Problem SignInEnded { get; } = new(401, ProblemTypes.Unauthorized, "The sign-in has ended. Sign in again.");

    internal static Problem TooManyInvalidTokens(TimeSpan retryAfter) =>
        new(429, ProblemTypes.RateLimited, "Too many invalid tokens from this address. Nothing was changed; try again shortly.")
        {
            RetryAfterSeconds = (int)retryAfter.TotalSeconds,
        };

    internal static Problem ReadOnly { get; } =
        new(403, ProblemTypes.Forbidden, "This portal is read-only (Portal:ReadOnly), so it rejects all changes.");

    internal static Problem ReadOnlyToken { get; } = new(
        403, ProblemTypes.Forbidden, "This token is read-only. Use the operator token to make changes.");

    internal static Problem MonitorRole { get; } = new(
        403, ProblemTypes.Forbidden, "The monitor role has no access to keys or values. This request needs the viewer or operator role.");

    internal static Problem WrongAppToken { get; } = new(401, ProblemTypes.Unauthorized, WrongAppTokenDetail);

    internal static Problem ForbiddenThroughSidecar { get; } = new(
        403,
        ProblemTypes.Forbidden,
        "This request came through the portal's Dapr sidecar, which other machines can reach. "
        + "Set Portal:Token and send that token to allow the request.");

    internal static Problem ValueTooLarge { get; } = new(413, ProblemTypes.TooLarge, ValueTooLargeDetail);

    internal static Problem SiblingsTooLarge { get; } = new(413, ProblemTypes.TooLarge, SiblingsTooLargeDetail);

    internal static Problem SiblingsExceedMemory { get; } = new(413, ProblemTypes.TooLarge, SiblingsExceedMemoryDetail);

    internal static Problem BatchTooLarge { get; } = new(413, ProblemTypes.TooLarge, BatchTooLargeDetail);

    internal static Problem ExtendedLimitsExceeded { get; } = new(413, ProblemTypes.TooLarge, ExtendedLimitsExceededDetail);

    internal static Problem UnreadableRequestBody { get; } = new(400, ProblemTypes.BadRequest, BrokenBodyDetail);

    internal static Problem NotForwardable { get; } = new(
        400, ProblemTypes.BadRequest, "The portal cannot forward a request with this method or URL.");

    internal static Problem NoNodeReachable { get; } =
        new(503, ProblemTypes.Unreachable, "No node is reachable. Nothing was changed; try again shortly.") { RetryAfterSeconds = 1 };

    internal static Problem Overloaded { get; } =
        new(503, ProblemTypes.Overloaded, "The portal is overloaded. Nothing was changed; try again shortly.") { RetryAfterSeconds = 1 };

    internal static Problem Stopping { get; } =
        new(503, ProblemTypes.NotServing, "The portal is stopping. Nothing was changed; try again shortly.") { RetryAfterSeconds = 1 };

    internal static Problem ReadTimedOut { get; } =
        new(504, ProblemTypes.Unreachable, "No node responded in time. Nothing was changed; try again.");

    internal static Problem ReadResponseLost { get; } =
        new(504, ProblemTypes.Unreachable, "The connection to the node was lost. Nothing was changed; try again.");

    internal static Problem WriteResponseLost { get; } = new(
        502,
        ProblemTypes.OutcomeUnknown,
        "The connection to the node was lost. The write may have taken effect, or may still do so.");

    internal static Problem WriteTimedOut { get; } = new(
        504,
        ProblemTypes.OutcomeUnknown,
        "The node did not respond in time. The write may have taken effect, or may still do so.");

    internal static Problem NoSuchPath { get; } = new(404, ProblemTypes.NoSuchPath, NoSuchPathDetail);

    internal static Problem MethodNotAllowed { get; } = new(405, ProblemTypes.MethodNotAllowed, MethodNotAllowedDetail);

    internal static Problem Internal { get; } = new(
        500, ProblemTypes.Internal, "Internal error. Search the portal's log for this trace ID.");

    internal static Problem RateLimited(int retryAfterSeconds) =>
        new(429, ProblemTypes.RateLimited, "Rate limit exceeded. Nothing was changed; try again later.")
        {
            RetryAfterSeconds = retryAfterSeconds,
        };

    internal static Problem Forbidden(string detail) => new(403, ProblemTypes.Forbidden, detail);

    internal static Problem BadKey(string detail) => new(400, ProblemTypes.BadKey, detail);

    internal static Problem BadRequest(int status, string detail) => new(status, ProblemTypes.BadRequest, detail);

    /// <summary>Converts the problem into an HTTP response, for a handler that responds in place of a node.</summary>
    internal HttpResponseMessage ToResponse()
    {
        var response = new HttpResponseMessage((HttpStatusCode)Status)
        {
            Content = new ReadOnlyMemoryContent(ToJson()) { Headers = { ContentType = new MediaTypeHeaderValue(ContentType) } },
        };
        response.Headers.RetryAfter = RetryAfterSeconds is { } seconds
            ? new RetryConditionHeaderValue(TimeSpan.FromSeconds(seconds))
            : null;
        if (Status == StatusCodes.Status401Unauthorized)
        {
            response.Headers.WwwAuthenticate.Add(new AuthenticationHeaderValue("Bearer"));
        }

        return response;
    }
}
