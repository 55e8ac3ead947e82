using DaprDynamo.Cluster.Diagnostics;

namespace DaprDynamo.Simulation.Nodes;

/// <summary>Sums the statistics of all engines across restarts, to show that a run exercised the mechanisms under test.</summary>
internal sealed class EngineCounts
{
    private readonly SortedDictionary<string, long> _counts = new(StringComparer.Ordinal);

    internal IReadOnlyDictionary<string, long> Counts => _counts;

    /// <summary>Adds the final statistics of one engine instance.</summary>
    internal void Add(NodeStatistics done)
    {
        Add("hedges", done.HedgedRequests);
        Add("forwards", done.ForwardedWrites);
        Add("fallbacks", done.FallbackWrites);
        Add("fallback coordinations", done.FallbackCoordinations);
        Add("hints delivered", done.HintsDelivered);
        Add("hints passed on", done.HintsRedirected);
        Add("read repairs", done.ReadRepairs);
        Add("exchanges", done.AntiEntropyExchanges);
        Add("exchange repairs", done.AntiEntropyRepairs);
        Add("tombstones reaped", done.TombstonesReaped);
    }

    private void Add(string name, long count) => _counts[name] = _counts.GetValueOrDefault(name) + count;
}
