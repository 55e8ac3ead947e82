using System.Net;
using DaprDynamo.Client.Errors;

namespace DaprDynamo.Client;

/// <summary>
/// The exception that is thrown when a request fails. <see cref="Outcome"/> indicates whether a write may have taken effect.
/// </summary>
public class DaprDynamoException : Exception
{
    private OperationOutcome? _outcome;
    private string? _message;
    private string? _traceId;

    /// <summary>Creates an exception with a message, and optionally an HTTP status and an inner exception.</summary>
    public DaprDynamoException(string message, HttpStatusCode? status = null, Exception? cause = null)
        : base(message, cause) => Status = status;

    /// <summary>The HTTP status code; null if there was no response.</summary>
    public HttpStatusCode? Status { get; }

    /// <summary>
    /// The error type, one of <see cref="Contracts.PublicApi.ProblemTypes"/>; null if the error did not come from a node or the portal.
    /// </summary>
    public string? ProblemType { get; init; }

    /// <summary>Why a patch did not fit its value, one of <see cref="Contracts.PublicApi.PatchFailureReasons"/>; otherwise null.</summary>
    public string? Reason { get; init; }

    /// <summary>The trace ID, which you can search for in the nodes' logs; null if the response had no trace ID.</summary>
    public string? TraceId
    {
        get => _traceId;
        init => _traceId = value;
    }

    /// <summary>
    /// Whether the failed call changed data in any of its attempts. For a read, this is <see cref="OperationOutcome.NotApplied"/> unless
    /// the read also extends an expiry.
    /// </summary>
    public OperationOutcome Outcome
    {
        get => _outcome ?? this switch
        {
            DaprDynamoRequestException or DaprDynamoUnauthorizedException or DaprDynamoOverloadedException => OperationOutcome.NotApplied,
            DaprDynamoUnavailableException { WasNeverSent: true } => OperationOutcome.NotApplied,
            _ when ConnectionFailures.OccurredBeforeSending(InnerException) => OperationOutcome.NotApplied,
            _ => OperationOutcome.Unknown,
        };
        init => _outcome = value;
    }

    /// <inheritdoc/>
    public override string Message => _message ?? base.Message;

    /// <summary>A prefix that the token may read, if a node has denied a read and named one.</summary>
    internal string? ReadablePrefix { get; init; }

    /// <summary>
    /// Whether the failure may be temporary, so that a watch should retry. This includes 404, which an ingress controller returns while its
    /// route is being replaced.
    /// </summary>
    internal bool IsTransient => this is DaprDynamoOverloadedException or DaprDynamoUnavailableException
    {
        Status: null or HttpStatusCode.NotFound or HttpStatusCode.RequestTimeout or >= HttpStatusCode.InternalServerError,
    };

    /// <summary>Whether a read may succeed later: the failure is transient, or a node has failed, as without a quorum.</summary>
    internal bool IsOutage => IsTransient || Status >= HttpStatusCode.InternalServerError;

    /// <summary>
    /// Sets <see cref="Outcome"/> after the exception was created, for example to the outcome of a whole client call that sent several
    /// requests.
    /// </summary>
    internal void SetOutcome(OperationOutcome outcome) => _outcome = outcome;

    /// <summary>
    /// Replaces the message in place. Wrapping the exception instead would change its type, on which callers' catch blocks rely.
    /// </summary>
    internal void SetMessage(string message) => _message = message;

    /// <summary>Sets the trace ID of an operation of a batch, whose result has none.</summary>
    internal void SetTraceId(string? traceId) => _traceId = traceId;
}

/// <summary>
/// The request was rejected as invalid, for example because of an invalid vector clock or a value that is too large. Retrying the same
/// request will fail again.
/// </summary>
public sealed class DaprDynamoRequestException(string message, HttpStatusCode status) : DaprDynamoException(message, status);

/// <summary>The token is missing or wrong.</summary>
public sealed class DaprDynamoUnauthorizedException(string message) : DaprDynamoException(message, HttpStatusCode.Unauthorized);

/// <summary>Too few replicas responded in time. A write may still take effect, even after a read that does not show it.</summary>
public sealed class QuorumNotReachedException(string message, int needed, int answered, int replicas)
    : DaprDynamoException(message, HttpStatusCode.GatewayTimeout)
{
    /// <summary>The number of replicas that had to respond.</summary>
    public int Needed { get; } = needed;

    /// <summary>The number of reachable replicas, if they are too few; otherwise, a lower bound of those that responded.</summary>
    public int Answered { get; } = answered;

    /// <summary>The total number of the key's replicas, whether they responded or not.</summary>
    public int Replicas { get; } = replicas;
}

/// <summary>
/// The request was rejected with status 429 or 503. Typical causes are overload, a rate limit, or too few reachable replicas to form a
/// majority. It is safe to retry later if <see cref="DaprDynamoException.Outcome"/> is <see cref="OperationOutcome.NotApplied"/>.
/// </summary>
public sealed class DaprDynamoOverloadedException(string message, HttpStatusCode status, TimeSpan? retryAfter)
    : DaprDynamoException(message, status)
{
    /// <summary>How long to wait before retrying; null if the response had no <c>Retry-After</c> header.</summary>
    public TimeSpan? RetryAfter { get; } = retryAfter;
}

/// <summary>
/// No node responded: the cluster was unreachable, the request timed out, or a proxy returned an error. A write may have taken effect,
/// unless <see cref="WasNeverSent"/> is true.
/// </summary>
public sealed class DaprDynamoUnavailableException(string message, HttpStatusCode? status = null, Exception? cause = null)
    : DaprDynamoException(message, status, cause)
{
    /// <summary>
    /// Whether the client is sure that the request did not reach any node. If true, nothing was changed, and it is safe to retry.
    /// </summary>
    public bool WasNeverSent { get; init; }
}
