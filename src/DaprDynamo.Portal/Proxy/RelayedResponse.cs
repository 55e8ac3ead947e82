namespace DaprDynamo.Portal.Proxy;

/// <summary>
/// A feature of a proxied request that says which node's response <see cref="FailoverHandler"/> chose to relay. It distinguishes a node's
/// error from an error of the portal itself.
/// </summary>
internal sealed class RelayedResponse
{
    /// <summary>The request option that passes this feature to the handler. The requests of the portal's pages lack it.</summary>
    internal static readonly HttpRequestOptionsKey<RelayedResponse> OptionKey = new(nameof(RelayedResponse));

    private (string NodeId, int Status)? _response;

    internal void Set(string nodeId, int status) => _response = (nodeId, status);

    /// <summary>Returns the ID of the node that produced the client's response, given that response's status.</summary>
    /// <returns>Null if the portal produced the response, or replaced the node's response because its body failed to arrive.</returns>
    internal string? NodeIdFor(int status) => _response?.Status == status ? _response.Value.NodeId : null;
}
