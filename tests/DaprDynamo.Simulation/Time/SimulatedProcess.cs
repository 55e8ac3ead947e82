namespace DaprDynamo.Simulation.Time;

/// <summary>
/// One run of a node's process. All of its code runs under this synchronization context, so every continuation becomes a simulator event.
/// Killing the process drops its pending events, which simulates a crash.
/// </summary>
internal sealed class SimulatedProcess(Simulator simulator, string name) : SynchronizationContext
{
    private readonly List<ScheduledEvent> _held = [];

    internal string Name { get; } = name;

    /// <summary>The ID that the handshake of a link would tell the peers.</summary>
    internal ulong Id { get; init; }

    internal bool IsAlive { get; private set; } = true;

    internal bool IsPaused { get; private set; }

    /// <summary>
    /// The number of this process's pending simulator events (continuations, timers and I/O completions). It keeps growing if the node
    /// leaks work.
    /// </summary>
    internal int PendingEvents { get; set; }

    /// <summary>The number of client requests that the process is serving. A graceful stop waits for them.</summary>
    internal int ActiveRequests { get; private set; }

    /// <summary>Called within the process when a graceful stop begins.</summary>
    internal Action? Stopping { get; set; }

    /// <summary>Counts a request as active until the result is disposed of.</summary>
    internal IDisposable BeginRequest()
    {
        ActiveRequests++;
        return new Request(this);
    }

    /// <inheritdoc/>
    public override void Post(SendOrPostCallback d, object? state)
    {
        // If this is called from a thread other than the simulator's, fail the run and drop the continuation. Throwing on a thread pool
        // thread would terminate the whole simulator.
        if (simulator.VerifyOnSimulationThread($"a continuation of {Name}"))
        {
            simulator.Schedule(TimeSpan.Zero, this, d, state);
        }
    }

    /// <inheritdoc/>
    public override void Send(SendOrPostCallback d, object? state)
    {
        simulator.RequireInsideProcess(this, "a callback");
        d(state);
    }

    /// <inheritdoc/>
    public override SynchronizationContext CreateCopy() => this;

    /// <summary>Kills the process immediately.</summary>
    internal void Kill()
    {
        IsAlive = false;
        _held.Clear();
    }

    /// <summary>Pauses the process: its events are held back until it resumes.</summary>
    internal void Pause() => IsPaused = true;

    /// <summary>Resumes the process, and runs the held events in their original order.</summary>
    internal void Resume()
    {
        IsPaused = false;
        foreach (var held in _held)
        {
            simulator.ScheduleAgain(held);
        }

        _held.Clear();
    }

    internal void Hold(ScheduledEvent scheduled) => _held.Add(scheduled);

    private sealed class Request(SimulatedProcess process) : IDisposable
    {
        public void Dispose() => process.ActiveRequests--;
    }
}
