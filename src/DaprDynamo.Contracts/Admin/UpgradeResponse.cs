namespace DaprDynamo.Contracts.Admin;

/// <summary>How far the cluster has come in the upgrade to the responding node's release.</summary>
public sealed record UpgradeResponse
{
    /// <summary>The release from which the cluster is upgraded, such as <c>0.8.0</c>.</summary>
    public required string PreviousRelease { get; init; }

    /// <summary>Whether the nodes can go back to the previous release with their data. If false, the upgrade is final.</summary>
    public required bool CanRollBack { get; init; }

    /// <summary>The state in a few sentences, which name the members that are not upgraded or that hold the upgrade.</summary>
    public required string Summary { get; init; }
}
