using System.Globalization;
using System.Net;
using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Google.Rpc;
using Grpc.Core;

namespace DaprDynamo.StateStore.State;

/// <summary>
/// Creates gRPC errors in the forms that the sidecar recognizes. The sidecar reports any other error to the application as status 500,
/// which would hide whether a write may have taken effect.
/// </summary>
internal static class StateErrors
{
    /// <summary>The write's condition was false. The application gets status 409, or the gRPC code <c>Aborted</c>.</summary>
    /// <param name="key">The key of that write.</param>
    /// <param name="context">Sentences to put after the message, with a leading space; empty for none.</param>
    internal static RpcException ETagMismatch(string key, string context) =>
        ForETag(Code.FailedPrecondition, $"The key '{key}' does not have the expected version.{context}");

    /// <summary>The request's ETag is malformed. The application gets status 400.</summary>
    internal static RpcException InvalidETag(string message) => ForETag(Code.InvalidArgument, message);

    /// <summary>The request is invalid, and nothing was changed.</summary>
    internal static RpcException InvalidRequest(string message) =>
        ForApplication(Code.InvalidArgument, HttpStatusCode.BadRequest, "INVALID_REQUEST", message);

    /// <summary>The result is larger than the sidecar accepts.</summary>
    internal static RpcException ResponseTooLarge(string message) =>
        ForApplication(Code.ResourceExhausted, HttpStatusCode.RequestEntityTooLarge, "RESPONSE_TOO_LARGE", message);

    /// <summary>The component's settings are missing or wrong, which the application cannot correct.</summary>
    internal static RpcException Misconfigured(string message) =>
        ForApplication(Code.Internal, HttpStatusCode.InternalServerError, "MISCONFIGURED", message);

    /// <summary>The request cannot be served now, and nothing was changed.</summary>
    internal static RpcException Unavailable(string message) =>
        ForApplication(Code.Unavailable, HttpStatusCode.ServiceUnavailable, "UNAVAILABLE", message);

    /// <summary>The request has failed, but may have changed something.</summary>
    internal static RpcException OutcomeUnknown(string message) =>
        ForApplication(Code.DeadlineExceeded, HttpStatusCode.GatewayTimeout, "OUTCOME_UNKNOWN", message);

    /// <summary>Converts the failure of a request to the cluster.</summary>
    /// <param name="failure">The client's exception.</param>
    /// <param name="context">Sentences to put before the message, with a trailing space; empty for none.</param>
    internal static RpcException From(DaprDynamoException failure, string context = "") => failure switch
    {
        { Outcome: OperationOutcome.Unknown } => OutcomeUnknown(
            $"{context}The write may have taken effect, or may still do so. Read the key before you retry. {CauseOf(failure)}"),
        { ProblemType: ProblemTypes.MissingRight } =>
            ForApplication(Code.PermissionDenied, HttpStatusCode.Forbidden, "MISSING_RIGHT", context + failure.Message),
        { Status: HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden } =>
            Misconfigured($"{context}DaprDynamo rejected the component's 'apiToken'. {failure.Message}"),
        DaprDynamoRequestException => InvalidRequest(context + failure.Message),
        _ => Unavailable(context + failure.Message),
    };

    /// <summary>Awaits a read from the cluster, and converts its failure.</summary>
    internal static async Task<T> TranslateAsync<T>(Task<T> read)
    {
        try
        {
            return await read;
        }
        catch (DaprDynamoException failure)
        {
            throw From(failure);
        }
    }

    /// <summary>Returns whether an exception shows that none of its call's writes can still take effect.</summary>
    internal static bool IsOutcomeKnown(Exception? failure) => failure is RpcException { StatusCode: not StatusCode.DeadlineExceeded };

    internal static bool IsETagMismatch(RpcException failure) => failure.StatusCode == StatusCode.FailedPrecondition;

    // A node's message advises a retry with the same idempotency key. An application has none, so its retry would be a second write.
    private static string CauseOf(DaprDynamoException unknownOutcome) =>
        unknownOutcome is QuorumNotReachedException ? "Too few of the key's replicas confirmed the write." : unknownOutcome.Message;

    private static RpcException ForETag(Code code, string message)
    {
        var violation = new BadRequest.Types.FieldViolation { Field = "etag", Description = message };
        return Create(code, message, new BadRequest { FieldViolations = { violation } });
    }

    /// <summary>Creates an error whose gRPC code and HTTP status the sidecar passes to the application.</summary>
    private static RpcException ForApplication(Code code, HttpStatusCode status, string reason, string message) =>
        Create(code, message, new ErrorInfo
        {
            Domain = "daprdynamo",
            Reason = reason,
            Metadata =
            {
                ["kit_error"] = "true",
                ["http_code"] = ((int)status).ToString(CultureInfo.InvariantCulture),
                ["tag"] = $"ERR_STATE_{reason}",
            },
        });

    // The sidecar recognizes an error only if it has exactly one detail.
    private static RpcException Create(Code code, string message, IMessage detail) =>
        new Google.Rpc.Status { Code = (int)code, Message = message, Details = { Any.Pack(detail) } }.ToRpcException();
}
