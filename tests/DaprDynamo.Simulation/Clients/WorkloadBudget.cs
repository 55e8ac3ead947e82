using DaprDynamo.Simulation.Runs;
using DaprDynamo.Simulation.Time;

namespace DaprDynamo.Simulation.Clients;

/// <summary>
/// Counts how many operations the simulated clients may still start in a run. Also starts the configured quiet phases, which are long
/// pauses in the workload.
/// </summary>
internal sealed class WorkloadBudget(Simulator simulator, int operations, QuietPhases? quietPhases)
{
    /// <summary>
    /// On a lossy network, one client can spend 20 minutes in timeouts. The heartbeats of a large cluster would then use up the run's
    /// events, whose limit exists to detect endless loops.
    /// </summary>
    private static readonly TimeSpan MaxActiveTime = TimeSpan.FromMinutes(10);

    private readonly TimeSpan _endsAt = simulator.Now + MaxActiveTime + (quietPhases?.Total ?? TimeSpan.Zero);
    private int _startedOperations;
    private TimeSpan _quietUntil;

    /// <summary>The time until the current pause in the clients' workload ends; zero if the workload is not paused.</summary>
    internal TimeSpan RemainingPause => _quietUntil > simulator.Now ? _quietUntil - simulator.Now : TimeSpan.Zero;

    internal bool TryTakeOperation()
    {
        _startedOperations++;
        if (quietPhases is not null && _startedOperations < operations
            && _startedOperations % ((operations / (quietPhases.Count + 1)) + 1) == 0)
        {
            _quietUntil = simulator.Now + quietPhases.Duration;
        }

        return _startedOperations <= operations && simulator.Now < _endsAt;
    }
}
