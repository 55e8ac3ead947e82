using System.Text;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Contracts.Telemetry;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace DaprDynamo.HttpApi.Requests;

/// <summary>Describes a request to the key API as a telemetry event, using only what its HTTP request and response show.</summary>
public static class HttpRequestEvents
{
    private const int MaxErrorLength = 400;
    private const int KeyCharactersPerWeight = 1024;

    /// <summary>Creates the event of a completed request. It has no calls, and its status is unknown apart from the HTTP status.</summary>
    /// <param name="hostId">The ID of the node or portal that responded.</param>
    /// <param name="now">When the request ended.</param>
    /// <param name="knownKey">A key that the request used, which saves decoding the URL of a single-key request; null if unknown.</param>
    public static RequestEvent Of(in CompletedKeyRequest request, string hostId, DateTimeOffset now, string? knownKey = null)
    {
        var (verb, key) = TargetOf(request.Context, request.Operation, knownKey);
        return new RequestEvent
        {
            At = now - request.Duration,
            TraceId = request.TraceId,
            Operation = request.Operation,
            Verb = verb,
            Key = key,
            Caller = request.DescribeCaller(),
            HttpStatus = request.Status,
            Error = request.Error is { } problem ? Truncate(problem.Detail) : null,
            Unresponsive = request.Error?.UnresponsiveIds,
            Status = RequestStatus.Unknown,
            IsFailure = ResponseStatuses.IsFailed(request.Status),
            IsLongLived = request.IsWatch,
            DurationMs = request.Duration.TotalMilliseconds,
            Coordinator = hostId,
            IsForwarded = false,
            Needed = 0,
            Replicas = 0,
            Answered = [],
            Siblings = 0,
            Calls = [],
        };
    }

    /// <summary>Returns an event's share of a bounded list. A row or a long list of keys takes as much memory as an event.</summary>
    public static int WeightOf(RequestEvent request)
    {
        var keyCharacters = request.Transaction?.Keys.Sum(static listed => listed.Key.Length) ?? 0;
        return 1 + (request.Rows?.Count ?? 0) + (keyCharacters / KeyCharactersPerWeight);
    }

    private static string Truncate(string text) =>
        text.Length <= MaxErrorLength ? text : text[..(MaxErrorLength - (char.IsLowSurrogate(text[MaxErrorLength]) ? 1 : 0))] + "…";

    /// <summary>Returns the event's verb, and the request's key or prefix. The key is empty if it is missing or invalid.</summary>
    private static (string Verb, string Key) TargetOf(HttpContext context, string operation, string? knownKey)
    {
        var query = context.Request.Query;
        var isBase64Url = query[KeyApi.EncodingParameter] == KeyApi.Base64UrlEncoding;
        if (!KeyPath.TryFind(context.Features.Get<IHttpRequestFeature>()?.RawTarget ?? "", out var encodedKey))
        {
            return (operation, Decode(Uri.EscapeDataString(query[KeyApi.PrefixParameter].ToString()), isBase64Url: false));
        }

        // An unsupported method is text that the client controls, so it does not become the verb.
        var verb = RequestVerbs.OfMethod(context.Request.Method);
        return (RequestVerbs.All.Contains(verb) ? verb : operation, knownKey ?? Decode(encodedKey, isBase64Url));
    }

    private static string Decode(string encodedKey, bool isBase64Url) =>
        KeyPath.TryDecode(encodedKey, isBase64Url, out var utf8, out _) ? Encoding.UTF8.GetString(utf8) : "";
}
