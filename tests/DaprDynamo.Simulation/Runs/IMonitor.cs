namespace DaprDynamo.Simulation.Runs;

/// <summary>Checks one invariant while a run is in progress.</summary>
internal interface IMonitor
{
    IReadOnlyList<string> Violations { get; }

    /// <summary>Why the monitor does not judge this run; null if it does.</summary>
    string? Excuse { get; }
}
