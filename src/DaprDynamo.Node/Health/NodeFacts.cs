using System.Collections.Immutable;
using DaprDynamo.Cluster.Diagnostics;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.HttpApi.Health;

namespace DaprDynamo.Node.Health;

/// <summary>The input of <see cref="ProblemRules"/>: a node's own measurements, and its peers' state from heartbeats.</summary>
internal sealed record NodeFacts(MembersResponse Members, RingResponse Ring, DiagnosticsResponse Diagnostics)
    : ClusterFacts(Diagnostics.NodeId, Members, Ring)
{
    /// <summary>The hints on this node, by the member that is to receive them.</summary>
    internal IReadOnlyDictionary<string, long> Hints { get; init; } = ImmutableDictionary<string, long>.Empty;

    /// <summary>The tombstones that this node should have reaped, by the member that holds them up.</summary>
    internal IReadOnlyDictionary<string, int> OverdueTombstones { get; init; } = ImmutableDictionary<string, int>.Empty;

    internal long UnacknowledgedLostRecords { get; init; }

    /// <inheritdoc cref="Cluster.StorageNode.OlderClusterSeed"/>
    internal string? OlderClusterSeed { get; init; }

    /// <inheritdoc cref="Cluster.StorageNode.Duplicate"/>
    internal DuplicateProcess? Duplicate { get; init; }

    /// <summary>Null if no backup has been reported to any member.</summary>
    internal TimeSpan? BackupAge { get; init; }

    /// <summary>Null unless a continuous backup is expected.</summary>
    internal TimeSpan? BackupInterval { get; init; }

    /// <summary>Zero if backups may have any age.</summary>
    internal TimeSpan MaxBackupAge { get; init; }

    /// <summary>Why secret files, clients or an edit of the tokens are not in effect.</summary>
    internal IReadOnlyList<string> SecretErrors { get; init; } = [];

    internal bool HasClientsWithoutClusterToken { get; init; }

    internal TlsFacts Tls { get; init; } = TlsFacts.None;

    /// <inheritdoc cref="Cluster.AdminService.Violations"/>
    internal ViolationSummary? Violations { get; init; }

    internal TimeSpan OldestIntentAge { get; init; }

    /// <summary>The activity in each recent minute, newest first. A node that has just started has fewer entries.</summary>
    internal IReadOnlyList<ActivityCounts> Minutes { get; init; } = [];

    /// <summary>The requests, failures and rejections of all other members together, in the last minute.</summary>
    internal ActivityCounts MinuteOfPeers { get; init; }
}
