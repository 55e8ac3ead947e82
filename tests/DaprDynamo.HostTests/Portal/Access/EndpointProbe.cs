using System.Net;
using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Authorization.Policy;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.StaticAssets;
using Microsoft.Extensions.DependencyInjection;

namespace DaprDynamo.HostTests.Portal.Access;

/// <summary>A kind of client whose access is tested, such as a viewer or a cross-origin page.</summary>
/// <param name="Name">The caller's name in the access table.</param>
/// <param name="Address">The address to which the caller sends requests.</param>
/// <param name="Headers">The headers that the caller adds to every request.</param>
internal sealed record Caller(string Name, Uri Address, params (string Name, string Value)[] Headers);

/// <summary>Builds a host's access table by sending a request to every endpoint as every caller.</summary>
internal sealed partial class EndpointProbe : IDisposable
{
    private const int EndpointsPerLine = 4;

    private static readonly string[] AnyMethod = ["GET", "POST"];

    private static readonly (string Name, string Value)[] WebSocketHeaders =
    [
        ("Connection", "Upgrade"),
        ("Upgrade", "websocket"),
        ("Sec-WebSocket-Version", "13"),
        ("Sec-WebSocket-Key", "AAAAAAAAAAAAAAAAAAAAAA=="),
    ];

    // Paths are sent as written. Normalizing them in the client would hide how the server handles unusual ones.
    private static readonly UriCreationOptions UnnormalizedUri = new() { DangerousDisablePathAndQueryCanonicalization = true };

    private readonly HttpMessageInvoker _http = new(
        new SocketsHttpHandler { AllowAutoRedirect = false, UseCookies = false, UseProxy = false });

    public void Dispose() => _http.Dispose();

    /// <summary>
    /// Makes a host return an empty response as soon as a request is authorized, which saves rendering a page for each probe.
    /// </summary>
    internal static void SkipEndpointExecution(IServiceCollection services) =>
        services.AddSingleton<IAuthorizationMiddlewareResultHandler, AuthorizeOnlyHandler>();

    /// <summary>Returns a text table of all endpoints, grouped by the callers that they admit.</summary>
    internal async Task<string> ReadTableAsync(WebApplication host, params Caller[] callers)
    {
        var rows = new List<(string Endpoint, string LetIn)>();
        foreach (var (name, method, path) in EndpointsOf(host))
        {
            var admitted = new List<string>();
            foreach (var caller in callers)
            {
                if (await IsAdmittedAsync(caller, method, path))
                {
                    admitted.Add(caller.Name);
                }
                else if (await FindBypassAsync(caller, method, path) is { } spelling)
                {
                    admitted.Add($"{caller.Name} by {spelling}");
                }
            }

            rows.Add((name, admitted.Count > 0 ? string.Join(", ", admitted) : "nobody"));
        }

        return string.Join('\n', rows.GroupBy(row => row.LetIn).OrderBy(line => line.Key, StringComparer.Ordinal)
            .SelectMany(line => line.Select(row => row.Endpoint).Distinct().Order(StringComparer.Ordinal).Chunk(EndpointsPerLine)
                .Select(endpoints => "    " + string.Join(", ", endpoints)).Prepend(line.Key)));
    }

    private static IEnumerable<(string Name, string Method, string Path)> EndpointsOf(WebApplication host)
    {
        var endpoints = ((IEndpointRouteBuilder)host).DataSources.SelectMany(source => source.Endpoints).OfType<RouteEndpoint>().ToList();
        var files = endpoints.Where(endpoint => endpoint.Metadata.GetMetadata<StaticAssetDescriptor>() is not null).ToList();
        if (files.Count > 0)
        {
            yield return ("files", "GET", PathOf(files[0]));
        }

        foreach (var endpoint in endpoints.Except(files))
        {
            var path = PathOf(endpoint);
            foreach (var method in MethodsOf(endpoint, path))
            {
                yield return ($"{method} /{endpoint.RoutePattern.RawText!.Trim('/')}", method, path);
            }
        }
    }

    private static IReadOnlyList<string> MethodsOf(RouteEndpoint endpoint, string path)
    {
        var isSocket = endpoint.Metadata.GetMetadata<HubMetadata>() is not null && !path.EndsWith("negotiate", StringComparison.Ordinal);
        if (isSocket)
        {
            return ["socket"];
        }

        return endpoint.Metadata.GetMetadata<HttpMethodMetadata>() is { HttpMethods.Count: > 0 } named ? named.HttpMethods : AnyMethod;
    }

    private static string PathOf(RouteEndpoint endpoint) => "/" + RouteParameter().Replace(
        endpoint.RoutePattern.RawText!.Trim('/'), static match => match.Groups[1].Value == "documentName" ? "v1" : "x");

    /// <summary>Tries alternative spellings of a path for which the caller was rejected.</summary>
    /// <returns>The first spelling that bypasses the access check, or null if none does.</returns>
    private async Task<string?> FindBypassAsync(Caller caller, string method, string path)
    {
        string[] spellings =
        [
            path.ToUpperInvariant(),
            path + "/",
            "/" + path,
            $"/nothing/..{path}",
            path.Length < 2 ? path : $"/%{(int)path[1]:X2}{path[2..]}",
        ];
        foreach (var spelling in spellings.Where(spelling => spelling != path))
        {
            if (await IsAdmittedAsync(caller, method, spelling, admitsNotFound: false))
            {
                return spelling;
            }
        }

        return null;
    }

    private async Task<bool> IsAdmittedAsync(Caller caller, string method, string path, bool admitsNotFound = true)
    {
        var isSocket = method == "socket";
        var address = new Uri(caller.Address.GetLeftPart(UriPartial.Authority) + path, UnnormalizedUri);
        using var request = new HttpRequestMessage(isSocket ? HttpMethod.Get : new HttpMethod(method), address);
        foreach (var (name, value) in caller.Headers.Concat(isSocket ? WebSocketHeaders : []))
        {
            request.Headers.TryAddWithoutValidation(name, value);
        }

        using var response = await _http.SendAsync(request, CancellationToken.None);
        return response.StatusCode is not (HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden)
            && response.Headers.Location?.OriginalString.StartsWith("/sign-in?", StringComparison.Ordinal) != true
            && (admitsNotFound || response.StatusCode is not (HttpStatusCode.NotFound or HttpStatusCode.MethodNotAllowed));
    }

    private sealed class AuthorizeOnlyHandler : IAuthorizationMiddlewareResultHandler
    {
        private readonly AuthorizationMiddlewareResultHandler _defaultHandler = new();

        public Task HandleAsync(
            RequestDelegate next, HttpContext context, AuthorizationPolicy policy, PolicyAuthorizationResult authorizeResult) =>
            _defaultHandler.HandleAsync(
                context.GetEndpoint() is RouteEndpoint ? static _ => Task.CompletedTask : next, context, policy, authorizeResult);
    }

    [GeneratedRegex(@"\{\**(\w+)[^}]*\}")]
    private static partial Regex RouteParameter();
}
