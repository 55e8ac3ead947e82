using System.Globalization;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Checkers;
using DaprDynamo.Simulation.Clients;
using DaprDynamo.Simulation.Disks;
using DaprDynamo.Simulation.Faults;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Time;

namespace DaprDynamo.Simulation.Runs;

/// <summary>
/// Checks majority intersection, on which Paxos relies. Once a majority of a key's replicas has stored a write, the replicas that lack the
/// write but claim a complete copy of its ring partition must not form a majority. It applies to runs that lose at most one disk, and have
/// no corruption or disk rollback.
/// </summary>
internal sealed class MajorityMonitor(Simulator simulator, SimulatedCluster cluster, RunOptions options, History history) : IMonitor
{
    private const int MinOwners = 3;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);
    private static readonly FaultKind[] ExemptingFaults = [FaultKind.BitRot, FaultKind.OlderCopy, FaultKind.RunningCopy];

    private readonly HashSet<Dot> _known = [];
    private readonly List<string> _violations = [];
    private bool _isOver;

    public IReadOnlyList<string> Violations => _violations;

    public string? Excuse => options switch
    {
        { Quorum.Replicas: < MinOwners } => "fewer than three replicas",
        { Restore: not null } or { LongPartition.RemovesOneMember: true } => Excuses.DataLoss,
        _ when options.Faults.Kinds.Intersect(ExemptingFaults).Any() => Excuses.DataLoss,
        _ => null,
    };

    internal void Start()
    {
        if (Excuse is null)
        {
            simulator.Schedule(PollInterval, null, Poll);
        }
    }

    internal void End() => _isOver = true;

    private void Poll()
    {
        var view = cluster.View;
        if (_isOver || _violations.Count > 0 || view.Ring.OldRing.Members.Length < MinOwners
            || view.Ring.NewRing.Members.Length < MinOwners)
        {
            return;
        }

        var deleted = history.Entries.Where(entry => entry.MayRemoveRecord).Select(entry => entry.Key).ToHashSet();
        foreach (var key in history.Entries.Where(entry => entry.IsAcknowledgedWrite && !deleted.Contains(entry.Key))
            .GroupBy(entry => entry.Key))
        {
            var partition = view.Settings.Space.PartitionOf(key.Key);
            var completeCopies = cluster.Nodes
                .Where(node => node.Engine is { NotServingReason: null } engine
                    && engine.Membership.Current.RingEpoch == view.RingEpoch
                    && engine.Admin.HasCompleteCopy(partition))
                .ToDictionary(
                    node => node.NodeId,
                    node => (
                        Record: StoredPages.RecordOf(node.Disk.DurableStore, key.Key)?.Versions ?? DottedVersionVectorSet.Empty,
                        Proposed: StoredPages.ProposedRecordOf(node.Disk.DurableStore, key.Key)));
            var serving = view.ReadPlacement.PreferenceListOf(partition).ReplicaIds;
            foreach (var write in key)
            {
                if (WriteIndex.DotOf(write) is not { } dot)
                {
                    continue;
                }

                if (!_known.Contains(dot))
                {
                    // A linearizable write is acknowledged only once it is on a majority, whichever ring its proposer used.
                    if (write.IsLinearizableWrite || view.WriteGroupsOf(key.Key).All(group => IsMajority(group, hasIt: true)))
                    {
                        _known.Add(dot);
                    }
                }
                else if (IsMajority(serving, hasIt: false) && _violations.Count == 0)
                {
                    _violations.Add(string.Create(
                        CultureInfo.InvariantCulture,
                        $"{nameof(MajorityMonitor)}: key '{key.Key}': at {simulator.Now.TotalSeconds:F3} s most of "
                            + $"[{string.Join(", ", serving)}] claim complete copies, but lack {write}, which a majority had stored."));
                }

                bool IsMajority(IReadOnlyCollection<string> owners, bool hasIt) =>
                    owners.Count(id => completeCopies.TryGetValue(id, out var held) && Holds(held) == hasIt) * 2 > owners.Count;

                bool Holds((DottedVersionVectorSet Record, DottedVersionVectorSet Proposed) copy) =>
                    copy.Record.Context.Contains(dot) || (write.IsLinearizableWrite && copy.Proposed.Context.Contains(dot));
            }
        }

        simulator.Schedule(PollInterval, null, Poll);
    }
}
