using DaprDynamo.Aspire.Hosting;

namespace Aspire.Hosting.ApplicationModel;

/// <summary>An Aspire resource for a DaprDynamo cluster. Each node and the portal run as separate child resources.</summary>
/// <remarks>Environment variables that you set on this resource, such as <c>Dynamo__SloppyQuorum</c>, apply to every node.</remarks>
/// <param name="name">The name of the resource, which is also the name of its connection string.</param>
public sealed class DaprDynamoResource(string name) : Resource(name), IResourceWithConnectionString, IResourceWithEnvironment
{
    internal const string EndpointName = "http";

    private readonly List<ExecutableResource> _nodes = [];

    /// <summary>The nodes. In Aspire's publish mode, no nodes run, so the list is empty.</summary>
    public IReadOnlyList<ExecutableResource> Nodes => _nodes;

    /// <summary>The portal; null in publish mode.</summary>
    public ExecutableResource? Portal { get; internal set; }

    /// <summary>The folder in which data is kept between runs; null if data is kept in memory.</summary>
    public string? DataFolder => Folder?.Path;

    /// <summary>The token that clients must send; null if none is required.</summary>
    public ParameterResource? ApiToken { get; internal set; }

    /// <summary>The token that protects the admin API and the traffic between nodes; null if none is required.</summary>
    public ParameterResource? ClusterToken { get; internal set; }

    /// <summary>The token with which users sign in to the portal; null if the nodes have no tokens.</summary>
    internal ParameterResource? PortalToken { get; set; }

    /// <summary>
    /// The connection string, with the addresses of all nodes and the API token, such as
    /// <c>Endpoints=http://localhost:5081,http://localhost:5082;Token="secret"</c>. In Aspire's publish mode, the value comes from a
    /// parameter. Set that parameter to the connection string of an existing cluster.
    /// </summary>
    public ReferenceExpression ConnectionStringExpression =>
        PublishModeConnectionParameter is { } published ? ReferenceExpression.Create($"{published}") : ConnectionStringWith(ApiToken);

    internal List<DaprDynamoClientResource> Clients { get; } = [];

    /// <summary>The full path from which the nodes and the portal reload tokens; empty for none.</summary>
    internal string SecretsPath { get; set; } = "";

    /// <summary>The parameter that supplies the connection string in publish mode; null otherwise.</summary>
    internal ParameterResource? PublishModeConnectionParameter { get; init; }

    /// <summary>The cluster's data directory; null if data is kept in memory.</summary>
    internal ClusterFolder? Folder { get; set; }

    /// <summary>The node and portal binaries; null in publish mode.</summary>
    internal ClusterBinaries? Binaries { get; init; }

    internal ReferenceExpression ConnectionStringWith(ParameterResource? token)
    {
        var text = new ReferenceExpressionBuilder();
        text.AppendLiteral("Endpoints=");
        foreach (var (index, node) in _nodes.Index())
        {
            text.AppendLiteral(index == 0 ? "" : ",");
            text.Append($"{AddressOf(node)}");
        }

        if (token is not null)
        {
            text.Append($";Token=\"{token}\"");
        }

        return text.Build();
    }

    internal void Add(ExecutableResource node) => _nodes.Add(node);

    internal void Remove(ExecutableResource node) => _nodes.Remove(node);

    /// <summary>Returns a node's ID, which is its resource name in lowercase.</summary>
    internal static string IdOf(ExecutableResource node) => node.Name.ToLowerInvariant();

    internal static EndpointReference AddressOf(ExecutableResource node) => node.GetEndpoint(EndpointName);
}
