using DaprDynamo.Cluster;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Paxos;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Time;

namespace DaprDynamo.Simulation.Runs;

/// <summary>
/// Checks that retained memory is within the node's plan, which reserves memory for a record only while an operation uses it. During the
/// faults, no idle proposer may hold one, apart from a transaction's lock. At rest, nothing in the engine may.
/// </summary>
internal sealed class IdleMemoryMonitor(Simulator simulator, SimulatedCluster cluster, RunOptions options) : IMonitor
{
    private const int SamplesAtRest = 4;
    private static readonly TimeSpan SampleInterval = TimeSpan.FromMilliseconds(3_100);

    private readonly List<string> _violations = [];
    private bool _isSampling = true;

    public IReadOnlyList<string> Violations => [.. _violations.Take(1)];

    public string? Excuse => null;

    internal void Start() => SampleProposers();

    internal void OnFaultsHealed() => _isSampling = false;

    /// <summary>Searches only one node, because a search of a whole engine is slow.</summary>
    internal void OnQuietPeriodEnded()
    {
        var node = cluster.Nodes[(int)((ulong)options.Seed % (ulong)cluster.Nodes.Count)];
        if (node.Engine is { } engine)
        {
            SampleEngine(node.NodeId, engine, wasRetained: static _ => true, SamplesAtRest);
        }
    }

    private void SampleProposers()
    {
        foreach (var node in cluster.Nodes)
        {
            var proposers = node.Engine is { } engine ? EngineUnderTest.KeyProposersOf(engine) : [];
            var idle = proposers.Where(static proposer => proposer.IsIdle).ToArray();
            var retained = RetainedValues.FindRecords(idle, static item => item is IProposerHost or NodeContext or HeldProposal);
            Report($"an idle proposer of {node.NodeId}", retained);
        }

        if (_isSampling && _violations.Count == 0)
        {
            simulator.Schedule(SampleInterval, process: null, SampleProposers);
        }
    }

    /// <summary>Background work loads records too, so only one that is in every sample counts.</summary>
    private void SampleEngine(string nodeId, StorageNode engine, Func<object, bool> wasRetained, int sampleCount)
    {
        var retained = RetainedValues.FindRecords(engine, static item => item is ClusterView)
            .Where(found => wasRetained(found.Record))
            .ToList();
        if (retained.Count == 0 || sampleCount == 1)
        {
            Report($"{nodeId} at rest", retained);
            return;
        }

        var records = retained.Select(static found => found.Record).ToHashSet(ReferenceEqualityComparer.Instance);
        simulator.Schedule(SampleInterval, process: null, () => SampleEngine(nodeId, engine, records.Contains, sampleCount - 1));
    }

    private void Report(string holder, IEnumerable<(object Record, string Path)> retained) => _violations.AddRange(
        retained.Take(1).Select(found => $"{nameof(IdleMemoryMonitor)}: {holder} holds a value in {found.Path}."));
}
