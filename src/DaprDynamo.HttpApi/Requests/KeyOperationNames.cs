using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.HttpApi.Watches;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.WebUtilities;

namespace DaprDynamo.HttpApi.Requests;

/// <summary>
/// Names the operation that a request to the key API asks for. It uses only the request line and the headers, so that a request has a name
/// even if it is rejected before it is parsed. The names form a fixed set and never contain a client's input.
/// </summary>
public static class KeyOperationNames
{
    /// <summary>A quorum read of one key.</summary>
    public const string Get = "get";

    /// <summary>A linearizable read of one key.</summary>
    public const string StrongGet = "strongGet";

    /// <summary>A read that waits for one key to change.</summary>
    public const string LongPoll = "longPoll";

    /// <summary>An unconditional <c>POST</c> of one key.</summary>
    public const string Create = "create";

    /// <summary>An unconditional <c>PUT</c> of one key.</summary>
    public const string Put = "put";

    /// <summary>An unconditional <c>DELETE</c> of one key.</summary>
    public const string Delete = "delete";

    /// <summary>A write or delete with <c>If-Match</c> or <c>If-None-Match</c>.</summary>
    public const string ConditionalWrite = "conditionalWrite";

    /// <summary>A write that replaces all values of a key.</summary>
    public const string Overwrite = "overwrite";

    /// <summary>One page of a listing.</summary>
    public const string List = "list";

    /// <summary>A stream of changes.</summary>
    public const string Watch = "watch";

    /// <summary>A delete by prefix.</summary>
    public const string DeletePrefix = "deletePrefix";

    /// <summary>A batch as a whole.</summary>
    public const string Batch = "batch";

    /// <summary>A request with an HTTP method that the key API does not support.</summary>
    public const string Other = "other";

    /// <summary>Names a request that a host has received. Call it before any middleware rewrites the path.</summary>
    /// <returns>Null for a request outside the key API, and for a browser's preflight request.</returns>
    public static string? Of(HttpRequest request)
    {
        ArgumentNullException.ThrowIfNull(request);
        if (HttpMethods.IsOptions(request.Method))
        {
            return null;
        }

        // Check the raw target first, because normalization moves a key such as ../admin out of the key API's path.
        var target = request.HttpContext.Features.Get<IHttpRequestFeature>()?.RawTarget;
        var hasKey = target?.StartsWith(KeyApi.PathPrefix, StringComparison.Ordinal) == true;
        if (!hasKey)
        {
            if (!request.Path.StartsWithSegments(KeyApi.Path, StringComparison.OrdinalIgnoreCase, out var rest))
            {
                return null;
            }

            hasKey = rest.HasValue;
        }

        var isConditional = request.Headers.IfMatch.Count + request.Headers.IfNoneMatch.Count > 0;
        return hasKey
            ? OfSingleKey(request.Method, request.QueryString.Value, isConditional)
            : OfManyKeys(request.Method, EventStream.IsRequested(request));
    }

    /// <summary>Names a request to <c>/v1/{key}</c>.</summary>
    /// <param name="query">The encoded query string; null or empty for none.</param>
    /// <param name="isConditional">Whether the request has <c>If-Match</c> or <c>If-None-Match</c>.</param>
    public static string OfSingleKey(string method, string? query, bool isConditional) => method switch
    {
        "GET" when !ValueOf(query, KeyApi.WaitParameter).IsEmpty => LongPoll,
        "GET" => ValueOf(query, KeyApi.ConsistencyParameter) is KeyApi.StrongConsistency ? StrongGet : Get,
        "POST" or "PUT" or "DELETE" when isConditional => ConditionalWrite,
        "PUT" => ValueOf(query, KeyApi.OverwriteParameter) is "true" ? Overwrite : Put,
        "POST" => Create,
        "DELETE" => Delete,
        _ => Other,
    };

    /// <summary>Names a request to <c>/v1</c>.</summary>
    /// <param name="isStream">Whether the request accepts <c>text/event-stream</c>.</param>
    public static string OfManyKeys(string method, bool isStream) => method switch
    {
        "GET" => isStream ? Watch : List,
        "POST" => Batch,
        "DELETE" => DeletePrefix,
        _ => Other,
    };

    private static ReadOnlySpan<char> ValueOf(string? query, string name)
    {
        foreach (var parameter in new QueryStringEnumerable(query))
        {
            if (parameter.DecodeName().Span.Equals(name, StringComparison.OrdinalIgnoreCase))
            {
                return parameter.DecodeValue().Span;
            }
        }

        return [];
    }
}
