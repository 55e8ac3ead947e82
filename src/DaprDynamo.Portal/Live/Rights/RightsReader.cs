using System.Net;
using System.Text.Json;
using DaprDynamo.Client;
using DaprDynamo.Client.Http;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Portal.Configuration;
using DaprDynamo.ServiceDefaults.Credentials;

namespace DaprDynamo.Portal.Live.Rights;

/// <summary>Asks a node which keys a token may read.</summary>
/// <param name="nodes">Sends requests to the nodes' key API. This class disposes it.</param>
internal sealed class RightsReader(HttpMessageHandler nodes, PortalOptions options) : IDisposable
{
    private readonly HttpClient _http = new(nodes) { Timeout = TimeSpan.FromMilliseconds(options.NodeTimeoutMs) };

    public void Dispose() => _http.Dispose();

    /// <returns>Null if the node gave no usable response.</returns>
    internal async Task<KeyScope?> ReadAsync(NodeAddress node, string token, CancellationToken cancellationToken)
    {
        try
        {
            using var response = await GetRightsAsync(node, token, cancellationToken);
            return response.StatusCode switch
            {
                HttpStatusCode.OK => await ReadScopeAsync(response.Content, cancellationToken),
                HttpStatusCode.Unauthorized => KeyScope.None,

                // The node is older than 0.5.0, or a sidecar denies the path. Earlier rights must not outlast a revocation unnoticed.
                HttpStatusCode.NotFound or HttpStatusCode.Forbidden => KeyScope.Unknown,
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

    private async Task<HttpResponseMessage> GetRightsAsync(NodeAddress node, string token, CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, node.Uri.AppendPath(KeyApi.RightsPath));
        request.AddClientHeaders(token.Length > 0 ? token : null);
        request.Headers.TryAddWithoutValidation(RequestCaller.HeaderName, "portal");
        ClusterGuard.AddClusterId(request, node);
        return await _http.SendAsync(request, cancellationToken);
    }
}
