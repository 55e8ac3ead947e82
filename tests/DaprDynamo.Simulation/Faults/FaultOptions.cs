namespace DaprDynamo.Simulation.Faults;

/// <summary>The kinds of faults that can be injected.</summary>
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

    /// <summary>A snapshot of the disk is taken while the node runs, and is restored seconds or minutes later.</summary>
    RunningCopy,

    /// <summary>A partial network partition: one node and some of its peers cannot reach each other. All other links work.</summary>
    CutSomeLines,

    /// <summary>The disk completes no write, for long enough that the node detects the stall.</summary>
    DiskStalls,

    /// <summary>Every write to the disk fails with an I/O error.</summary>
    DiskFails,

    /// <summary>A node shuts down gracefully (it completes its requests and saves its change log), and starts again.</summary>
    GracefulRestart,

    /// <summary>A node's requests fail immediately, while it still responds to those of its peers.</summary>
    RequestsFail,

    /// <summary>Requests of a random half of the types fail between a node and its peers, so one protocol overtakes another.</summary>
    SomeRequestsFail,

    /// <summary>A node's heartbeats and gossip fail. It is wrongly believed down, and serves clients with an outdated ring.</summary>
    GossipFails,

    /// <summary>A clock is set 1 to 15 seconds wrong. It is always the same node's, so that most clocks stay right.</summary>
    ClockSkew,

    /// <summary>The snapshot from which <see cref="RestoreInjector"/> will restore a node is taken now.</summary>
    Snapshot,

    /// <summary><see cref="RestoreInjector"/> restores its nodes now.</summary>
    Restore,

    /// <summary><see cref="CloneInjector"/> starts a copy of a node beside it.</summary>
    Clone,

    /// <summary>
    /// A node reaches no other, not even one that joins later. Then its links return, but some later than others and its gossip last, so it
    /// serves clients with whatever ring it has reached on its own.
    /// </summary>
    CutOff,
}

/// <summary>The kinds and frequency of faults, generated once per run.</summary>
/// <param name="Kinds">The kinds to pick from.</param>
/// <param name="Interval">The mean time between two faults.</param>
/// <param name="MaxDuration">The maximum duration of a fault.</param>
/// <param name="IsNetworkUnreliable">Whether messages are lost and duplicated throughout the workload phase.</param>
internal sealed record FaultOptions(IReadOnlyList<FaultKind> Kinds, TimeSpan Interval, TimeSpan MaxDuration, bool IsNetworkUnreliable)
{
    /// <summary>
    /// Whether at most one node is paused at a time: the next pause begins only after the previous node has resumed and learned of any ring
    /// changes.
    /// </summary>
    internal bool PausesOneNodeAtATime { get; init; }

    /// <summary>Whether clones start. They are not among the <see cref="Kinds"/>, because they must excuse no monitor.</summary>
    internal bool StartsClones { get; init; }

    /// <summary>Whether a running node can lose contact with its peers. A paused node looks partitioned to them.</summary>
    internal bool MayIsolateNodes => Kinds.Any(kind => kind is FaultKind.CutBothWays or FaultKind.CutOneWay or FaultKind.CutSomeLines
        or FaultKind.Pause or FaultKind.RequestsFail or FaultKind.SomeRequestsFail or FaultKind.GossipFails or FaultKind.CutOff);

    /// <inheritdoc/>
    public override string ToString() =>
        $"FaultOptions {{ every {Interval}, for up to {MaxDuration}, "
            + $"network {(IsNetworkUnreliable ? "unreliable" : "reliable")}: {string.Join(", ", Kinds)}"
            + $"{(StartsClones ? ", clones" : "")} }}";
}
