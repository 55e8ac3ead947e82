using System.Globalization;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Ring;
using DaprDynamo.Simulation.Checkers;
using DaprDynamo.Simulation.Clients;
using DaprDynamo.Simulation.Disks;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Time;

namespace DaprDynamo.Simulation.Runs;

/// <summary>
/// Checks that a write which is too late for the transfer of its partition is acknowledged only once a majority of the new owners has it.
/// It checks during the ring change, because the key's next write or repair would hide the gap. It applies to linearizable writes and
/// strict majority quorums, in runs in which no record or disk is removed.
/// </summary>
internal sealed class LateWriteMonitor(Simulator simulator, SimulatedCluster cluster, RunOptions options, History history) : IMonitor
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    private readonly Dictionary<(ulong Epoch, int Partition, string SourceId), TimeSpan> _copiedAt = [];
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
            cluster.Network.OnResponseSending += OnResponse;
            simulator.Schedule(PollInterval, null, Poll);
        }
    }

    internal void End() => _isOver = true;

    private void OnResponse(string nodeId, PeerRequest request, PeerResponse response)
    {
        // Skip a source that may lack records, as the new owner does. Without enough others, that owner does not vote, and copies again.
        if (request is PullRecords pull && response is RecordsPulled { IsLastPage: true, MayLackRecords: false }
            && cluster.View.Ring.IsBeingAcquiredBy(pull.SenderId, pull.Partition))
        {
            _copiedAt.TryAdd((pull.Ring.Epoch, pull.Partition, nodeId), simulator.Now);
        }
    }

    private void Poll()
    {
        if (_isOver || _violations.Count > 0 || cluster.IsDiskDestroyed)
        {
            return;
        }

        var since = simulator.Now - PollInterval;
        foreach (var write in history.Entries.Where(entry => entry.CompletedAt >= since && IsAcknowledgedByMajority(entry)))
        {
            Check(write);
        }

        simulator.Schedule(PollInterval, null, Poll);
    }

    private bool IsAcknowledgedByMajority(HistoryEntry entry) => entry.IsAcknowledgedWrite
        && (entry.IsLinearizableWrite || (!options.Engine.SloppyQuorum && entry.Result!.RequiredResponses * 2 > options.Quorum.Replicas));

    private void Check(HistoryEntry write)
    {
        var view = cluster.View;
        var partition = view.Settings.Space.PartitionOf(write.Key);
        var isLate = view.Ring.IsChanging && Majority.IsReachedBy(
            [view.Ring.OldRing.PreferenceListOf(partition).ReplicaIds],
            nodeId => _copiedAt.GetValueOrDefault((view.RingEpoch, partition, nodeId), TimeSpan.MaxValue) < write.InvokedAt);
        if (!isLate || WriteIndex.DotOf(write) is not { } dot)
        {
            return;
        }

        var newOwners = view.Ring.NewRing.PreferenceListOf(partition).ReplicaIds;
        if (!Majority.IsReachedBy([newOwners], HasWrite))
        {
            _violations.Add(string.Create(
                CultureInfo.InvariantCulture,
                $"{nameof(LateWriteMonitor)}: key '{write.Key}': at {simulator.Now.TotalSeconds:F3} s most of the new owners "
                    + $"[{string.Join(", ", newOwners)}] lack {write}, which began after its partition was copied."));
        }

        bool HasWrite(string nodeId) => cluster.Find(nodeId) is { } node
            && StoredPages.RecordOf(node.Disk.DurableStore, write.Key)?.Versions.Context.Contains(dot) == true;
    }
}
