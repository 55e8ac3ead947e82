using DaprDynamo.Contracts.PublicApi;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.WebUtilities;

namespace DaprDynamo.HttpApi.Guard;

/// <summary>
/// Classifies requests as reads, TTL renewals or writes. Authorization, origin checks and the audit logs of nodes and the portal all use
/// it, because the HTTP method alone is misleading: a GET can renew a value, and a POST can be a batch of reads.
/// </summary>
public static class RequestEffects
{
    /// <summary>
    /// Classifies a request. A batch counts as a write unless its body has been parsed and the resulting <see cref="BatchEffects"/> added
    /// to <c>HttpContext.Features</c>.
    /// </summary>
    public static RequestEffect Of(HttpRequest request)
    {
        ArgumentNullException.ThrowIfNull(request);
        return request.HttpContext.Features.Get<BatchEffects>()?.Effect ?? Of(request.Method, TargetOf(request));
    }

    /// <summary>
    /// Classifies whether a request reads or changes data, from its method and target only. A batch counts as a write, because only its
    /// body shows what it does.
    /// </summary>
    /// <param name="target">The path and query as they were sent, in origin form or absolute form.</param>
    public static RequestEffect Of(string method, string target)
    {
        ArgumentNullException.ThrowIfNull(target);
        if (!IsSafeMethod(method))
        {
            var isDryRun = HttpMethods.IsDelete(method) && IsCollectionPath(target) && IsDryRun(target);
            return isDryRun ? RequestEffect.Read : RequestEffect.Write;
        }

        var isGet = HttpMethods.IsGet(method) || HttpMethods.IsHead(method);
        return isGet && IsKeyPath(target) && TimeToLiveOf(target) is not null ? RequestEffect.Renew : RequestEffect.Read;
    }

    /// <summary>Returns whether a request is a batch, whose effect depends on its body.</summary>
    public static bool IsBatch(HttpRequest request)
    {
        ArgumentNullException.ThrowIfNull(request);
        return HttpMethods.IsPost(request.Method) && IsCollectionPath(TargetOf(request));
    }

    /// <summary>
    /// Returns whether an HTTP method is safe (RFC 9110, section 9.2.1). Use this to decide on retries, but not for authorization, because
    /// a GET can extend a key's expiry.
    /// </summary>
    public static bool IsSafeMethod(string method) =>
        HttpMethods.IsGet(method) || HttpMethods.IsHead(method) || HttpMethods.IsOptions(method) || HttpMethods.IsTrace(method);

    /// <summary>Returns the decoded value of a target's <c>ttl</c> parameter; null if it has none.</summary>
    public static string? TimeToLiveOf(string target) =>
        QueryHelpers.ParseQuery(QueryOf(target)).TryGetValue(KeyApi.TimeToLiveParameter, out var text) ? text.ToString() : null;

    /// <summary>
    /// Returns a request target (path and query) without its <c>ttl</c> parameters. Everything else is unchanged, byte for byte.
    /// </summary>
    public static string WithoutTimeToLive(string target)
    {
        var query = QueryOf(target);
        var others =
            string.Join('&', ParametersOf(query).Where(static parameter => !HasParameterName(parameter, KeyApi.TimeToLiveParameter)));
        return target[..^query.Length] + (others.Length == 0 ? "" : $"?{others}");
    }

    /// <summary>Returns a target's query, including its question mark; empty if it has none.</summary>
    internal static string QueryOf(string target)
    {
        ArgumentNullException.ThrowIfNull(target);
        return target.IndexOf('?', StringComparison.Ordinal) is >= 0 and var start ? target[start..] : "";
    }

    private static string TargetOf(HttpRequest request) => request.HttpContext.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget;

    /// <summary>
    /// Returns whether a request's URL has the path <c>/v1</c> itself rather than the path of a key. Always false if the URL contains '#',
    /// because a server that does not treat '#' as the end of the path, such as a Dapr sidecar, can resolve <c>/v1#/../v1/a</c> to a key.
    /// </summary>
    private static bool IsCollectionPath(string target) => KeyPath.IsOfManyKeys(target) && !target.Contains('#', StringComparison.Ordinal);

    private static bool IsKeyPath(string target) =>
        KeyPath.TryFind(target, out _) || (KeyPath.IsOfManyKeys(target) && !IsCollectionPath(target));

    /// <summary>
    /// Returns whether the query has exactly one <c>dryRun</c> parameter, with the literal value <c>true</c>. This matches the nodes, which
    /// do not decode the value and reject a repeated parameter.
    /// </summary>
    private static bool IsDryRun(string target) =>
        ParametersOf(QueryOf(target)).Where(static parameter => HasParameterName(parameter, KeyApi.DryRunParameter)).ToList() is [var only]
        && only.Split('=', 2) is [_, "true"];

    private static string[] ParametersOf(string query) => query.Length == 0 ? [] : query[1..].Split('&');

    /// <summary>
    /// Returns whether a <c>name=value</c> pair of a query string has the given name. It uses the same parser as the nodes, which decodes
    /// names and ignores their case.
    /// </summary>
    private static bool HasParameterName(string parameter, string name) => QueryHelpers.ParseQuery($"?{parameter}").ContainsKey(name);
}
