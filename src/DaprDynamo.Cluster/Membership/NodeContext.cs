using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Diagnostics;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Ring;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Cluster.Membership;

/// <summary>The dependencies that all components of a node share: membership, options, clocks, statistics and logging.</summary>
/// <param name="members">The member records, including this node's.</param>
/// <param name="time">The source of local time and timers.</param>
/// <param name="clusterTime">The time by which values expire.</param>
/// <param name="session">A random number that identifies this run of the process.</param>
/// <param name="disk">The health of the node's disk.</param>
internal sealed class NodeContext(
    MemberTable members, StorageNodeOptions options, TimeProvider time, ClusterTime clusterTime, ulong session, DiskHealth disk,
    ILogger logger)
{
    internal string SelfId => members.SelfId;

    internal MemberTable Members => members;

    internal RecoveryLedger Recovery => members.Recovery;

    /// <summary>The cluster's hash space and its partitions.</summary>
    internal PartitionSpace Space => members.Options.Settings.Space;

    internal StorageNodeOptions Options => options;

    internal TimeProvider Time => time;

    internal ClusterTime ClusterTime => clusterTime;

    internal DiskHealth Disk => disk;

    internal ILogger Logger => logger;

    /// <summary>
    /// This node's monotonic clock. Peers send its readings back in their requests, so that this node can bound the age of those requests.
    /// </summary>
    internal NodeClock Clock { get; } = new(time, session, TimeSpan.FromMilliseconds(options.MessageLifetimeMs));

    internal StartOrderClock StartOrders { get; } = new(clusterTime, time);

    /// <summary>One timer for the timeouts of all client operations.</summary>
    internal SharedTimer TimeoutTimer { get; } = new(time);

    /// <summary>The node's counters since it started.</summary>
    internal NodeStatistics Statistics { get; } = new();

    internal TransactionStatistics Transactions { get; } = new(time);

    internal BackgroundLoops Loops { get; } = new(time, logger);

    internal required InvariantViolations Violations { get; init; }

    internal IContentionObserver? Contention { get; init; }

    /// <summary>Logs persistent problems without repeating the message on every retry.</summary>
    internal AlertLog Alerts { get; } = new(time, logger);

    /// <summary>Tracks the latency of client requests, so that background work can slow down when it rises.</summary>
    internal ForegroundLatency ClientLatency { get; } = new(time);

    /// <summary>
    /// Recomputes the cluster time from the current members' clocks. The cluster time stays unknown until the node has found its cluster.
    /// </summary>
    internal void UpdateClusterTime()
    {
        var present = members.Current.MemberIds;
        if (!present.IsEmpty)
        {
            clusterTime.Update(present.Remove(SelfId));
        }
    }
}
