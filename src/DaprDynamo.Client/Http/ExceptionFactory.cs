using System.Net;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Client.Http;

/// <summary>Converts an error response from a node, the portal, a proxy or a sidecar into an exception.</summary>
internal static class ExceptionFactory
{
    /// <summary>The media type of problem details (RFC 9457).</summary>
    internal const string ProblemMediaType = "application/problem+json";

    private const int MaxQuotedLength = 500;

    /// <summary>Creates the exception for a response.</summary>
    /// <param name="response">The response.</param>
    /// <param name="body">The response's body; null if it is not JSON.</param>
    /// <param name="otherwise">The message to use if the body has no detail; null to use <see cref="DescribeUnexpectedResponse"/>.</param>
    internal static DaprDynamoException From(HttpResponseMessage response, ErrorBody? body, string? otherwise = null)
    {
        var detail = body?.Summary.Detail ?? otherwise ?? DescribeUnexpectedResponse(response, body);
        var failure = body?.Problem is { } problem ? FromStore(response, problem, detail) : FromProxyOrSidecar(response, detail);

        // Report an unknown outcome for a success response that cannot be parsed, because either the store or a proxy may have sent it.
        failure.SetOutcome(response.IsSuccessStatusCode ? OperationOutcome.Unknown : Verdict.Of(response, body).Outcome);
        return failure;
    }

    /// <summary>Describes a response that did not come from the store, and quotes its explanation if it has one.</summary>
    internal static string DescribeUnexpectedResponse(HttpResponseMessage response, ErrorBody? body)
    {
        var message = body?.Summary.Message ?? body?.Summary.Detail;
        var quoted = message is { Length: > MaxQuotedLength } ? message[..MaxQuotedLength] + "..." : message;
        return $"Unexpected response {(int)response.StatusCode}" + (quoted is null ? "." : ": " + quoted);
    }

    private static DaprDynamoException FromProxyOrSidecar(HttpResponseMessage response, string detail) => response.StatusCode switch
    {
        HttpStatusCode.TooManyRequests => new DaprDynamoOverloadedException(detail, response.StatusCode, RetryAfterOf(response)),
        HttpStatusCode.Unauthorized => new DaprDynamoUnauthorizedException(detail),

        // The store's web server sends these two without a body too.
        HttpStatusCode.RequestUriTooLong or HttpStatusCode.RequestHeaderFieldsTooLarge =>
            new DaprDynamoRequestException($"The URL or a header, such as the token, is too long. {detail}", response.StatusCode),
        _ => new DaprDynamoUnavailableException(detail, response.StatusCode),
    };

    private static DaprDynamoException FromStore(HttpResponseMessage response, KeyOutcomeResponse problem, string detail)
    {
        var status = response.StatusCode;
        var type = problem.Type;
        var traceId = (problem as ProblemResponse)?.TraceId;
        return status switch
        {
            HttpStatusCode.Unauthorized => new DaprDynamoUnauthorizedException(detail) { ProblemType = type, TraceId = traceId },
            HttpStatusCode.ServiceUnavailable or HttpStatusCode.TooManyRequests =>
                new DaprDynamoOverloadedException(detail, status, RetryAfterOf(response)) { ProblemType = type, TraceId = traceId },
            HttpStatusCode.GatewayTimeout when type == ProblemTypes.QuorumNotReached =>
                new QuorumNotReachedException(detail, problem.Needed ?? 0, problem.Answered ?? 0, problem.Replicas ?? 0)
                {
                    ProblemType = type,
                    TraceId = traceId,
                },
            _ when type is ProblemTypes.OutcomeUnknown or ProblemTypes.Unreachable =>
                new DaprDynamoUnavailableException(detail, status) { ProblemType = type, TraceId = traceId },
            >= HttpStatusCode.BadRequest and < HttpStatusCode.InternalServerError =>
                new DaprDynamoRequestException(detail, status)
                {
                    ProblemType = type,
                    TraceId = traceId,
                    Reason = problem.Reason,
                    ReadablePrefix = problem.ReadablePrefix,
                },
            _ => new DaprDynamoException(detail, status) { ProblemType = type, TraceId = traceId },
        };
    }

    private static TimeSpan? RetryAfterOf(HttpResponseMessage response) => response.Headers.RetryAfter?.Delta;
}
