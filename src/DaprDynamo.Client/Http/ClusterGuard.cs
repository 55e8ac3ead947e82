using System.Net;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Client.Http;

/// <summary>
/// Prevents a request for a cluster member from being served by a node of another cluster that has taken over the member's address.
/// </summary>
/// <remarks>
/// Each request carries the expected cluster ID in <see cref="KeyApi.ClusterIdHeader"/>. A node rejects a request with another cluster's
/// ID before it checks the token, and otherwise echoes the ID in its response.
/// </remarks>
internal static class ClusterGuard
{
    /// <summary>Sends one HTTP request and returns the response.</summary>
    internal delegate Task<HttpResponseMessage> Sender(HttpRequestMessage request, CancellationToken cancellationToken);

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

    /// <summary>Sends a request to a node.</summary>
    /// <exception cref="WrongClusterException">The node belongs to another cluster than <see cref="NodeAddress.ClusterId"/>.</exception>
    internal static async Task<HttpResponseMessage> SendAsync(
        NodeAddress node, HttpRequestMessage request, Sender send, CancellationToken cancellationToken)
    {
        AddClusterId(request, node);
        var response = await send(request, cancellationToken).ConfigureAwait(false);
        if (node.ClusterId is not null && IsWrongClusterRejection(response))
        {
            response.Dispose();
            throw new WrongClusterException(node);
        }

        return response;
    }
}
