using DaprDynamo.Core.Membership;

namespace DaprDynamo.Cluster.Membership;

/// <summary>A node's identity, and how it finds its cluster.</summary>
public sealed record MembershipOptions
{
    /// <summary>The settings that all members share.</summary>
    public required ClusterSettings Settings { get; init; }

    /// <summary>This node's ID.</summary>
    public required string NodeId { get; init; }

    /// <summary>The address at which peers reach this node.</summary>
    public required Uri Address { get; init; }

    /// <summary>Tells an operator which process this is, because with Dapr two can have one address; null if unknown.</summary>
    public string? ProcessName { get; init; }

    /// <summary>The node's failure domain, such as a rack. <see cref="ZonePlans"/> says when it takes effect.</summary>
    public string Zone { get; init; } = ZonePlans.DefaultZone;

    /// <summary>Whether zones are only a demonstration, so that the node enters its zone even if the ring has none.</summary>
    public bool HasSimulatedZones { get; init; }

    /// <summary>The source of the seeds that the node contacts to find its cluster.</summary>
    public IDiscovery Discovery { get; init; } = FixedSeeds.None;

    /// <summary>When the node may create a cluster instead of joining one.</summary>
    public ClusterCreation Creation { get; init; } = ClusterCreation.WithSeedMajority;

    /// <summary>The ID of the dead member whose tokens this node takes over when it joins; null for an ordinary join.</summary>
    public string? ReplacedNodeId { get; init; }

    /// <summary>Whether the node keeps the upgrade from becoming final; see <see cref="UpgradeState"/>.</summary>
    public bool HoldsUpgrade { get; init; }

    /// <summary>
    /// The members of a predefined cluster, which a node with an empty store adopts instead of using discovery; null to use discovery.
    /// </summary>
    public IReadOnlyList<MemberRecord>? InitialMembers { get; init; }

    /// <summary>The ID of the cluster that <see cref="InitialMembers"/> predefines.</summary>
    public string InitialClusterId { get; init; } = "given";
}
