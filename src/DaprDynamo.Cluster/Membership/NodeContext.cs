using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Diagnostics;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Ring;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Cluster.Membership;

/// <summary>What every part of a node has in common: who the node is, how it works, its clock, and whom it tells what it does.</summary>
/// <param name="members">Who belongs to the cluster, and the node itself.</param>
/// <param name="options">How the node works.</param>
/// <param name="time">Its time.</param>
/// <param name="clusterTime">The time by which values expire.</param>
/// <param name="session">This life of the node: told from all others by a number drawn at its start.</param>
/// <param name="disk">The state of its disk.</param>
/// <param name="logger">Told what an operator should know.</param>
internal sealed class NodeContext(
    MemberTable members, StorageNodeOptions options, TimeProvider time, ClusterTime clusterTime, ulong session, DiskHealth disk,
    ILogger logger)
{
    private long _proposerIds;

    internal string SelfId => members.SelfId;

    internal MemberTable Members => members;

    /// <summary>The partitions of the cluster.</summary>
    internal PartitionSpace Space => members.Options.Settings.Space;

    internal StorageNodeOptions Options => options;

    internal TimeProvider Time => time;

    internal ClusterTime ClusterTime => clusterTime;

    internal DiskHealth Disk => disk;

    internal ILogger Logger => logger;

    /// <summary>The clock by which peers tell this node how old a message is.</summary>
    internal NodeClock Clock { get; } = new(time, session, TimeSpan.FromMilliseconds(options.MessageLifetimeMs));

    /// <summary>Ends the waits of clients' operations.</summary>
    internal SharedTimer Waits { get; } = new(time);

    /// <summary>What the node has done so far.</summary>
    internal NodeStatistics Statistics { get; } = new();

    /// <summary>Tells the log of what goes wrong for a while.</summary>
    internal AlertLog Alerts { get; } = new(time, logger);

    /// <summary>Whether clients have to wait: work in the background that can wait too rests longer then.</summary>
    internal ForegroundLatency Foreground { get; } = new(time);

    /// <summary>Recomputes the cluster time for the current members. It stays unknown until the node has found its cluster.</summary>
    internal void UpdateClusterTime()
    {
        var present = members.Current.Present;
        if (!present.IsEmpty)
        {
            clusterTime.Update(present.Remove(SelfId));
        }
    }

    /// <summary>A number for a ballot that nobody has used or ever will, whatever this node forgets.</summary>
    internal ulong DrawProposerId() => session + (ulong)Interlocked.Increment(ref _proposerIds);

    /// <summary>Whether the node has drawn a number since it started.</summary>
    internal bool HasDrawn(ulong proposerId) => unchecked(proposerId - session - 1) < (ulong)Interlocked.Read(ref _proposerIds);
}
