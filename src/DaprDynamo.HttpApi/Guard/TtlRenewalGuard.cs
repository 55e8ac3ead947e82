using DaprDynamo.Contracts.PublicApi;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace DaprDynamo.HttpApi.Guard;

/// <summary>
/// Serves a read that would renew a TTL as a plain read, if the caller may not change data. Rejecting it would break caches, which send
/// <c>ttl</c> with every read.
/// </summary>
public static class TtlRenewalGuard
{
    /// <summary>
    /// The reason that is reported when a TTL renewal is skipped because the caller has only the viewer role, or the portal is read-only.
    /// </summary>
    public const string ReadOnlySkipReason = "read-only";

    /// <summary>
    /// The reason that is reported when a TTL renewal is skipped because the request comes from a web page on another origin.
    /// </summary>
    public const string CrossOriginSkipReason = "cross-origin";

    /// <summary>
    /// Turns a read that would extend a key's expiry into a plain read, and reports this in <see cref="KeyApi.RenewalSkippedHeader"/>. The
    /// <c>ttl</c> option is removed from the request's URL or body, so that neither later middleware nor a node that receives the forwarded
    /// request can act on it.
    /// </summary>
    /// <param name="context">A request whose effect is <see cref="RequestEffect.Renew"/>. A batch's body must be a memory stream.</param>
    /// <param name="reason"><see cref="ReadOnlySkipReason"/> or <see cref="CrossOriginSkipReason"/>.</param>
    public static void SkipTtlRenewal(HttpContext context, string reason)
    {
        var request = context.Request;
        var description = RequestDescription.Of(request);
        if (description.IsBatch)
        {
            var body = BatchEffects.WithoutTimeToLive(((MemoryStream)request.Body).ToArray());
            request.Body = new MemoryStream(body);
            request.ContentLength = request.ContentLength is null ? null : body.Length;
            (description with { Batch = new(RequestEffect.Read, []) }).AttachTo(context);
        }
        else
        {
            var http = context.Features.GetRequiredFeature<IHttpRequestFeature>();
            http.RawTarget = KeyQuery.ReplaceParameter(http.RawTarget, KeyApi.TimeToLiveParameter, encodedValue: null);
            http.QueryString = KeyQuery.TextOf(http.RawTarget).ToString();
            RequestDescription.Classify(request);
        }

        // Set the header only when the response starts, because error handling clears any headers that were set earlier.
        context.Response.OnStarting(() =>
        {
            context.Response.Headers[KeyApi.RenewalSkippedHeader] = reason;
            return Task.CompletedTask;
        });
    }
}
