using DaprDynamo.Client;
using DaprDynamo.Client.Http;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Portal.Live;

/// <summary>
/// An HTTP handler that uses <see cref="ClusterGuard"/> to keep the portal's forwarded requests from reaching a node of another cluster
/// that now listens at a member's address.
/// </summary>
/// <param name="inner">Sends the requests.</param>
/// <param name="cluster">Provides the members' addresses and their cluster ID.</param>
internal sealed class ClusterIdHandler(HttpMessageHandler inner, LiveCluster cluster) : DelegatingHandler(inner)
{
    /// <inheritdoc/>
    protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var member = MemberAt(request.RequestUri!);
        var namesOtherCluster = request.Headers.NonValidated.TryGetValues(KeyApi.ClusterIdHeader, out var named)
            && named.ToString() != member?.ClusterId;
        if (member?.ClusterId is null || namesOtherCluster)
        {
            // Forward the request unchanged if the target member's cluster ID is unknown, or if the caller's cluster ID header names
            // another cluster. The node then validates that header itself, and its rejection is relayed to the caller.
            return base.SendAsync(request, cancellationToken);
        }

        request.Headers.Remove(KeyApi.ClusterIdHeader);
        return ClusterGuard.SendAsync(member, request, base.SendAsync, cancellationToken);
    }

    private NodeAddress? MemberAt(Uri address) => cluster.Current.Nodes.Values
        .Select(static node => node.Address)
        .FirstOrDefault(node => node.Uri.Port == address.Port && node.Uri.Host == address.Host);
}
