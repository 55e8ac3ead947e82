using System.Net.Http.Headers;
using DaprDynamo.Contracts.PublicApi;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Primitives;
using Microsoft.Net.Http.Headers;
using MediaType = Microsoft.Net.Http.Headers.MediaTypeHeaderValue;

namespace DaprDynamo.HttpApi.Guard;

/// <summary>
/// Classifies a request from its request line and headers: its operation, its effect, whether it may be resent, and how long it waits.
/// Authorization, origin checks, failover, parsers and reports all use it, so that they cannot disagree. The HTTP method alone is
/// misleading: a GET can renew a value, and a POST can be a batch of reads. Whatever is not known to be harmless counts as a write.
/// </summary>
public sealed record RequestDescription
{
    /// <summary>The media type of a stream of changes.</summary>
    internal const string StreamMediaType = "text/event-stream";

    private readonly RequestEffect _effectOfTarget;
    private readonly bool _isSafeMethod;
    private readonly bool _isLinearizableWrite;
    private readonly bool _hasIdempotencyKey;

    private RequestDescription(string method, string target, PathString routedPath, HeaderFacts headers)
    {
        Target = target;
        Query = KeyQuery.Of(target);
        EncodedKey = KeyPath.TryFind(target, out var encodedKey) ? encodedKey : null;
        IsCollection = EncodedKey is null && KeyPath.IsOfManyKeys(target);

        // A server that does not end the path at '#', such as a Dapr sidecar, can resolve /v1#/../v1/a to a key.
        var isSurelyCollection = IsCollection && !target.Contains('#', StringComparison.Ordinal);
        var mayNameKey = IsForKeyApi && !isSurelyCollection;
        var isGet = HttpMethods.IsGet(method) || HttpMethods.IsHead(method);
        _isSafeMethod = isGet || HttpMethods.IsOptions(method) || HttpMethods.IsTrace(method);
        _effectOfTarget = method switch
        {
            _ when isGet && mayNameKey && Query.TimeToLive is not null => RequestEffect.Renew,
            _ when _isSafeMethod => RequestEffect.Read,
            _ when HttpMethods.IsDelete(method) && isSurelyCollection && Query.IsDryRun => RequestEffect.Read,
            _ => RequestEffect.Write,
        };

        // On a batch, 'overwrite' applies only to some of the writes.
        _isLinearizableWrite =
            headers.IsConditional || HttpMethods.IsPatch(method) || (HttpMethods.IsPut(method) && Query.Overwrite == QueryChoice.Chosen);
        _hasIdempotencyKey = headers.HasIdempotencyKey;
        IsBatch = HttpMethods.IsPost(method) && isSurelyCollection;
        IsStream = _isSafeMethod && Accepts(headers.Accept, StreamMediaType);
        IsLongPoll = isGet && Query is { Wait: QueryChoice.Chosen, TimeToLive: null };
        Operation = NameOperation(method, routedPath, headers.IsConditional);
    }

    /// <summary>The path and query as they were sent, in origin form or absolute form.</summary>
    public string Target { get; }

    public KeyQuery Query { get; }

    /// <summary>The part of the raw path after <c>/v1/</c>, still percent-encoded; null for any other path.</summary>
    public string? EncodedKey { get; }

    /// <summary>Whether the raw path is exactly <c>/v1</c>.</summary>
    public bool IsCollection { get; }

    /// <summary>Whether the raw path is <c>/v1</c> or below it.</summary>
    public bool IsForKeyApi => IsCollection || EncodedKey is not null;

    /// <summary>One of <see cref="KeyOperationNames"/>; null outside the key API, and for a browser's preflight request.</summary>
    public string? Operation { get; }

    /// <summary>Whether the request is a batch or a transaction, whose effect depends on its body.</summary>
    public bool IsBatch { get; }

    /// <summary>What the body of a batch does; null until it has been read. Until then, the batch counts as a write.</summary>
    public BatchEffects? Batch { get; init; }

    public RequestEffect Effect => Batch?.Effect ?? _effectOfTarget;

    /// <summary>
    /// Whether the request may be resent because it changes no value. Do not use this for authorization: it may extend an expiry.
    /// </summary>
    public bool IsRepeatableRead => _isSafeMethod || (IsTransaction && Effect == RequestEffect.Read);

    /// <summary>Whether the request may be resent because nodes recognize it by its idempotency key.</summary>
    public bool IsDeduplicated => _hasIdempotencyKey && (_isLinearizableWrite || IsTransaction);

    /// <summary>Whether the request asks for server-sent events.</summary>
    public bool IsStream { get; }

