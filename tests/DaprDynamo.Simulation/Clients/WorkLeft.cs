using DaprDynamo.Simulation.Runs;
using DaprDynamo.Simulation.Time;

namespace DaprDynamo.Simulation.Clients;

/// <summary>Counts the operations that the clients of a run have yet to begin, and starts the quiet phases between them.</summary>
internal sealed class WorkLeft(Simulator simulator, int operations, QuietPhases? quietPhases)
{
    private int _taken;
    private TimeSpan _quietUntil;

    /// <summary>The remaining time of the current quiet phase; zero if there is none.</summary>
    internal TimeSpan QuietLeft => _quietUntil > simulator.Now ? _quietUntil - simulator.Now : TimeSpan.Zero;

    internal bool TryTake()
    {
        _taken++;
        if (quietPhases is not null && _taken < operations && _taken % ((operations / (quietPhases.Count + 1)) + 1) == 0)
        {
            _quietUntil = simulator.Now + quietPhases.Duration;
        }

        return _taken <= operations;
    }
}
