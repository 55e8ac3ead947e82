using System.Net;
using System.Text.Json;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Client;

/// <summary>
/// Keeps what is known of the nodes fresh while requests are sent, without making one of them wait: asks any node for the members, and members and
/// silent nodes whether they are there.
/// </summary>
/// <param name="nodes">What is known.</param>
/// <param name="http">Gives what carries the questions.</param>
/// <param name="options">How nodes are named, and the token.</param>
/// <param name="log">Receives refusals.</param>
/// <param name="time">The clock of the probes' timeout.</param>
internal sealed class NodeSearch(KnownNodes nodes, Func<HttpClient> http, DaprDynamoClientOptions options, ClientLog log, TimeProvider time)
{
    private const int MaxAsked = 4;
    private const int ChecksAtOnce = 8;
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(2);

    private int _isRunning;

    /// <summary>Starts a search in the background if it is time for one and none is under way.</summary>
    internal void StartIfDue()
    {
        if (options.LearnsNodes && nodes.IsSearchDue && Interlocked.CompareExchange(ref _isRunning, 1, 0) == 0)
        {
            // It belongs to no request, and to no request's trace.
            ThreadPool.UnsafeQueueUserWorkItem(static search => _ = search.RunAsync(), this, preferLocal: false);
        }
    }

    private async Task RunAsync()
    {
        try
        {
            var client = http();
            if (nodes.IsLearningDue)
            {
                nodes.Learn(await FindMapAsync(client).ConfigureAwait(false));
            }

            foreach (var some in nodes.FindDue().Chunk(ChecksAtOnce))
            {
                await Task.WhenAll(some.Select(node => CheckAsync(client, node))).ConfigureAwait(false);
            }
        }
        catch (ObjectDisposedException)
        {
            // The application has ended.
        }
        finally
        {
            Volatile.Write(ref _isRunning, 0);
        }
    }

    /// <summary>Asks a few nodes how the cluster stands; null when nothing is new, or none tells.</summary>
    private async Task<ClusterMap?> FindMapAsync(HttpClient client)
    {
        foreach (var node in nodes.OrderFor("").Take(MaxAsked))
        {
            var (isThere, isSame, map) = await AskAsync(client, node).ConfigureAwait(false);
            nodes.Check(node, isThere);

            // Where a member was, one of another cluster may be by now. The nodes that the options name are believed.
            if (isSame || (map is not null && (map.Formation == nodes.Map.Formation || options.Names(node))))
            {
                return map;
            }
        }

        return null;
    }

    private async Task CheckAsync(HttpClient client, NodeAddress node)
    {
        var (isThere, isSame, map) = await AskAsync(client, node).ConfigureAwait(false);
        nodes.Check(node, isThere && (isSame || map?.Formation == nodes.Map.Formation || options.Names(node)));
    }

    /// <summary>
    /// Whether a token, a proxy or a sidecar blocks discovery. The portal and nodes of release 0.1.0 do not have the path.
    /// </summary>
    private static bool IsRefusal(HttpStatusCode status, JsonElement? body) =>
        status is >= HttpStatusCode.BadRequest and < HttpStatusCode.InternalServerError && Problems.TypeOf(body) != ProblemTypes.NoSuchPath;

    /// <summary>Asks a node for the members.</summary>
    /// <returns>Whether it answers at all; whether nothing is new; and what it tells, null when it tells nothing.</returns>
    private async Task<(bool IsThere, bool IsSame, ClusterMap? Map)> AskAsync(HttpClient client, NodeAddress node)
    {
        using var limit = new CancellationTokenSource(ProbeTimeout, time);
        using var request = new HttpRequestMessage(HttpMethod.Get, node.Uri.Below(KeyApi.NodesPath));
        request.Identify(options.BearerToken);
        if (nodes.Map.Tag is { } tag)
        {
            request.Headers.TryAddWithoutValidation("If-None-Match", tag);
        }

        try
        {
            using var response = await client.SendAsync(request, limit.Token).ConfigureAwait(false);
            var body = Problems.Parse(await response.Content.ReadAsByteArrayAsync(limit.Token).ConfigureAwait(false));
            if (IsRefusal(response.StatusCode, body))
            {
                log.DiscoveryRefused(node, (int)response.StatusCode, Problems.Text(body, "detail") ?? Problems.Text(body, "message") ?? "");
            }

            var map = response.StatusCode == HttpStatusCode.OK
                ? ClusterMap.Read(response.Headers.ETag?.Tag, body, options.AddressOf)
                : null;
            return (response.StatusCode < HttpStatusCode.InternalServerError, response.StatusCode == HttpStatusCode.NotModified, map);
        }
        catch (Exception silence) when (silence is HttpRequestException or IOException or OperationCanceledException)
        {
            return default;
        }
    }
}
