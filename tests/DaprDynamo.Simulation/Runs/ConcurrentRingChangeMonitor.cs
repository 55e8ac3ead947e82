using System.Globalization;
using DaprDynamo.Core.Membership;
using DaprDynamo.Simulation.Checkers;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Time;

namespace DaprDynamo.Simulation.Runs;

/// <summary>
/// Checks that no node ever sees two concurrent ring changes, in runs without network partitions or process pauses. A change does not count
/// if its leader is down while the running nodes know only of another: they may have approved that one without knowing of the first.
/// </summary>
internal sealed class ConcurrentRingChangeMonitor(Simulator simulator, SimulatedCluster cluster, RunOptions options) : IMonitor
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    private readonly List<string> _violations = [];
    private readonly HashSet<ChangeStep> _overtaken = [];
    private bool _isOver;

    public IReadOnlyList<string> Violations => _violations;

    public string? Excuse => options switch
    {
        { Changes.Kinds.Count: 0 } => Excuses.NoRingChanges,
        { LongPartition: not null } or { Faults.MayIsolateNodes: true } => Excuses.Isolation,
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
        if (_isOver || _violations.Count > 0)
        {
            return;
        }

        _overtaken.UnionWith(FindOvertakenChanges());
        foreach (var node in cluster.Nodes.Where(node => node.IsUp))
        {
            var changing = node.Engine!.Membership.Current.ChangingMembers;
            if (changing.Count(record => !_overtaken.Contains(ChangeStep.Of(record))) > 1)
            {
                var all = string.Join(", ", changing.Select(record => $"{record.NodeId} {record.State}/{record.RingChangePhase}"));
                _violations.Add(string.Create(
                    CultureInfo.InvariantCulture,
                    $"{nameof(ConcurrentRingChangeMonitor)}: at {simulator.Now.TotalSeconds:F3} s {node.NodeId} "
                        + $"sees concurrent ring changes: {all}."));
                return;
            }
        }

        simulator.Schedule(PollInterval, null, Poll);
    }

    /// <summary>Returns the changes that crashed nodes had started, if the running nodes know only of other changes.</summary>
    private IEnumerable<ChangeStep> FindOvertakenChanges()
    {
        var known = cluster.Nodes.Where(node => node.IsUp)
            .SelectMany(node => node.Engine!.Membership.Current.ChangingMembers).Select(ChangeStep.Of).ToHashSet();
        return
            from node in cluster.Nodes
            where !node.IsUp && known.Count > 0
            let own = node.LastView?.Members.GetValueOrDefault(node.NodeId)
            where own is { RingChangePhase: ChangePhase.Copying, IsRemoved: false } && !known.Contains(ChangeStep.Of(own))
            select ChangeStep.Of(own);
    }

    private readonly record struct ChangeStep(string NodeId, ulong Incarnation, ulong StepCount)
    {
        internal static ChangeStep Of(MemberRecord record) => new(record.NodeId, record.Incarnation, record.RingChangeStepCount);
    }
}
