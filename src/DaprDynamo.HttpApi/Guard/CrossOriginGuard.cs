using System.Net;
using DaprDynamo.ServiceDefaults;
using DaprDynamo.ServiceDefaults.Health;
using DaprDynamo.ServiceDefaults.Options;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Primitives;
using Microsoft.Net.Http.Headers;

namespace DaprDynamo.HttpApi.Guard;

/// <summary>
/// Protects a host that requires no token from CSRF and DNS rebinding, by which any web page could use it through a visitor's browser. DNS
/// rebinding is detected by the Host header, and cross-origin requests by Sec-Fetch-Site or Origin. Non-browser clients are allowed,
/// including those that use a private network name for the host.
/// </summary>
public sealed class CrossOriginGuard
{
    /// <summary>The header in which a browser states how the page's origin relates to the request's target.</summary>
    public const string FetchSiteHeaderName = "Sec-Fetch-Site";

    /// <summary>The header with which browsers mark a prefetch.</summary>
    private const string PurposeHeader = "Sec-Purpose";

    private const string HostNotAllowedMessage =
        "The request's host name is not allowed (DNS rebinding protection). "
        + $"Use an IP address or localhost, or add the name to the setting {HostSettings.AllowedHosts}.";

    private const string OriginNotAllowedMessage =
        $"The cross-origin request is not allowed. To allow it, add the origin to the setting {HostSettings.AllowedOrigins}.";

    // These suffixes do not exist in the public DNS, so an attacker cannot use them for DNS rebinding: RFC 6762, RFC 8375, ICANN's
    // private-use "internal", and Kubernetes service names.
    private static readonly string[] PrivateSuffixes = [".local", ".internal", ".home.arpa", ".svc"];

    private readonly List<StringSegment> _allowedHostNames;
    private readonly string[] _allowedOrigins;
    private readonly bool _listensOnNonLoopbackAddress;

    /// <summary>Creates a guard.</summary>
    /// <param name="isOnNetwork">Whether the host listens on a non-loopback address. If so, private network names are allowed.</param>
    /// <param name="ownNames">The host's own names, which are allowed in addition to <c>localhost</c>.</param>
    public CrossOriginGuard(IConfiguration configuration, bool isOnNetwork, params IEnumerable<string> ownNames)
    {
        _listensOnNonLoopbackAddress = isOnNetwork;
        // Skip the wildcard listen address "*": as a pattern, it would allow every name.
        _allowedHostNames =
            [.. ownNames.Where(static name => name != "*").Append("localhost").Concat(ReadList(configuration, HostSettings.AllowedHosts))];
        _allowedOrigins = ReadAllowedOrigins(configuration);
    }

    /// <summary>
    /// Checks the Host header and origin of a request that no token protects. Returns the error message, or null to allow it.
    /// </summary>
    public string? CheckHostAndOrigin(HttpRequest request)
    {
        // Health probes may use any host name. They change nothing and return no stored data.
        if (request.Path.StartsWithSegments(HealthExtensions.Root, StringComparison.Ordinal))
        {
            return null;
        }

        return IsAllowedHost(request.Host) ? CheckOrigin(request) : HostNotAllowedMessage;
    }

    /// <summary>
    /// Checks a request's origin but not its Host header, for a host with cookie authentication. Browsers send the host's cookies with
    /// cross-origin requests, but not to an attacker's host name, so DNS rebinding is no threat. Returns the error message, or null to
    /// allow the request.
    /// </summary>
    public string? CheckOrigin(HttpRequest request) =>
        IsSameOrigin(request) || IsAllowedOrigin(request) || IsOpenToAnyOrigin(request) ? null : OriginNotAllowedMessage;

    /// <summary>
    /// Removes the <c>ttl</c> option from a read if a web page on another origin may have sent it, so that the page cannot extend a key's
    /// expiry. Call this method for every request that passed the origin check.
    /// </summary>
    public void RemoveTtlFromCrossOriginRead(HttpRequest request)
    {
        if (!MayRenewTtl(request) && RequestDescription.Of(request).Effect == RequestEffect.Renew)
        {
            TtlRenewalGuard.SkipTtlRenewal(request.HttpContext, TtlRenewalGuard.CrossOriginSkipReason);
        }
    }

    /// <summary>Returns whether a request has headers that browsers add.</summary>
    public static bool IsFromBrowser(HttpRequest request) => HasOriginHeaders(request) || HasBrowserUserAgent(request);

    /// <summary>Returns the origins that may send cross-origin requests, such as <c>https://shop.example</c>.</summary>
    internal static string[] ReadAllowedOrigins(IConfiguration configuration) => ReadList(configuration, HostSettings.AllowedOrigins);

    private static string[] ReadList(IConfiguration configuration, string setting) =>
        (configuration[setting] ?? "").Split(';', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);

