using System.Collections.Immutable;
using System.Globalization;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Core.Recovery;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Checkers;
using DaprDynamo.Simulation.Clients;
using DaprDynamo.Simulation.Disks;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Time;

namespace DaprDynamo.Simulation.Runs;

/// <summary>
/// Checks that a write is acknowledged only once a majority of the newest owners has it, whichever ring its coordinator has used. Those are
/// the owners that serve reads according to all nodes' member records together, and also the next ones once they have copied the partition.
/// It checks right after the write, because the key's next write or repair would hide the gap. It applies to linearizable writes and strict
/// majority quorums, in runs in which no record or disk is removed.
/// </summary>
internal sealed class LateWriteMonitor(Simulator simulator, SimulatedCluster cluster, RunOptions options, History history) : IMonitor
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    private readonly List<string> _violations = [];
    private bool _isOver;

    public IReadOnlyList<string> Violations => _violations;

    public string? Excuse => options switch
    {
        { Changes.Kinds.Count: 0 } => Excuses.NoRingChanges,
        { Clients.MayRemoveRecords: true } => Excuses.Deletes,
        _ => null,
    };

    internal void Start()
    {
        if (Excuse is null)
        {
            simulator.Schedule(PollInterval, null, () => Poll(cluster.View));
        }
    }

    internal void End() => _isOver = true;

    private void Poll(ClusterView earlier)
    {
        if (_isOver || _violations.Count > 0 || cluster.IsDiskDestroyed)
        {
            return;
        }

        // Merge all views, because the one with the highest epoch may have reached it by steps that are hidden from the others.
        var newest = cluster.Nodes.Select(node => node.LastView).OfType<ClusterView>()
            .Aggregate(earlier, static (merged, view) => merged.With(view.Members.Values));
        var since = simulator.Now - PollInterval;
        foreach (var write in history.Entries.Where(entry => entry.CompletedAt >= since && IsAcknowledgedByMajority(entry)))
        {
            Check(write, newest);
        }

        simulator.Schedule(PollInterval, null, () => Poll(newest));
    }

    private bool IsAcknowledgedByMajority(HistoryEntry entry) => entry.IsAcknowledgedWrite
        && (entry.IsLinearizableWrite || (!options.Engine.SloppyQuorum && entry.Result!.RequiredResponses * 2 > options.Quorum.Replicas));

    private void Check(HistoryEntry write, ClusterView newest)
    {
        if (WriteIndex.DotOf(write) is not { } dot)
        {
            return;
        }

        var partition = newest.Settings.Space.PartitionOf(write.Key);
        var serving = newest.ReadPlacement.PreferenceListOf(partition).ReplicaIds;
        var next = newest.Ring.NewRing.PreferenceListOf(partition).ReplicaIds;
        var gainerIds = next.Except(serving).ToList();
        var isCopied = gainerIds.Count > 0 && gainerIds.TrueForAll(nodeId => HasCopied(nodeId, newest, partition));
        ImmutableArray<ImmutableArray<string>> ownerSets = isCopied ? [serving, next] : [serving];
        if (!Majority.IsReachedBy(ownerSets, nodeId => cluster.Find(nodeId) is { } node && MayCount(node, write, dot, partition)))
        {
            var owners = string.Join(" or ", ownerSets.Select(ownerIds => $"[{string.Join(", ", ownerIds)}]"));
            _violations.Add(string.Create(
                CultureInfo.InvariantCulture,
                $"{nameof(LateWriteMonitor)}: key '{write.Key}': at {simulator.Now.TotalSeconds:F3} s most of the newest owners "
                    + $"{owners} lack {write}, although they have copied its partition."));
        }
    }

    private bool HasCopied(string nodeId, ClusterView newest, int partition) => cluster.Find(nodeId)?.Engine is { } engine
        && engine.Membership.Current.RingStep == newest.RingStep && engine.Admin.HasCompleteCopy(partition);

    /// <summary>An owner that knows its copy to be incomplete may lack the write, because it does not vote.</summary>
    private static bool MayCount(SimulatedNode owner, HistoryEntry write, Dot dot, int partition)
    {
        var store = owner.Disk.DurableStore;
        var transfer = StoredPages.ResultOf(store.ReadMetadataAsync(RecoveryLedger.TransferName, CancellationToken.None));
        return StoredPages.RecordOf(store, write.Key)?.Versions.Context.Contains(dot) == true
            || (write.IsLinearizableWrite && StoredPages.ProposedRecordOf(store, write.Key).Context.Contains(dot))
            || (transfer is not null && TransferTask.Decode(transfer).IncompleteCopies.ContainsKey(partition));
    }
}
