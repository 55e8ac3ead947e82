using System.Net;
using DaprDynamo.Client.Errors;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Client.Http;

/// <summary>How an attempt ended, which decides whether another node is tried.</summary>
internal enum VerdictKind
{
    /// <summary>The store did not respond: the connection failed or timed out, or a proxy or sidecar responded in its place.</summary>
    NoResponse,

    /// <summary>The contacted node cannot serve the request now, but another node may be able to.</summary>
    Rejected,

    /// <summary>The request failed, and would fail at any other node too.</summary>
    Error,

    /// <summary>
    /// The store executed the operation, and the response is its result. That result also covers any earlier attempts with the same
    /// idempotency key.
    /// </summary>
    Result,
}

/// <summary>
/// Classifies one attempt to send a request: how it ended, and whether it may have changed data. The client, the portal's proxy and the
/// command-line tool (through <see cref="DaprDynamoException.Outcome"/>) share this logic, so that they agree on when a write was certainly
/// not applied.
/// </summary>
/// <remarks>
/// A status code alone proves little: an ingress or a service mesh also responds with 503, even after it has forwarded the request. The
/// store's own errors are problem details whose type begins with <c>urn:daprdynamo:</c>.
/// </remarks>
/// <param name="Kind">How the attempt ended.</param>
/// <param name="Outcome">Whether the attempt changed the store, if it was a write.</param>
internal readonly record struct Verdict(VerdictKind Kind, OperationOutcome Outcome)
{
    /// <summary>The request may have arrived, but no response did.</summary>
    internal static Verdict ResponseLost { get; } = new(VerdictKind.NoResponse, OperationOutcome.Unknown);

    /// <summary>The request reached no node.</summary>
    internal static Verdict NotDelivered { get; } = new(VerdictKind.NoResponse, OperationOutcome.NotApplied);

    /// <summary>
    /// Whether this attempt failed and certainly changed nothing. Another attempt of the same request may still have been applied.
    /// </summary>
    internal bool IsRejection => Kind != VerdictKind.Result && Outcome == OperationOutcome.NotApplied;

    /// <summary>Whether <see cref="Of(HttpResponseMessage, ErrorBody)"/> needs the body of a response with this status.</summary>
    internal static bool NeedsBodyToClassify(HttpStatusCode status) =>
        status is HttpStatusCode.RequestTimeout or >= HttpStatusCode.InternalServerError;

    /// <summary>Classifies a response.</summary>
    /// <param name="response">The response.</param>
    /// <param name="body">Its body; null if it is not JSON, or was not read because <see cref="NeedsBodyToClassify"/> is false.</param>
    internal static Verdict Of(HttpResponseMessage response, ErrorBody? body)
    {
        var status = response.StatusCode;
        if (response.IsSuccessStatusCode)
        {
            return new(VerdictKind.Result, OperationOutcome.Applied);
        }

        if (status == HttpStatusCode.NotModified)
        {
            return new(VerdictKind.Result, OperationOutcome.NotApplied);
        }

        return IsFromStore(response, body) ? OfProblem(response, body) : OfProxyOrSidecarResponse(status, body);
    }

    /// <summary>Classifies the exception of an HTTP handler whose request was not cancelled.</summary>
    internal static Verdict Of(Exception? failure) => ConnectionFailures.OccurredBeforeSending(failure) ? NotDelivered : ResponseLost;

    private static bool IsFromStore(HttpResponseMessage response, ErrorBody? body)
    {
        if (body is not null)
        {
            return body.Problem is not null;
        }

        var isBodyAbsent = !NeedsBodyToClassify(response.StatusCode) || response.RequestMessage?.Method == HttpMethod.Head;
        return isBodyAbsent && response.Content.Headers.ContentType?.MediaType == ExceptionFactory.ProblemMediaType;
    }

    private static Verdict OfProblem(HttpResponseMessage response, ErrorBody? body) => (response.StatusCode, body?.ProblemType) switch
    {
        (HttpStatusCode.NotFound, null or ProblemTypes.NotFound) or (HttpStatusCode.Conflict or HttpStatusCode.PreconditionFailed, _) =>
            new(VerdictKind.Result, OperationOutcome.NotApplied),

        // Unlike an oversized request, a patch with an oversized result was evaluated, so its rejection also covers earlier attempts.
        (HttpStatusCode.RequestEntityTooLarge, _) when body?.Problem?.Reason is not null =>
            new(VerdictKind.Result, OperationOutcome.NotApplied),

        // A delete by prefix failed after it had deleted some keys, so it was partly applied.
        (HttpStatusCode.ServiceUnavailable, _) when body?.Problem is ProblemResponse { Count: > 0 } =>
            new(VerdictKind.Error, OperationOutcome.Unknown),

        // Do not fail over, because the whole cluster lacks the feature until its upgrade is final. A node that has not been upgraded
        // might silently ignore the parameter.
        (HttpStatusCode.ServiceUnavailable, ProblemTypes.NotSupportedYet) => new(VerdictKind.Error, OperationOutcome.NotApplied),
        (HttpStatusCode.ServiceUnavailable, _) when response.Headers.RetryAfter is not null =>
            new(VerdictKind.Rejected, OperationOutcome.NotApplied),
        ( < HttpStatusCode.InternalServerError or HttpStatusCode.ServiceUnavailable, _) =>
            new(VerdictKind.Error, OperationOutcome.NotApplied),
        _ => new(VerdictKind.Error, OperationOutcome.Unknown),
    };

    private static Verdict OfProxyOrSidecarResponse(HttpStatusCode status, ErrorBody? body)
    {
        if (!NeedsBodyToClassify(status))
        {
            // The proxy did not forward the request, so it was not applied. These statuses come from authentication, access control, a size
            // limit, a rate limit or a redirect.
            return new(VerdictKind.Error, OperationOutcome.NotApplied);
        }

        var isSidecarError = status == HttpStatusCode.InternalServerError && body?.Summary.ErrorCode is not null;
        return isSidecarError && body?.Summary.Message is { } message && !SidecarFailure.MayHaveBeenDelivered(message)
            ? NotDelivered
            : ResponseLost;
    }
}
