using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Checkers;
using DaprDynamo.Simulation.Faults;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Time;

namespace DaprDynamo.Simulation.Runs;

/// <summary>
/// Checks that no disk stores a value without its bytes before it has expired, which includes every renewed copy. It remembers the bytes,
/// so that the checkers can still tell which write a dropped value belongs to.
/// </summary>
internal sealed class DroppedValueMonitor(Simulator simulator, SimulatedCluster cluster, RunOptions options) : IMonitor
{
    private readonly Dictionary<(Key Key, Dot Dot), ReadOnlyMemory<byte>> _values = [];
    private readonly List<string> _violations = [];

    public IReadOnlyList<string> Violations => _violations;

    public string? Excuse => options switch
    {
        _ when !IsTimeRight => Excuses.WrongClocks,
        { Clients.Expiry: null } => Excuses.NoExpiry,
        _ => null,
    };

    // If the clocks of a majority jump ahead, values do expire early.
    private bool IsTimeRight => !options.Faults.Kinds.Contains(FaultKind.ClockJump);

    internal void Start()
    {
        cluster.OnNodeAdded += Watch;
        foreach (var node in cluster.Nodes)
        {
            Watch(node);
        }
    }

    /// <summary>Returns a record as it was before its values were dropped. One that no disk has stored stays empty.</summary>
    internal DottedVersionVectorSet WithValues(Key key, DottedVersionVectorSet record) => DottedVersionVectorSet.FromParts(
        record.Context,
        [
            .. record.Siblings.Select(sibling => sibling.IsValueDropped
                ? sibling with { Value = _values.GetValueOrDefault((key, sibling.Dot)), IsValueDropped = false }
                : sibling),
        ]);

    private void Watch(SimulatedNode node)
    {
        node.Disk.RecordStored += (key, record) => Check(node, key, record);
        node.Disk.HintStored += (key, hint) => Check(node, key, hint);
        node.Disk.RegisterChanged += (key, _, after) =>
        {
            if (after.Register is { } register && RegisterStore.TryDecode(register)?.Accepted is { } proposal)
            {
                Check(node, key, proposal.NewRecord);
            }
        };
    }

    private void Check(SimulatedNode node, Key key, DottedVersionVectorSet record)
    {
        foreach (var sibling in record.Siblings)
        {
            if (!sibling.IsValueDropped)
            {
                _values.TryAdd((key, sibling.Dot), sibling.Value);
            }
            else if (IsTimeRight && sibling.ExpiresAtMs > SimulatedClock.UnixMsAt(simulator.Now) && _violations.Count == 0)
            {
                _violations.Add($"{nameof(DroppedValueMonitor)}: key '{key}': {node.NodeId} has dropped {sibling.Dot} before its expiry.");
            }
        }
    }
}
