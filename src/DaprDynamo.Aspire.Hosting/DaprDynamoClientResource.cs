namespace Aspire.Hosting.ApplicationModel;

/// <summary>
/// A named client of a DaprDynamo cluster, with its own token and rights. A project that references it gets a connection string with that
/// token.
/// </summary>
public sealed class DaprDynamoClientResource : Resource, IResourceWithConnectionString, IResourceWithParent<DaprDynamoResource>
{
    internal DaprDynamoClientResource(string name, DaprDynamoResource parent, ParameterResource secret)
        : base(name)
    {
        Parent = parent;
        Secret = secret;
    }

    /// <summary>The cluster.</summary>
    public DaprDynamoResource Parent { get; }

    /// <summary>
    /// The connection string, with the addresses of all nodes and this client's token. In Aspire's publish mode, the value comes from the
    /// parameter <c>{name}-connection</c>.
    /// </summary>
    public ReferenceExpression ConnectionStringExpression =>
        Parent.PublishModeConnectionParameter is null ? Parent.ConnectionStringWith(Secret) : ReferenceExpression.Create($"{Secret}");

    /// <summary>The client's token, or in publish mode its whole connection string.</summary>
    internal ParameterResource Secret { get; }

    internal List<string> ReadPrefixes { get; } = [];

    internal List<string> WritePrefixes { get; } = [];
}
