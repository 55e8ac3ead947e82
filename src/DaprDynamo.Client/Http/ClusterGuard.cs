using System.Collections.Concurrent;
using System.Net;
using System.Net.Http.Headers;
using DaprDynamo.Client.Errors;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Client.Http;

/// <summary>
/// Prevents a request for a cluster member from being served by a node of another cluster that has taken over the member's address.
/// Thread-safe.
/// </summary>
/// <remarks>
/// Each request carries the expected cluster ID in <see cref="KeyApi.ClusterIdHeader"/>. A node rejects a request with another cluster's
/// ID, and otherwise echoes the ID in its response. Releases before 0.3.0 do neither. For a node that has not echoed the ID, this class
/// therefore fetches the node's cluster ID with a separate request (a probe), both before sending a request and before using its response.
/// A probe's result is reused for one second.
/// </remarks>
/// <param name="probePath">A route that returns the cluster ID as <c>formation</c> and accepts the same token as the requests.</param>
/// <param name="time">The clock.</param>
internal sealed class ClusterGuard(string probePath, TimeProvider time)
{
    // The maximum number of nodes whose cluster ID check is cached. A full cache is cleared, because the entries of departed members are
    // never removed individually. A lost entry costs only one extra request for that node's cluster ID.
    private const int MaxCachedNodes = 1024;

    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan ProbeResultLifetime = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<NodeAddress, bool> _nodesThatEchoClusterId = [];
    private readonly Dictionary<NodeAddress, Probe> _probes = [];

    /// <summary>Sends one HTTP request and returns the response.</summary>
    internal delegate Task<HttpResponseMessage> Sender(HttpRequestMessage request, CancellationToken cancellationToken);

    private enum ProbeResult
    {
        /// <summary>
        /// The node's cluster ID could not be read, because the node is down, starting or overloaded. The next request checks again.
        /// </summary>
        Unavailable,

        /// <summary>
        /// The node may receive requests: it belongs to the expected cluster, or its response contains no cluster ID to compare.
        /// </summary>
        Accepted,

        /// <summary>The node belongs to another cluster.</summary>
        Foreign,
    }

    /// <summary>Is called before a request fails with <see cref="WrongClusterException"/>; null for no call.</summary>
    internal Action<NodeAddress>? OnOtherCluster { get; init; }

    /// <summary>
    /// Adds the header that names the cluster to which the node must belong. Does nothing if <see cref="NodeAddress.ClusterId"/> is null,
    /// as it is for an address that the user configured.
    /// </summary>
    internal static void AddClusterId(HttpRequestMessage request, NodeAddress node)
    {
        if (node.ClusterId is { } clusterId)
        {
            // Escape the ID so that unexpected characters cannot make the header invalid. Escaping does not change a valid cluster ID.
            request.Headers.TryAddWithoutValidation(KeyApi.ClusterIdHeader, Uri.EscapeDataString(clusterId));
        }
    }

    /// <summary>
    /// Whether a node rejected the request because it carried another cluster's ID. The node sends status 421 with problem details, which
    /// distinguishes this from a proxy's unrelated 421.
    /// </summary>
    internal static bool IsWrongClusterRejection(HttpResponseMessage response) =>
        response.StatusCode == HttpStatusCode.MisdirectedRequest
            && response.Content.Headers.ContentType?.MediaType == ExceptionFactory.ProblemMediaType;

    /// <summary>Whether the node confirmed that it belongs to the cluster that the request named.</summary>
    internal static bool EchoesClusterId(HttpResponseMessage response) => response.Headers.NonValidated.Contains(KeyApi.ClusterIdHeader);

    /// <summary>
    /// Whether the response denies access and does not echo the cluster ID. Such a response may come from a node of another cluster that
    /// runs a release before 0.3.0 and uses different tokens.
    /// </summary>
    internal static bool IsAccessDeniedWithoutClusterId(HttpResponseMessage response) =>
        response.StatusCode is HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden
        && response.RequestMessage?.Headers.NonValidated.Contains(KeyApi.ClusterIdHeader) == true
        && !EchoesClusterId(response);

    /// <summary>Sends a request to a node.</summary>
    /// <exception cref="WrongClusterException">The node belongs to another cluster than <see cref="NodeAddress.ClusterId"/>.</exception>
    internal Task<HttpResponseMessage> SendAsync(NodeAddress node, HttpRequestMessage request, Sender send, CancellationToken token) =>
        node.ClusterId is null ? send(request, token) : SendWithClusterIdCheckAsync(node, request, send, token);

