using System.Net;
using System.Threading.RateLimiting;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.HttpApi.Guard;
using DaprDynamo.HttpApi.Watches;
using DaprDynamo.Portal.Access;
using DaprDynamo.Portal.Configuration;
using DaprDynamo.Portal.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Net.Http.Headers;
using Yarp.ReverseProxy.Forwarder;
using Yarp.ReverseProxy.Transforms.Builder;

namespace DaprDynamo.Portal.Proxy;

/// <summary>Serves the key API on the portal: it admits each request, forwards it to a node, and relays the response.</summary>
internal sealed class ProxyEndpoints(
    PortalOptions options,
    IHttpForwarder forwarder,
    ITransformBuilder transforms,
    FailoverHandler nodes,
    ClientRateLimiter limit,
    RequestBodyReader bodies,
    ProxyAccess access,
    ProxyAudit audit,
    SignInRegistry signIns,
    TokenValidator tokens,
    IHostApplicationLifetime lifetime) : IDisposable
{
    /// <summary>The limit of concurrent long polls and streams, as a multiple of the limit of other requests.</summary>
    private const int WatchToRequestLimitRatio = 20;

    /// <summary>
    /// How long a stream or long poll may take to finish after a shutdown or sign-out, before the portal aborts it because the client has
    /// stopped reading.
    /// </summary>
    private static readonly TimeSpan StreamStopGracePeriod = TimeSpan.FromSeconds(2);

    private readonly ConcurrencyLimiter _requestLimiter = new(
        new ConcurrencyLimiterOptions { PermitLimit = options.MaxProxyRequests, QueueLimit = 0 });

    // Long polls and streams are cheap but long-lived. They have their own limiter, so that they cannot block other requests.
    private readonly ConcurrencyLimiter _watchLimiter = new(
        new ConcurrencyLimiterOptions { PermitLimit = options.MaxProxyRequests * WatchToRequestLimitRatio, QueueLimit = 0 });
    private readonly HttpMessageInvoker _http = new(nodes, disposeHandler: false);
    private readonly HttpTransformer _transformer = transforms.Create(transform => transform.AddNodeTransforms(signIns));

    private readonly ForwarderRequestConfig _forwarderConfig = new()
    {
        Version = HttpVersion.Version11,
        // Abort a forwarded request after this long without any data, which also covers a response that stalls partway.
        ActivityTimeout = nodes.Timeout,
    };

    private readonly ForwarderRequestConfig _watchConfig = new()
    {
        Version = HttpVersion.Version11,
        // The idle timeout of watch requests must outlast the longest long poll. Streams stay within it, because a node sends a keep-alive
        // every 10 seconds.
        ActivityTimeout = nodes.Timeout + TimeSpan.FromSeconds(KeyApi.MaxWaitSeconds),
    };

    /// <inheritdoc/>
    public void Dispose()
    {
        _http.Dispose();
        _requestLimiter.Dispose();
        _watchLimiter.Dispose();
    }

    internal void Map(IEndpointRouteBuilder routes)
    {
        // Bypass the authorization middleware. ProxyAccess authorizes these requests instead, so that a rejected caller gets problem
        // details and not a redirect to the sign-in page.
        var proxied = routes.MapGroup("").AllowAnonymous();
        proxied.Map(RawTargetRouting.KeyRoutePattern, HandleAsync).WithMetadata(new RequestSizeLimitAttribute(KeyApi.MaxBodySizeBytes));
        proxied.Map(KeyApi.Path, HandleAsync).WithMetadata(new RequestSizeLimitAttribute(KeyApi.MaxBatchSizeBytes));
        proxied.MapPost(KeyApi.BackupChangesPath, HandleAsync).WithMetadata(new RequestSizeLimitAttribute(KeyApi.MaxBodySizeBytes));
    }

    private async Task HandleAsync(HttpContext context)
    {
        audit.WriteBulkReadBeforeResponse(context);
        try
        {
            await AdmitAndForwardAsync(context);
        }
        finally
        {
            await audit.WriteAsync(context);
        }
    }

    private async Task AdmitAndForwardAsync(HttpContext context)
    {
        if (await CheckHeadersAsync(context) is { } refusal)
        {
            await EventSourceErrors.RejectAsync(context, refusal);
            return;
        }

        if (IsSiblingsWrite(context))
        {
            SiblingsWrites.RaiseBodySizeLimit(context.Request);
            if (bodies.CanNeverRead(context.Request))
            {
                await Problem.SiblingsExceedMemory.WriteAsync(context);
                return;
            }
        }

        byte[]? body;
        try
        {
            body = await bodies.ReadAsync(context.Request);
        }
        catch (BadHttpRequestException refused) when (refused.StatusCode == StatusCodes.Status413PayloadTooLarge)
        {
            await BodyLimitOf(context).TooLarge.WriteAsync(context);
            return;
        }
        catch (IOException broken) when (broken is not BadHttpRequestException)
        {
            await Problem.UnreadableRequestBody.WriteAsync(context);
            return;
        }

        // Acquire a concurrency permit only after the body has arrived, so that a slow upload cannot block other requests.
        var description = RequestDescription.Of(context.Request);
        using var permit = (description.IsWatch ? _watchLimiter : _requestLimiter).AttemptAcquire();
        if (body is null || !permit.IsAcquired)
        {
            await EventSourceErrors.RejectAsync(context, Problem.Overloaded);
            return;
        }

        context.Request.Body = new MemoryStream(body);
        var rejection = description.IsBatch ? await access.AdmitBatchAsync(context, body) : null;
        if (rejection is not null)
        {
            await rejection.WriteAsync(context);
            return;
        }

        // Remove the headers that the Connection header names. They are hop-by-hop, and must not be forwarded (RFC 9110, section 7.6.1).
        var headers = context.Request.Headers;
        foreach (var name in headers.GetCommaSeparatedValues(HeaderNames.Connection))
        {
            headers.Remove(name);
        }

        var extra = RequestDescription.Of(context.Request).Batch?.ExtraTimeout ?? TimeSpan.Zero;
        var config = extra > TimeSpan.Zero ? _forwarderConfig with { ActivityTimeout = nodes.Timeout + extra } : _forwarderConfig;
        var error = description.IsWatch ? await ForwardWatchAsync(context) : await ForwardAsync(context, config, CancellationToken.None);
        if (error != ForwarderError.None && !context.Response.HasStarted)
        {
            context.Response.Clear();
            await EventSourceErrors.RejectAsync(context, ProblemOf(error, context));
        }
    }

    private async ValueTask<ForwarderError> ForwardWatchAsync(HttpContext context)
    {
        context.OmitFromRequestDuration();
        using var tokenUse = tokens.FindTokenOf(context.User)?.CountAsOpen();

        // Abort the request shortly after a shutdown or a sign-out. FailoverHandler ends the response body in both cases, but that does not
        // unblock a write to a client that has stopped reading.
        using var abort = new CancellationTokenSource();
        await using var onStop = lifetime.ApplicationStopping.Register(() => abort.CancelAfter(StreamStopGracePeriod));
        await using var onSignInEnd =
            signIns.GetSignInCancellationToken(context.User).Register(() => abort.CancelAfter(StreamStopGracePeriod));
        return await ForwardAsync(context, _watchConfig, abort.Token);
    }

    private ValueTask<ForwarderError> ForwardAsync(HttpContext context, ForwarderRequestConfig config, CancellationToken abort) =>
        forwarder.SendAsync(context, FailoverHandler.PlaceholderBaseAddress.OriginalString, _http, config, _transformer, abort);

    /// <summary>Runs the checks that need no body: the path, the rate limit, the caller's rights and the declared size.</summary>
    /// <returns>The rejection; null if the request may continue.</returns>
    private async Task<Problem?> CheckHeadersAsync(HttpContext context)
    {
        if (!RequestDescription.Of(context.Request).IsForKeyApi && context.Request.Path != KeyApi.BackupChangesPath)
        {
            return Problem.NoSuchPath;
        }

        var isWithinRate = limit.TryAcquire(context.Connection.RemoteIpAddress, out var retryAfterSeconds);
        if (!isWithinRate)
        {
            return Problem.RateLimited(retryAfterSeconds);
        }

        if (await access.AdmitAsync(context) is { } refusal)
        {
            return refusal;
        }

        var (maxSizeBytes, tooLarge) = BodyLimitOf(context);
        return context.Request.ContentLength > maxSizeBytes ? tooLarge : null;
    }

    private static (int MaxSizeBytes, Problem TooLarge) BodyLimitOf(HttpContext context) => context switch
    {
        _ when IsSiblingsWrite(context) => (KeyApi.MaxSiblingsBodySizeBytes, Problem.SiblingsTooLarge),
        _ when RequestLimits.AreExtended(context.Request) => (KeyApi.MaxExtendedBodySizeBytes, Problem.ExtendedLimitsExceeded),
        _ when IsMultiKeyRequest(context) => (KeyApi.MaxBatchSizeBytes, Problem.BatchTooLarge),
        _ => (KeyApi.MaxBodySizeBytes, Problem.ValueTooLarge),
    };

    private static bool IsSiblingsWrite(HttpContext context) => SiblingsWrites.IsRequested(context.Request) && !IsMultiKeyRequest(context);

    private static bool IsMultiKeyRequest(HttpContext context) => RequestDescription.Of(context.Request).IsCollection;

    private static Problem ProblemOf(ForwarderError error, HttpContext context) => error switch
    {
        ForwarderError.RequestCreation => Problem.NotForwardable,
        _ => RequestDescription.Of(context.Request).Effect == RequestEffect.Read ? Problem.ReadTimedOut : Problem.WriteResponseLost,
    };
}