    /// <summary>Whether the request is a read with a valid <c>wait</c> parameter.</summary>
    public bool IsLongPoll { get; }

    /// <summary>Whether the request waits for changes.</summary>
    public bool IsWatch => IsStream || IsLongPoll;

    /// <summary>How long a long poll may wait for a change; zero for other requests.</summary>
    public TimeSpan Wait => TimeSpan.FromSeconds(IsLongPoll ? Query.WaitSeconds : 0);

    /// <summary>How much longer than an ordinary request a node may take.</summary>
    public TimeSpan ExtraTimeout => Wait + (Batch?.ExtraTimeout ?? TimeSpan.Zero);

    private bool IsTransaction => Batch?.TransactionSize > 0;

    /// <summary>Returns the description of a received request. The first call must precede any middleware that rewrites the path.</summary>
    public static RequestDescription Of(HttpRequest request) => request.HttpContext.Features.Get<RequestDescription>() ?? Classify(request);

    /// <summary>Describes a request that is about to be sent.</summary>
    public static RequestDescription Of(HttpRequestMessage request) =>
        new(request.Method.Method, request.RequestUri!.PathAndQuery, routedPath: default, HeaderFacts.Of(request.Headers));

    /// <summary>Makes this the description that <see cref="Of(HttpRequest)"/> returns.</summary>
    public void AttachTo(HttpContext context) => context.Features.Set(this);

    /// <summary>Describes a received request, and replaces any earlier description. Call it after changing the request's target.</summary>
    internal static RequestDescription Classify(HttpRequest request)
    {
        var target = request.HttpContext.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget;
        var description = new RequestDescription(request.Method, target, request.Path, HeaderFacts.Of(request.Headers));
        description.AttachTo(request.HttpContext);
        return description;
    }

    internal static bool Accepts(StringValues header, string mediaType)
    {
        // Parsing allocates, and most requests accept something else.
        var isMentioned = header.ToString().Contains(mediaType, StringComparison.OrdinalIgnoreCase);
        if (!isMentioned || !MediaType.TryParseList(header, out var types))
        {
            return false;
        }

        foreach (var type in types)
        {
            if (type.Quality != 0 && type.MediaType.Equals(mediaType, StringComparison.OrdinalIgnoreCase))
            {
                return true;
            }
        }

        return false;
    }

    private string? NameOperation(string method, PathString routedPath, bool isConditional)
    {
        // Routing ignores case and decodes paths, so it also sends a path such as /V1 to the key API.
        var isRouted = routedPath.StartsWithSegments(KeyApi.Path, StringComparison.OrdinalIgnoreCase);
        if (HttpMethods.IsOptions(method) || !(IsForKeyApi || isRouted))
        {
            return null;
        }

        var hasKey = EncodedKey is not null || (isRouted && routedPath.Value!.Length > KeyApi.Path.Length);
        return (hasKey, method) switch
        {
            (true, "GET") when Query.Wait != QueryChoice.Absent => KeyOperationNames.LongPoll,
            (true, "GET") => Query.StrongConsistency == QueryChoice.Chosen ? KeyOperationNames.StrongGet : KeyOperationNames.Get,
            (true, "POST" or "PUT" or "DELETE") when isConditional => KeyOperationNames.ConditionalWrite,
            (true, "PUT") => Query.Overwrite == QueryChoice.Chosen ? KeyOperationNames.Overwrite : KeyOperationNames.Put,
            (true, "PATCH") => KeyOperationNames.Patch,
            (true, "POST") => KeyOperationNames.Create,
            (true, "DELETE") => KeyOperationNames.Delete,
            (false, "GET") => IsStream ? KeyOperationNames.Watch : KeyOperationNames.List,
            (false, "POST") => KeyOperationNames.Batch,
            (false, "DELETE") => KeyOperationNames.DeletePrefix,
            _ => KeyOperationNames.Other,
        };
    }

    private readonly record struct HeaderFacts(bool IsConditional, bool HasIdempotencyKey, StringValues Accept)
    {
        internal static HeaderFacts Of(IHeaderDictionary headers) =>
            new(headers.IfMatch.Count + headers.IfNoneMatch.Count > 0, headers.ContainsKey(KeyApi.IdempotencyKeyHeader), headers.Accept);

        internal static HeaderFacts Of(HttpRequestHeaders headers) => new(
            headers.Contains(HeaderNames.IfMatch) || headers.Contains(HeaderNames.IfNoneMatch),
            headers.Contains(KeyApi.IdempotencyKeyHeader),
            headers.NonValidated.TryGetValues(HeaderNames.Accept, out var accept) ? new([.. accept]) : StringValues.Empty);
    }
}
