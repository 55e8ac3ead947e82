using System.Collections.Concurrent;
using System.Net;
using System.Net.Http.Headers;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.TestKit.Fakes;

/// <summary>A fake cluster of three nodes, http://n1 to http://n3, with scripted responses. Every key's replicas are n2, then n3.</summary>
public sealed class ScriptedNodes : HttpMessageHandler
{
    private readonly ConcurrentQueue<string> _sent = new();

    /// <summary>The scripted response of a node to key requests. A node without an entry responds with success.</summary>
    public ConcurrentDictionary<string, Func<HttpResponseMessage>> Responses { get; } = new(StringComparer.Ordinal);

    /// <summary>The nodes that refuse connections.</summary>
    public ConcurrentDictionary<string, bool> Dead { get; } = new(StringComparer.Ordinal);

    /// <summary>The nodes that accept requests and never respond.</summary>
    public ConcurrentDictionary<string, bool> Frozen { get; } = new(StringComparer.Ordinal);

    /// <summary>
    /// For each node that is behind a fake proxy, the response that the proxy returns for every request instead of forwarding it.
    /// </summary>
    public ConcurrentDictionary<string, Func<HttpResponseMessage>> Proxies { get; } = new(StringComparer.Ordinal);

    /// <summary>The cluster ID of each node that belongs to another cluster than the default one.</summary>
    public ConcurrentDictionary<string, string> ClusterIds { get; } = new(StringComparer.Ordinal);

    /// <summary>The nodes that expect a different bearer token than the client's, and so respond to every request with 401.</summary>
    public ConcurrentDictionary<string, bool> OtherToken { get; } = new(StringComparer.Ordinal);

    /// <summary>Maps a node ID to the address that discovery advertises.</summary>
    public Func<string, string> AddressOf { get; init; } = static id => $"http://{id}";

    /// <summary>Whether the nodes serve <c>GET /nodes</c>. The portal does not.</summary>
    public bool SupportsDiscovery { get; init; } = true;

    /// <summary>The key requests so far, each as node and method, such as "n1 GET".</summary>
    public IReadOnlyList<string> Sent => [.. _sent];

    /// <summary>The nodes that have received <c>GET /nodes</c>. A node appears once for each such request.</summary>
    public ConcurrentBag<string> DiscoveryRequests { get; } = [];

    public static HttpResponseMessage Rejection(string type = ProblemTypes.NotServing)
    {
        var answer =
            CreateResponse(HttpStatusCode.ServiceUnavailable, $$"""{"type":"{{type}}","detail":"d"}""", "application/problem+json");
        answer.Headers.RetryAfter = new RetryConditionHeaderValue(TimeSpan.Zero);
        return answer;
    }

    public static HttpResponseMessage Problem(int status, string type) =>
        CreateResponse((HttpStatusCode)status, $$"""{"type":"{{type}}","detail":"d"}""", "application/problem+json");

    public static HttpResponseMessage ProxyError(int status) =>
        CreateResponse((HttpStatusCode)status, "no healthy upstream", "text/plain");

    public static HttpResponseMessage LoseResponse() => throw new HttpRequestException(HttpRequestError.ResponseEnded);

    /// <summary>The partition of a key out of four.</summary>
    public static int PartitionOf(string key) => MD5.HashData(Encoding.UTF8.GetBytes(key))[0] >> 6;

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var node = request.RequestUri!.Host;
        if (Dead.ContainsKey(node))
        {
            throw new HttpRequestException(HttpRequestError.ConnectionError);
        }

        var clusterId = request.Headers.TryGetValues(KeyApi.ClusterIdHeader, out var named) ? named.Single() : null;
        var isChecked = clusterId is not null && !Proxies.ContainsKey(node);
        if (isChecked && clusterId != ClusterIds.GetValueOrDefault(node, "one"))
        {
            return Problem(421, ProblemTypes.WrongCluster);
        }

        var response = OtherToken.ContainsKey(node)
            ? Problem(401, ProblemTypes.Unauthorized)
            : await RespondAsync(node, request, cancellationToken);
        if (isChecked)
        {
            response.Headers.Add(KeyApi.ClusterIdHeader, clusterId);
        }

        return response;
    }

    private async Task<HttpResponseMessage> RespondAsync(string node, HttpRequestMessage request, CancellationToken cancellationToken)
    {
        if (ClusterTimeProbe.Matches(request))
        {
            return ClusterTimeProbe.CreateResponse();
        }

        var isDiscovery = request.RequestUri!.AbsolutePath == KeyApi.NodesPath;
        if (isDiscovery)
        {
            DiscoveryRequests.Add(node);
        }
        else
        {
            _sent.Enqueue($"{node} {request.Method}");
        }

        if (Frozen.ContainsKey(node))
        {
            await Task.Delay(Timeout.Infinite, cancellationToken);
        }

        if (Proxies.TryGetValue(node, out var proxy))
        {
            return proxy();
        }

        if (isDiscovery)
        {
            return SupportsDiscovery ? CreateNodesResponse(node) : CreateResponse(HttpStatusCode.NotFound, "no such page", "text/html");
        }

        return Responses.TryGetValue(node, out var answer)
            ? answer()
            : CreateResponse(
                request.Method == HttpMethod.Post ? HttpStatusCode.Created : HttpStatusCode.OK, """{"value":[1],"clock":"c"}""");
    }

    private HttpResponseMessage CreateNodesResponse(string node)
    {
        string[] ids = ["n1", "n2", "n3"];
        var body = new
        {
            formation = ClusterIds.GetValueOrDefault(node, "one"),
            nodes = ids.Select(id => new { nodeId = id, address = AddressOf(id) }),
            replicas = Enumerable.Repeat<int[]>([1, 2], 4),
        };
        return CreateResponse(HttpStatusCode.OK, JsonSerializer.Serialize(body));
    }

    public static HttpResponseMessage CreateResponse(HttpStatusCode status, string body, string type = "application/json") =>
        new(status) { Content = new StringContent(body, Encoding.UTF8, type) };
}
