using System.Globalization;
using DaprDynamo.Simulation.Checkers;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Time;

namespace DaprDynamo.Simulation.Runs;

/// <summary>Checks that no node ever sees two concurrent ring changes, in runs without network partitions or process pauses.</summary>
internal sealed class ConcurrentRingChangeMonitor(Simulator simulator, SimulatedCluster cluster, RunOptions options) : IMonitor
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    private readonly List<string> _violations = [];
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
