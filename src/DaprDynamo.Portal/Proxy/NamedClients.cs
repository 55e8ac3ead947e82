using System.Net;
using DaprDynamo.Client.Http;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.HttpApi.Guard;
using DaprDynamo.Portal.Access;
using DaprDynamo.Portal.Configuration;
using DaprDynamo.Portal.Live;
using Microsoft.Extensions.Caching.Memory;

namespace DaprDynamo.Portal.Proxy;

/// <summary>Identifies a token by presenting it to <c>/nodes</c>, which every client may read.</summary>
internal sealed class NamedClients(FailoverHandler nodes, LiveCluster cluster, PortalOptions options, TimeProvider time)
    : INamedClients, IDisposable
{
    private const int MaxCachedTokens = 10_000;

    private static readonly TimeSpan RecheckInterval = TimeSpan.FromSeconds(30);

    // An entry outlasts its recheck, so that a client does not count as guessing tokens while the nodes are down.
    private static readonly MemoryCacheEntryOptions CacheEntry = new() { SlidingExpiration = TimeSpan.FromDays(1), Size = 1 };

    private readonly HttpMessageInvoker _http = new(nodes, disposeHandler: false);
    private readonly MemoryCache _known = new(new MemoryCacheOptions { SizeLimit = MaxCachedTokens });

    // Until the first member list arrives, any nodes that require a token may have clients.
    private bool MayExist => cluster.Current.Members?.HasClients ?? (options.RequiresSignIn && options.ApiToken.Length > 0);

    // The typed client also sends its token to /nodes, which the portal does not serve.
    public bool MayHaveSent(HttpContext context) => MayExist
        && (RequestDescription.Of(context.Request).IsForKeyApi
            || context.Request.Path == KeyApi.NodesPath || context.Request.Path == KeyApi.BackupChangesPath);

    public async Task<ClientLookup> IdentifyAsync(string token, CancellationToken cancellationToken)
    {
        var known = _known.Get<KnownClient>(token);
        if (known is not null && time.GetElapsedTime(known.CheckedAt) < RecheckInterval)
        {
            return known.Lookup;
        }

        var answer = await AskNodesAsync(token, cancellationToken);
        var lookup = answer.IsAnswered ? answer : known?.Lookup ?? answer;
        if (lookup.Name is null)
        {
            _known.Remove(token);
        }
        else
        {
            _known.Set(token, new KnownClient(lookup, time.GetTimestamp()), CacheEntry);
        }

        return lookup;
    }

    public void Dispose()
    {
        _http.Dispose();
        _known.Dispose();
    }

    private async Task<ClientLookup> AskNodesAsync(string token, CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, new Uri(FailoverHandler.PlaceholderBaseAddress, KeyApi.NodesPath));
        request.AddClientHeaders(bearerToken: null);
        request.Headers.TryAddWithoutValidation("Authorization", $"Bearer {token}");

        // Mark the request as a relayed one, so that a rejection does not count as an error of the portal's own pages.
        request.Options.Set(RelayedResponse.OptionKey, new RelayedResponse());
        using var response = await _http.SendAsync(request, cancellationToken);
        return response.Headers.TryGetValues(KeyApi.ClientHeader, out var names)
            ? new(IsAnswered: true, names.First())
            : new(IsAnswered: response.StatusCode < HttpStatusCode.InternalServerError, Name: null);
    }

    private sealed record KnownClient(ClientLookup Lookup, long CheckedAt);
}
