using DaprDynamo.Simulation.Runs;

namespace DaprDynamo.Simulation.Batches;

/// <summary>The range of seeds to run, and how to run them.</summary>
/// <param name="First">The first seed.</param>
/// <param name="Count">The number of consecutive seeds.</param>
/// <param name="Threads">The number of seeds that run in parallel.</param>
/// <param name="RepeatEvery">Every n-th seed runs twice to verify determinism; 0 disables this.</param>
/// <param name="Bug">The bug to inject into the nodes.</param>
/// <param name="Focus">Makes every seed a run with pairs of faults in these protocols; null lets the seed decide.</param>
internal sealed record BatchOptions(
    long First, int Count, int Threads, int RepeatEvery, InjectedBug Bug = InjectedBug.None, PairFocus? Focus = null);
