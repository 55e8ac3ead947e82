namespace DaprDynamo.Simulation.Checkers;

/// <summary>Checks one invariant, as a pure function of a finished run.</summary>
internal interface IChecker
{
    /// <summary>Returns a message for each violation, which names the key, the writes and the time.</summary>
    IEnumerable<string> Check(CheckedRun run);

    /// <returns>Why the run gives the checker nothing to judge; null if it does.</returns>
    string? ExcuseFor(CheckedRun run);
}
