using System.Net;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Client.Http;

/// <summary>Converts an error response from a node, the portal, a proxy or a sidecar into an exception.</summary>
internal static class ExceptionFactory
{
    internal const string NoRangesDetail = "The node runs a release before 0.7.0, which has no bounds or reverse lists. Upgrade all nodes.";

    /// <summary>The media type of problem details (RFC 9457).</summary>
    internal const string ProblemMediaType = "application/problem+json";

    private const string NoPatchesDetail = "A node runs a release before 0.6.0, which has no patches or increments. Upgrade all nodes.";

    private const int MaxQuotedLength = 500;

    // The start of the error with which release 0.2.0 rejects a ttl. The client validates seconds itself, so an absolute expiry caused it.
    private const string OldReleaseBadTtlDetail = "'ttl' must be a whole number of seconds, 1 to ";

    // The start of the error with which releases 0.2.0 and 0.3.0 reject a transaction.
    private const string OldReleaseAtomicDetail = "'atomic' is not supported";

    // Part of the error with which releases before 0.6.0 reject a patch in a batch or a transaction.
    private const string OldReleasePatchDetail = "Unknown property 'patch'";

    /// <summary>Creates the exception for a response.</summary>
    /// <param name="response">The response.</param>
    /// <param name="body">The response's body; null if it is not JSON.</param>
    /// <param name="otherwise">The message to use if the body has no detail; null to use <see cref="DescribeUnexpectedResponse"/>.</param>
    internal static DaprDynamoException From(HttpResponseMessage response, ErrorBody? body, string? otherwise = null)
    {
        var detail = body?.Summary.Detail ?? otherwise ?? DescribeUnexpectedResponse(response, body);
        if (detail.StartsWith(OldReleaseBadTtlDetail, StringComparison.Ordinal))
        {
            detail = "The node runs release 0.2.0, which does not support an absolute expiry. Upgrade the nodes, or use a time to live.";
        }

        if (body?.Problem is { } rejection && DescribeMissingFeature(response, detail) is { } missingFeature)
        {
            detail = missingFeature;
            body = body with { Problem = rejection with { Type = ProblemTypes.NotSupportedYet } };
        }

        var failure = body?.Problem is { } problem ? FromStore(response, problem, detail) : FromProxyOrSidecar(response, detail);

        // Report an unknown outcome for a success response that cannot be parsed, because either the store or a proxy may have sent it.
        failure.SetOutcome(response.IsSuccessStatusCode ? OperationOutcome.Unknown : Verdict.Of(response, body).Outcome);
        return failure;
    }

    /// <summary>Creates the error for a response from which the client has learned that the node ignores an option.</summary>
    internal static DaprDynamoException NotSupportedYet(string message) =>
        new(message) { ProblemType = ProblemTypes.NotSupportedYet, Outcome = OperationOutcome.NotApplied };

    /// <summary>Describes a response that did not come from the store, and quotes its explanation if it has one.</summary>
    internal static string DescribeUnexpectedResponse(HttpResponseMessage response, ErrorBody? body)
    {
        var message = body?.Summary.Message ?? body?.Summary.Detail;
        var quoted = message is { Length: > MaxQuotedLength } ? message[..MaxQuotedLength] + "..." : message;
        return $"Unexpected response {(int)response.StatusCode}" + (quoted is null ? "." : ": " + quoted);
    }

    /// <returns>Null unless the error is how an older node rejects a feature that it lacks.</returns>
    private static string? DescribeMissingFeature(HttpResponseMessage response, string detail) => response.StatusCode switch
    {
        HttpStatusCode.MethodNotAllowed when response.RequestMessage?.Method == HttpMethod.Patch => NoPatchesDetail,
        HttpStatusCode.BadRequest when detail.Contains(OldReleasePatchDetail, StringComparison.Ordinal) => NoPatchesDetail,
        HttpStatusCode.BadRequest when IsRejectionOfBound(detail) => $"{NoRangesDetail} Nothing was deleted.",
        _ when detail.StartsWith(OldReleaseAtomicDetail, StringComparison.Ordinal) =>
            "The node runs a release before 0.4.0, which has no transactions. Upgrade all nodes.",
        _ => null,
    };

    private static bool IsRejectionOfBound(string detail) => detail.StartsWith("Unknown parameter 'start'", StringComparison.Ordinal)
        || detail.StartsWith("Unknown parameter 'end'", StringComparison.Ordinal);

    private static DaprDynamoException FromProxyOrSidecar(HttpResponseMessage response, string detail) => response.StatusCode switch
    {
        HttpStatusCode.TooManyRequests => new DaprDynamoOverloadedException(detail, response.StatusCode, RetryAfterOf(response)),
        HttpStatusCode.Unauthorized => new DaprDynamoUnauthorizedException(detail),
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
                    ReadablePrefix = problem.ReadablePrefix,
                },
            _ => new DaprDynamoException(detail, status) { ProblemType = type, TraceId = traceId },
        };
    }

    private static TimeSpan? RetryAfterOf(HttpResponseMessage response) => response.Headers.RetryAfter?.Delta;
}
