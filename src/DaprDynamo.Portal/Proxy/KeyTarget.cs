using System.Buffers.Text;
using DaprDynamo.Client.Http;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Core.Ring;
using DaprDynamo.HttpApi.Guard;
using static System.FormattableString;

namespace DaprDynamo.Portal.Proxy;

/// <summary>The path and query with which a request is forwarded to a node, and the key that they identify.</summary>
/// <param name="PathAndQuery">The path and query to forward, without normalization.</param>
/// <param name="Key">The key; null if the path contains no valid key.</param>
/// <param name="KeyError">The error message for the client if the key is invalid; otherwise null.</param>
internal sealed record KeyTarget(string PathAndQuery, Key? Key, string? KeyError)
{
    private const string Base64UrlEncodingParameter = KeyApi.EncodingParameter + "=" + KeyApi.Base64UrlEncoding;

    // Dot segments and double slashes can be part of a key, so the path must not be normalized.
    private static readonly UriCreationOptions WithoutNormalization = new() { DangerousDisablePathAndQueryCanonicalization = true };

    /// <summary>
    /// Parses a request's raw path and query. If the request will pass through a Dapr sidecar, which decodes and normalizes paths, the key
    /// is re-encoded in base64url.
    /// </summary>
    internal static KeyTarget Parse(string pathAndQuery, bool throughSidecar)
    {
        if (!KeyPath.TryFind(pathAndQuery, out var encodedKey))
        {
            return new KeyTarget(pathAndQuery, Key: null, KeyError: null);
        }

        var sent = throughSidecar ? pathAndQuery.Split('#', 2)[0] : pathAndQuery;
        var isBase64Url = KeyQuery.Of(sent).Base64UrlEncoding == QueryChoice.Chosen;
        if (!KeyPath.TryDecode(encodedKey, isBase64Url, out var utf8, out var error))
        {
            return new KeyTarget(pathAndQuery, Key: null, error);
        }

        if (throughSidecar)
        {
            var query = sent.Split('?', 2) is [_, var text] ? text : "";

            // Add the query parameter that marks the key as base64url. If the client already sent that parameter with an unknown encoding,
            // it now appears twice, and the node correctly rejects the request.
            if (!isBase64Url)
            {
                query = query.Length == 0 ? Base64UrlEncodingParameter : $"{query}&{Base64UrlEncodingParameter}";
            }

            pathAndQuery = $"{KeyApi.PathPrefix}{Base64Url.EncodeToString(utf8)}?{query}";
        }

        return new KeyTarget(pathAndQuery, Key.FromUtf8(utf8), KeyError: null);
    }

    /// <summary>Reduces a long poll's wait parameter by the time already spent on failed attempts, before the request is retried.</summary>
    internal KeyTarget WithRemainingWait(TimeSpan wait, TimeSpan elapsed)
    {
        var seconds = (int)wait.TotalSeconds;
        var remaining = LongPoll.RemainingSeconds(seconds, elapsed);
        return remaining < seconds
            ? this with { PathAndQuery = KeyQuery.ReplaceParameter(PathAndQuery, KeyApi.WaitParameter, Invariant($"{remaining}")) }
            : this;
    }

    /// <summary>Returns the absolute URL of this target at a node.</summary>
    internal Uri ToUriAtNode(Uri node) => CreateUnnormalizedUri(node.GetLeftPart(UriPartial.Authority) + PathAndQuery);

    /// <summary>Creates a URL without normalizing its path and query.</summary>
    internal static Uri CreateUnnormalizedUri(string text) => new(text, WithoutNormalization);
}