    /// <summary>
    /// Records whether a node echoed the cluster ID in this response. Such a node itself rejects requests that are meant for other
    /// clusters, so the client need not verify the node's cluster ID with separate requests.
    /// </summary>
    internal void RecordClusterIdEcho(NodeAddress node, HttpResponseMessage response)
    {
        if (!EchoesClusterId(response))
        {
            _nodesThatEchoClusterId.TryRemove(node, out _);
        }
        else if (!_nodesThatEchoClusterId.ContainsKey(node))
        {
            if (_nodesThatEchoClusterId.Count >= MaxCachedNodes)
            {
                _nodesThatEchoClusterId.Clear();
            }

            _nodesThatEchoClusterId[node] = true;
        }
    }

    private async Task<HttpResponseMessage> SendWithClusterIdCheckAsync(
        NodeAddress node, HttpRequestMessage request, Sender send, CancellationToken cancellationToken)
    {
        if (!_nodesThatEchoClusterId.ContainsKey(node))
        {
            await VerifyClusterIdAsync(node, request, send, cancellationToken).ConfigureAwait(false);
        }

        AddClusterId(request, node);
        HttpResponseMessage? response = null;
        try
        {
            response = await send(request, cancellationToken).ConfigureAwait(false);
            response.RequestMessage ??= request;
            RecordClusterIdEcho(node, response);
            if (IsWrongClusterRejection(response))
            {
                throw ReportOtherCluster(node);
            }

            if (!EchoesClusterId(response) && response.StatusCode < HttpStatusCode.InternalServerError)
            {
                await VerifyClusterIdAsync(node, request, send, cancellationToken).ConfigureAwait(false);
            }

            return response;
        }
        catch (Exception failure)
        {
            response?.Dispose();
            if (ConnectionFailures.Includes(failure))
            {
                // After a connection failure, stop assuming that this node verifies the cluster ID in requests. It may have been restarted
                // with an older release that does not.
                _nodesThatEchoClusterId.TryRemove(node, out _);
            }

            throw;
        }
    }

    private async Task VerifyClusterIdAsync(NodeAddress node, HttpRequestMessage request, Sender send, CancellationToken cancellationToken)
    {
        Probe? probe;
        lock (_probes)
        {
            if (!_probes.TryGetValue(node, out probe) || !CanReuseProbe(probe))
            {
                if (_probes.Count >= MaxCachedNodes)
                {
                    _probes.Clear();
                }

                // Start the request that checks the node's cluster ID, with the caller's credentials but not the caller's cancellation
                // token, because concurrent callers wait for the same check.
                var authorization = request.Headers.Authorization;
                probe = new Probe(time.GetTimestamp(), Task.Run(() => ProbeAsync(node, authorization, send), CancellationToken.None));
                _probes[node] = probe;
            }
        }

        var result = await probe.Completion.WaitAsync(cancellationToken).ConfigureAwait(false);
        if (result == ProbeResult.Foreign)
        {
            throw ReportOtherCluster(node);
        }
    }

    private WrongClusterException ReportOtherCluster(NodeAddress node)
    {
        OnOtherCluster?.Invoke(node);
        return new(node);
    }

    private bool CanReuseProbe(Probe probe) => !probe.Completion.IsCompleted
        || (probe.Completion is { IsCompletedSuccessfully: true, Result: not ProbeResult.Unavailable }
            && time.GetElapsedTime(probe.StartedAt) < ProbeResultLifetime);

    private async Task<ProbeResult> ProbeAsync(NodeAddress node, AuthenticationHeaderValue? authorization, Sender send)
    {
        using var timeout = new CancellationTokenSource(ProbeTimeout, time);
        using var request = new HttpRequestMessage(HttpMethod.Get, node.Uri.AppendPath(probePath));
        request.AddClientHeaders(bearerToken: null);
        request.Headers.Authorization = authorization;
        AddClusterId(request, node);
        try
        {
            using var response = await send(request, timeout.Token).ConfigureAwait(false);
            var body = await response.Content.ReadAsByteArrayAsync(timeout.Token).ConfigureAwait(false);
            var clusterId = ResponseJson.ReadOrNull(body, ResponseJson.Default.ClusterIdentity)?.Formation;
            if (IsWrongClusterRejection(response) || (clusterId is not null && clusterId != node.ClusterId))
            {
                return ProbeResult.Foreign;
            }

            return response.StatusCode < HttpStatusCode.InternalServerError ? ProbeResult.Accepted : ProbeResult.Unavailable;
        }
        catch (Exception failure) when (ConnectionFailures.Includes(failure) || failure is OperationCanceledException)
        {
            return ProbeResult.Unavailable;
        }
    }

    private sealed record Probe(long StartedAt, Task<ProbeResult> Completion);
}
