namespace DaprDynamo.Simulation.Faults;

/// <summary>The kinds of mishaps.</summary>
internal enum FaultKind
{
    Crash,
    CrashSeveral,
    CrashAll,
    CrashWhileWriting,
    DiskLost,
    BitRot,
    DiskFull,
    DiskSlow,
    CutBothWays,
    CutOneWay,
    LossyNetwork,
    SlowNode,
    ClockJump,
    Pause,
    OlderCopy,

    /// <summary>The disk is copied while the node runs, as a volume's snapshot is, and the copy is put back seconds or minutes later.</summary>
    RunningCopy,

    /// <summary>A node and some of the others do not reach each other; the rest reach them all.</summary>
    CutSomeLines,

    /// <summary>No write completes, for long enough that the node notices.</summary>
    DiskStalls,

    /// <summary>Every write returns an I/O error.</summary>
    DiskFails,

    /// <summary>A node completes its requests, saves its change log, and starts again.</summary>
    GracefulRestart,
}

/// <summary>Which mishaps a run has, and how often. Drawn once a run.</summary>
/// <param name="Kinds">Those that may happen.</param>
/// <param name="Interval">How long it takes from one to the next, on the mean.</param>
/// <param name="MaxDuration">How long one may last.</param>
/// <param name="IsNetworkUnreliable">Whether messages are lost and doubled throughout the run's first part.</param>
internal sealed record FaultOptions(IReadOnlyList<FaultKind> Kinds, TimeSpan Interval, TimeSpan MaxDuration, bool IsNetworkUnreliable)
{
    /// <summary>Whether a node stands still only while all others are up to date.</summary>
    internal bool IsOneFrozenAtATime { get; init; }

    /// <inheritdoc/>
    public override string ToString() =>
        $"FaultOptions {{ every {Interval}, for up to {MaxDuration}, network {(IsNetworkUnreliable ? "unreliable" : "reliable")}: {string.Join(", ", Kinds)} }}";
}
