using System.Net;
using System.Text.Json;
using DaprDynamo.Client;
using DaprDynamo.Client.Http;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Portal.Configuration;
using DaprDynamo.ServiceDefaults.Credentials;

namespace DaprDynamo.Portal.Live.Rights;

/// <summary>Asks a node which keys a token may read. Calls must not overlap.</summary>
/// <param name="nodes">Sends requests to the nodes' key API. This class disposes it.</param>
internal sealed class RightsReader(HttpMessageHandler nodes, PortalOptions options, TimeProvider time) : IDisposable
{
    // A node counts and traces a list like any request, and reports a problem if it denies several in a minute.
    private static readonly TimeSpan ListInterval = TimeSpan.FromMinutes(1);

    private readonly HttpClient _http = new(nodes) { Timeout = TimeSpan.FromMilliseconds(options.NodeTimeoutMs) };
    private (string Token, long At, KeyScope Scope)? _lastList;

    public void Dispose() => _http.Dispose();

    /// <returns>Null if the node gave no usable response.</returns>
    internal async Task<KeyScope?> ReadAsync(NodeAddress node, string token, CancellationToken cancellationToken)
    {
        try
        {
            using var response = await GetAsync(node, KeyApi.RightsPath, token, cancellationToken);
            return response.StatusCode switch
            {
                HttpStatusCode.OK => await ReadScopeAsync(response.Content, cancellationToken),
                HttpStatusCode.Unauthorized => KeyScope.None,

                // A sidecar's or proxy's rules may predate this route.
                HttpStatusCode.NotFound or HttpStatusCode.Forbidden => await InferAsync(node, token, cancellationToken),
                _ => null,
            };
        }
        catch (Exception failure) when (failure is HttpRequestException or IOException or JsonException or OperationCanceledException
            && !cancellationToken.IsCancellationRequested)
        {
            return null;
        }
    }

    private static async Task<KeyScope?> ReadScopeAsync(HttpContent body, CancellationToken cancellationToken) =>
        await body.ReadFromJsonAsync<RightsResponse>(ApiJson.Options, cancellationToken) is { Read: { } read } ? KeyScope.Of(read) : null;

    /// <summary>The node list names the token's client. Whether that may read all keys shows in a list without a prefix.</summary>
    private async Task<KeyScope?> InferAsync(NodeAddress node, string token, CancellationToken cancellationToken)
    {
        using var response = await GetAsync(node, KeyApi.NodesPath, token, cancellationToken);
        var client = response.Headers.TryGetValues(KeyApi.ClientHeader, out var names) ? names.First() : null;
        return (client, response.StatusCode) switch
        {
            (KeyApi.ApiTokenClient, _) or (null, HttpStatusCode.OK) => KeyScope.All,
            (null, HttpStatusCode.Unauthorized) => KeyScope.None,

            // This route is blocked too. Earlier rights must not outlast a revocation unnoticed.
            (null, HttpStatusCode.NotFound or HttpStatusCode.Forbidden) => KeyScope.Unknown,
            (null, _) => null,
            _ => await ListAllKeysAsync(node, token, cancellationToken),
        };
    }

    private async Task<KeyScope?> ListAllKeysAsync(NodeAddress node, string token, CancellationToken cancellationToken)
    {
        if (_lastList is { } last && last.Token == token && time.GetElapsedTime(last.At) < ListInterval)
        {
            return last.Scope;
        }

        using var response = await GetAsync(node, $"{KeyApi.Path}?limit=1", token, cancellationToken);
        var scope = response.StatusCode switch
        {
            HttpStatusCode.OK => KeyScope.All,
            HttpStatusCode.Forbidden => KeyScope.Unknown,
            _ => null,
        };
        _lastList = scope is null ? null : (token, time.GetTimestamp(), scope);
        return scope;
    }

    private async Task<HttpResponseMessage> GetAsync(NodeAddress node, string path, string token, CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, node.Uri.AppendPath(path));
        request.AddClientHeaders(token.Length > 0 ? token : null);
        request.Headers.TryAddWithoutValidation(RequestCaller.HeaderName, "portal");
        ClusterGuard.AddClusterId(request, node);
        return await _http.SendAsync(request, cancellationToken);
    }
}