    /// <summary>
    /// Returns whether the Host header rules out DNS rebinding. An IP address cannot be rebound, and a request without the header comes
    /// from an HTTP/1.0 client, not from a browser.
    /// </summary>
    private bool IsAllowedHost(HostString host) =>
        !host.HasValue
        || IPAddress.IsValid(host.Host)
        || HostString.MatchesAny(host.Host, _allowedHostNames)
        || (_listensOnNonLoopbackAddress && IsPrivateNetworkName(host.Host));

    /// <summary>
    /// Returns whether a name resolves only in a private network, such as <c>node-1</c> in Compose or
    /// <c>node-1.nodes.shop.svc.cluster.local</c> in Kubernetes.
    /// </summary>
    private static bool IsPrivateNetworkName(string host) =>
        !host.Contains('.', StringComparison.Ordinal)
        || Array.Exists(PrivateSuffixes, suffix => host.EndsWith(suffix, StringComparison.OrdinalIgnoreCase));

    /// <summary>
    /// Returns whether a page on any origin may send this request: it is neither a write nor a WebSocket upgrade. Browsers hide the
    /// response to a read from other origins, but not the messages of a WebSocket.
    /// </summary>
    private static bool IsOpenToAnyOrigin(HttpRequest request) =>
        RequestDescription.Of(request).Effect != RequestEffect.Write && !request.Headers.ContainsKey(HeaderNames.Upgrade);

    private bool IsAllowedOrigin(HttpRequest request) =>
        request.Headers.Origin is [{ } origin] && _allowedOrigins.Contains(origin, StringComparer.OrdinalIgnoreCase);

    /// <summary>
    /// Returns whether a request is same-origin. Prefers Sec-Fetch-Site, which browsers send in secure contexts, because it stays correct
    /// when a proxy rewrites the Host header.
    /// </summary>
    private static bool IsSameOrigin(HttpRequest request) => request.Headers[FetchSiteHeaderName] is [{ } site]
        ? site is "same-origin" or "none"
        : request.Headers.Origin.Count == 0 || request.Headers.Origin.All(origin => MatchesRequestHost(origin, request));

    /// <summary>
    /// Returns whether a GET that renews a TTL comes from a program, the same origin or an allowed origin. Browsers omit Origin from a GET
    /// unless it uses CORS, so other headers are checked too.
    /// </summary>
    private bool MayRenewTtl(HttpRequest request)
    {
        var headers = request.Headers;
        if (headers.Origin.Count > 0)
        {
            return IsAllowedOrigin(request) || IsSameOrigin(request);
        }

        if (headers.ContainsKey(FetchSiteHeaderName))
        {
            // Do not trust a prefetch as same-origin. Any page can request one, and Chromium sends it with "Sec-Fetch-Site: none", as for
            // an address that the user typed.
            return (IsSameOrigin(request) && !headers.ContainsKey(PurposeHeader)) || HasAllowedReferer(request);
        }

        // Fall back to User-Agent and Referer, because browsers send no Sec-Fetch-Site over plain HTTP except to localhost. A page can
        // suppress Referer, but cannot forge it.
        return !HasBrowserUserAgent(request) || HasHeaderThatRequiresCors(request)
            || MatchesRequestHost(headers.Referer, request) || HasAllowedReferer(request);
    }

    private bool HasAllowedReferer(HttpRequest request) =>
        Uri.TryCreate(request.Headers.Referer, UriKind.Absolute, out var page)
        && _allowedOrigins.Contains(page.GetLeftPart(UriPartial.Authority), StringComparer.OrdinalIgnoreCase);

    /// <summary>
    /// Returns whether the request has an If-Match or correlation ID header. A web page on another origin can send these headers only with
    /// CORS, which also adds Origin, so a request that has one of them but no Origin is not from such a page. Lock renewals have If-Match,
    /// and the portal adds a correlation ID to the requests that it forwards.
    /// </summary>
    private static bool HasHeaderThatRequiresCors(HttpRequest request) =>
        request.Headers.IfMatch.Count > 0 || request.Headers.ContainsKey(CorrelationId.HeaderName);

    private static bool HasOriginHeaders(HttpRequest request) =>
        request.Headers.ContainsKey(FetchSiteHeaderName) || request.Headers.Origin.Count > 0;

    /// <summary>
    /// Returns whether the User-Agent is a browser's. It looks for "Gecko", which every browser engine sends, because "Mozilla" would also
    /// match programs such as PowerShell.
    /// </summary>
    private static bool HasBrowserUserAgent(HttpRequest request) =>
        request.Headers.UserAgent.ToString().Contains("Gecko", StringComparison.Ordinal);

    private static bool MatchesRequestHost(string? url, HttpRequest request) =>
        Uri.TryCreate(url, UriKind.Absolute, out var page)
        && string.Equals(page.Authority, request.Host.Value, StringComparison.OrdinalIgnoreCase);
}
