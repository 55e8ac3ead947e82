using DaprDynamo.Simulation.Runs;

namespace DaprDynamo.Simulation.Time;

/// <summary>
/// The discrete-event scheduler of one run, which owns simulated time and runs all events on one thread. Code on another thread, an endless
/// loop or an unhandled exception fails the seed.
/// </summary>
internal sealed class Simulator(RunTrace trace)
{
    // The number of clock reads in one event above which the seed fails. Such code is busy-waiting, and would never finish because
    // simulated time stands still during an event.
    private const int MaxClockReadsPerEvent = 100_000;

    private readonly EventQueue _queue = new();
    private readonly int _threadId = Environment.CurrentManagedThreadId;
    private readonly Lock _failureLock = new();
    private readonly List<string> _failures = [];
    private volatile bool _failed;
    private int _clockReads;

    internal RunTrace Trace { get; } = trace;

    internal RunDigest Digest { get; } = new();

    /// <summary>The simulated time since the start of the run, in ticks of 100 ns.</summary>
    internal long NowTicks { get; private set; }

    internal TimeSpan Now => TimeSpan.FromTicks(NowTicks);

    internal long EventsRun { get; private set; }

    /// <summary>The failures that ended the run, in order of occurrence.</summary>
    internal IReadOnlyList<string> Failures => _failures;

    internal bool HasFailed => _failed;

    internal ScheduledEvent Schedule(TimeSpan delay, SimulatedProcess? process, SendOrPostCallback callback, object? state = null)
    {
        var scheduled = new ScheduledEvent(NowTicks + Math.Max(0, delay.Ticks), process, callback, state);
        if (process is { IsAlive: false })
        {
            scheduled.MarkFinished();
            return scheduled;
        }

        process?.PendingEvents += 1;
        _queue.Add(scheduled);
        return scheduled;
    }

    internal ScheduledEvent Schedule(TimeSpan delay, SimulatedProcess? process, Action action) =>
        Schedule(delay, process, static act => ((Action)act!)(), action);

    /// <summary>Reschedules an event that was held back while its process was paused, so that it runs now.</summary>
    internal void ScheduleAgain(ScheduledEvent held)
    {
        if (!held.IsFinished)
        {
            held.DueTicks = NowTicks;
            _queue.Add(held);
        }
    }

    internal static void Cancel(ScheduledEvent scheduled)
    {
        if (!scheduled.IsFinished)
        {
            scheduled.MarkFinished();
            scheduled.Process?.PendingEvents -= 1;
        }
    }

    /// <summary>Runs events until the condition holds.</summary>
    /// <returns>False if the time limit elapsed first, or the simulation run has failed.</returns>
    internal bool RunUntil(Func<bool> condition, TimeSpan within, long maxEvents)
    {
        var endTicks = NowTicks + within.Ticks;
        while (!_failed && !condition())
        {
            if (EventsRun >= maxEvents)
            {
                Fail($"The run did not end within {maxEvents} events.");
            }
            else if (_queue.TryTake(endTicks, out var next))
            {
                NowTicks = next.DueTicks;
                Run(next);
            }
            else
            {
                NowTicks = endTicks;
                return condition();
            }
        }

        return !_failed;
    }

    internal void RunFor(TimeSpan time, long maxEvents) => RunUntil(static () => false, time, maxEvents);

    /// <summary>Part of an error that a scenario provokes on purpose, and that therefore does not fail it. Seeds set none.</summary>
    internal string? ExpectedErrorText { get; set; }

    internal void Fail(string what)
    {
        // Lock, because code that escaped to another thread also reports its failure here.
        lock (_failureLock)
        {
            _failures.Add(what);
        }

        _failed = true;
        if (Environment.CurrentManagedThreadId == _threadId)
        {
            Trace.Write(NowTicks, "simulator", $"FAILED: {what}");
        }
    }

    /// <summary>Returns whether the caller is on the simulation's thread. If it is not, also marks the run as failed.</summary>
    internal bool VerifyOnSimulationThread(string what)
    {
        if (Environment.CurrentManagedThreadId == _threadId)
        {
            return true;
        }

        Fail($"Engine code left the simulation's thread: {what}.{FilteredStackTrace()}");
        return false;
    }

    /// <summary>Marks the run as failed, and throws, if the caller is not on the simulation's thread.</summary>
    internal void RequireSimulationThread(string what)
    {
        if (!VerifyOnSimulationThread(what))
        {
            throw new InvalidOperationException("Engine code left the simulation's thread.");
        }
    }

    /// <summary>Marks the run as failed, and throws, unless the caller runs inside the given process and that process is alive.</summary>
    internal void RequireInsideProcess(SimulatedProcess process, string what)
    {
        RequireSimulationThread(what);
        if (!ReferenceEquals(SynchronizationContext.Current, process) || !process.IsAlive)
        {
            var caller = (SynchronizationContext.Current as SimulatedProcess)?.Name ?? "no process";
            var problem = process.IsAlive ? "from outside its context" : "after its death";
            var message = $"{what} of {process.Name} was called by {caller}, {problem}.{FilteredStackTrace()}";
            Fail(message);
            throw new InvalidOperationException(message);
        }
    }

    internal void CountClockRead()
    {
        RequireSimulationThread("a read of the clock");
        _clockReads++;
        if (_clockReads > MaxClockReadsPerEvent)
        {
            var message = $"Code busy-waits on the simulated clock.{FilteredStackTrace()}";
            Fail(message);
            throw new InvalidOperationException(message);
        }
    }

    /// <summary>Returns the stack trace without the frames of the runtime and of this class.</summary>
    private static string FilteredStackTrace() => string.Join(
        Environment.NewLine,
        Environment.StackTrace.Split(Environment.NewLine)
            .Where(
                frame => frame.Contains("DaprDynamo.", StringComparison.Ordinal)
                    && !frame.Contains(nameof(Simulator) + ".", StringComparison.Ordinal))
            .Prepend(""));

    private void Run(ScheduledEvent next)
    {
        var process = next.Process;
        if (process is { IsAlive: false })
        {
            next.MarkFinished();
            return;
        }

        if (process is { IsPaused: true })
        {
            process.Hold(next);
            return;
        }

        process?.PendingEvents -= 1;
        EventsRun++;
        _clockReads = 0;
        var state = next.State;
        next.MarkFinished();
        SynchronizationContext.SetSynchronizationContext(process);
        try
        {
            next.Callback(state);
        }
        catch (Exception unhandled)
        {
            Fail($"An event of {process?.Name ?? "the simulator"} threw: {unhandled}");
        }
    }
}
