using System.Net;
using DaprDynamo.Client.Http;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Portal.Access;
using DaprDynamo.Portal.Live;
using Microsoft.Extensions.Caching.Memory;

namespace DaprDynamo.Portal.Proxy;

/// <summary>Identifies a token by presenting it to <c>/nodes</c>, which every client may read.</summary>
internal sealed class NamedClients(FailoverHandler nodes, LiveCluster cluster) : INamedClients, IDisposable
{
    private const int MaxCachedTokens = 10_000;

    private static readonly MemoryCacheEntryOptions CacheEntry =
        new() { AbsoluteExpirationRelativeToNow = TimeSpan.FromSeconds(30), Size = 1 };

    private readonly HttpMessageInvoker _http = new(nodes, disposeHandler: false);
    private readonly MemoryCache _known = new(new MemoryCacheOptions { SizeLimit = MaxCachedTokens });

    public bool MayHaveSent(HttpContext context) =>
        cluster.Current.Members is { HasClients: true } && RawTargetRouting.RawTargetOf(context) is not null;

    public async Task<ClientLookup> IdentifyAsync(string token, CancellationToken cancellationToken)
    {
        if (_known.Get<ClientLookup>(token) is { } known)
        {
            return known;
        }

        using var request = new HttpRequestMessage(HttpMethod.Get, new Uri(FailoverHandler.PlaceholderBaseAddress, KeyApi.NodesPath));
        request.AddClientHeaders(bearerToken: null);
        request.Headers.TryAddWithoutValidation("Authorization", $"Bearer {token}");

        // Mark the request as a relayed one, so that a rejection does not count as an error of the portal's own pages.
        request.Options.Set(RelayedResponse.OptionKey, new RelayedResponse());
        using var response = await _http.SendAsync(request, cancellationToken);
        return response.Headers.TryGetValues(KeyApi.ClientHeader, out var names)
            ? _known.Set(token, new ClientLookup(IsAnswered: true, names.First()), CacheEntry)
            : new(IsAnswered: response.StatusCode < HttpStatusCode.InternalServerError, Name: null);
    }

    public void Dispose()
    {
        _http.Dispose();
        _known.Dispose();
    }
}
