using System.Globalization;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Time;

namespace DaprDynamo.Simulation.Runs;

/// <summary>Checks that no node ever sees two concurrent ring changes, in runs without network partitions or process pauses.</summary>
internal sealed class ConcurrentRingChangeMonitor(Simulator simulator, SimulatedCluster cluster, RunOptions options)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    private readonly List<string> _violations = [];
    private bool _isOver;

    internal IReadOnlyList<string> Violations => _violations;

    internal bool IsApplicable =>
        options.Changes.Kinds.Count > 0 && options.LongPartition is null && !options.Faults.MayIsolateNodes;

    internal void Start()
    {
        if (IsApplicable)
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

        foreach (var node in cluster.Nodes.Where(node => node.IsUp))
        {
            if (node.Engine!.Membership.Current.ChangingMembers is { Length: > 1 } changing)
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
}
