namespace DaprDynamo.Contracts.Admin;

/// <summary>The settings of a node that a new member of its cluster must share, apart from those of the ring and the tokens.</summary>
public sealed record NodeSetupResponse
{
    /// <summary>Whether the node reaches its peers through a Dapr sidecar.</summary>
    public bool UsesDapr { get; init; }

    /// <summary>Whether the node finds its peers in Consul.</summary>
    public bool UsesConsul { get; init; }

    /// <summary>Whether the node's environment has <c>DAPR_TRUST_ANCHORS</c>, which a sidecar needs for mTLS.</summary>
    public bool UsesDaprMtls { get; init; }

    /// <summary>The value of <c>Dynamo:AllowAnonymous</c>.</summary>
    public bool AllowsAnonymous { get; init; }
}
