using System.Diagnostics;
using DaprDynamo.Client;
using DaprDynamo.Client.Http;
using DaprDynamo.Client.Routing;
using DaprDynamo.HttpApi.Guard;
using DaprDynamo.HttpApi.Problems;
using DaprDynamo.HttpApi.Requests;
using DaprDynamo.Portal.Configuration;
using DaprDynamo.Portal.Http;
using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Nodes;
using Microsoft.Net.Http.Headers;

namespace DaprDynamo.Portal.Proxy;

/// <summary>
/// Sends a request to the best node for its key, and fails over to other nodes by the same rules as the .NET client. If no node responds,
/// the response is a <see cref="Problem"/>.
/// </summary>
/// <param name="inner">Sends a request to one node.</param>
/// <param name="cluster">Provides the current nodes and ring.</param>
/// <param name="time">The clock that decides when a slow request is also sent to the next node.</param>
/// <param name="logger">Logs requests that could not be forwarded.</param>
/// <param name="local">The local cluster that the portal belongs to; null for none.</param>
/// <param name="errors">Provides the portal's ID, and records the errors that the portal's own pages get; null to do neither.</param>
/// <param name="stopping">Cancelled when the portal stops. It ends streams and long polls; other requests complete.</param>
internal sealed class FailoverHandler(
    HttpMessageHandler inner,
    PortalOptions options,
    LiveCluster cluster,
    TimeProvider time,
    ILogger<FailoverHandler> logger,
    INodeStarter? local = null,
    ProxyErrorRecorder? errors = null,
    CancellationToken stopping = default) : DelegatingHandler(inner)
{
    /// <summary>The service key of this handler's clock. Tests can replace it without stopping the clock of the portal's pollers.</summary>
    internal const string ClockKey = nameof(FailoverHandler);

    /// <summary>A placeholder base address for requests to this handler, which replaces it with a node's address.</summary>
    internal static readonly Uri PlaceholderBaseAddress = new("http://cluster");

    /// <summary>
    /// The request option that holds a cancellation token for the caller's sign-in. When the sign-in ends, the token stops the caller's
    /// streams and long polls.
    /// </summary>
    internal static readonly HttpRequestOptionsKey<CancellationToken> SignInEndedTokenKey = new(nameof(SignInEndedTokenKey));

    /// <summary>The request option that describes the body of a batch or a transaction.</summary>
    internal static readonly HttpRequestOptionsKey<BatchEffects?> BatchKey = new(nameof(BatchKey));

    // The time that is added to the configured timeouts, so that the error response of a node that reaches its own timeout can still
    // arrive.
    private static readonly TimeSpan TimeoutMargin = TimeSpan.FromSeconds(1);

    private readonly bool _throughDapr = options.Transport == TransportKind.Dapr;
    private readonly StreamRouting _streamRouting = new(TimeProvider.System);
    private readonly KeyNodes _nodes = new(cluster);

    /// <summary>The time within which this handler returns a response, or its own error, for any request except a long poll.</summary>
    internal TimeSpan Timeout { get; } = TimeSpan.FromMilliseconds(options.ProxyTimeoutMs) + TimeoutMargin;

    private Failover Failover =>
        field ??= new(TimeSpan.FromMilliseconds(options.ProxyTimeoutMs * ClusterRouter.PerNodeTimeoutFraction), time, _nodes);

    /// <inheritdoc/>
    protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        if (errors is not null)
        {
            request.Headers.Remove(ForwardingPortal.HeaderName);
            request.Headers.TryAddWithoutValidation(ForwardingPortal.HeaderName, errors.PortalId);
        }

        // The error of a proxied request is recorded when its response has ended, because the proxy can still replace the response.
        return request.Options.TryGetValue(RelayedResponse.OptionKey, out var relayed)
            ? SendWithFailoverAsync(request, relayed, cancellationToken)
            : SendForPageAsync(request, cancellationToken);
    }

    private static bool HasETagCondition(HttpRequestMessage request) =>
        request.Headers.NonValidated.TryGetValues(HeaderNames.IfMatch, out var tags) && tags.All(static tag => tag.StartsWith('"'));

    private async Task<HttpResponseMessage> SendForPageAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        using var trace = PageRequestTrace.Start(request);
        var startedAt = Stopwatch.GetTimestamp();
        var relayed = new RelayedResponse();
        var response = await SendWithFailoverAsync(request, relayed, cancellationToken);
        var status = (int)response.StatusCode;
        if (ResponseStatuses.IsError(status))
        {
            errors?.OnCompleted(PageRequestTrace.Describe(request, relayed, status, Stopwatch.GetElapsedTime(startedAt)));
        }

        return response;
    }

    private async Task<HttpResponseMessage> SendWithFailoverAsync(
        HttpRequestMessage request, RelayedResponse relayed, CancellationToken cancellationToken)
    {
        // Classify the message that nodes get: the proxy may have removed a header that makes the original request safe to resend.
        request.Options.TryGetValue(BatchKey, out var batch);
        var description = RequestDescription.Of(request) with { Batch = batch };
        var target = KeyTarget.Parse(description.Target, _throughDapr);
        if (_throughDapr && target.KeyError is { } keyError)
        {
            return Problem.BadKey(keyError).ToResponse();
        }

        var forwarded = await ForwardedRequest.ReadAsync(request, description, cancellationToken);
        var nodes = _nodes.InPreferenceOrder(cluster.Current, target.Key, SeedNodes.Of(options, local));
        var startedAt = Stopwatch.GetTimestamp();

        // A renewal without an ETag extends whichever value its key has, so a second copy could extend the caller's next value. It is sent
        // only once, and ends when another node would have been asked, so that the caller can repeat it.
        var isRenewal = description.Effect == RequestEffect.Renew;
        var renewsAnyValue = isRenewal && description.IsRepeatableRead && !HasETagCondition(request);
        var timeout = renewsAnyValue ? Failover.NodeTimeout : TimeSpan.FromMilliseconds(options.ProxyTimeoutMs);
        var safety = description switch
        {
            _ when renewsAnyValue => RetrySafety.NotIdempotent,
            { IsRepeatableRead: true } => RetrySafety.ReadOnly,
            { IsDeduplicated: true } => RetrySafety.Idempotent,
            _ => RetrySafety.NotIdempotent,
        };
        using var attempts = new AttemptLog(errors?.Traces);
        var send = new FailoverRequest(description.IsStream ? _streamRouting.OrderNodesForReconnect(nodes) : nodes, safety, AttemptAsync)
        {
            ExtraTimeout = description.ExtraTimeout,
            IsSingleKey = target.Key is not null,
        };

        var interruption = description.IsWatch ? stopping : CancellationToken.None;
        var signInEnd = description.IsWatch && request.Options.TryGetValue(SignInEndedTokenKey, out var end) ? end : CancellationToken.None;
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, interruption, signInEnd);
        deadline.CancelAfter(timeout + description.ExtraTimeout);
        var result = await Failover.SendAsync(send, deadline.Token, cancellationToken);

        // Do not relay a node's rejection of a TTL renewal (a read that extends the key's expiry) if an earlier attempt has an unknown
        // outcome. That attempt may have extended the expiry, so a 503 would wrongly tell the caller that nothing changed.
        var isMisleading = isRenewal && result is { OtherAttemptMayHaveApplied: true, Verdict.Kind: VerdictKind.Rejected };
        if (result.Response is { } response && !isMisleading)
        {
            if (response.Content.Headers.ContentType?.MediaType == NodeRequests.StreamMediaType)
            {
                await RelayedStream.WrapAsync(response, () => _streamRouting.RecordStreamEnded(result.Node!), stopping, signInEnd);
            }

            attempts.UsedNodeId = result.Node!.Name;
            relayed.Set(attempts.UsedNodeId, (int)response.StatusCode);
            return response;
        }

        result.Response?.Dispose();
        if (signInEnd.IsCancellationRequested)
        {
            return Problem.SignInEnded.ToResponse();
        }

        if (interruption.IsCancellationRequested)
        {
            return Problem.Stopping.ToResponse();
        }

        var isRead = description.IsRepeatableRead && !isRenewal;
        var cause = result.Verdict switch
        {
            var verdict when verdict == Verdict.NotDelivered => Problem.NoNodeReachable,
            _ when deadline.IsCancellationRequested || !attempts.HasLostResponse => isRead ? Problem.ReadTimedOut : Problem.WriteTimedOut,
            _ => isRead ? Problem.ReadResponseLost : Problem.WriteResponseLost,
        };
        var problem = cause.WithUnresponsive(attempts.ListUnresponsive(KeyNodes.ListDown(cluster.Current, target.Key)));
        logger.LogWarning("Failed to forward a request: {Problem} {Cause}", problem.Detail, result.Failure?.Message);
        return problem.ToResponse();

        Task<SendResult> AttemptAsync(Attempt attempt) => attempts.Add(
            attempt.Node.Name, SendResult.OfAsync(SendToAsync(attempt.Node, attempt.Cancelled), attempt.Node, attempt.Cancelled));

        async Task<HttpResponseMessage> SendToAsync(NodeAddress node, CancellationToken token)
        {
            var address = target.WithRemainingWait(description.Wait, Stopwatch.GetElapsedTime(startedAt)).ToUriAtNode(node.Uri);
            return await base.SendAsync(forwarded.CreateMessage(address), token);
        }
    }
}
