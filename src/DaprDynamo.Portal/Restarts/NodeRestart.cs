namespace DaprDynamo.Portal.Restarts;

/// <summary>The progress of one node in a rolling restart.</summary>
public sealed record NodeRestart(string NodeId)
{
    /// <summary>The current stage.</summary>
    public RestartStage Stage { get; init; }

    /// <summary>When the node entered the stage; null while it is queued.</summary>
    public DateTimeOffset? StageSince { get; init; }

    /// <summary>What the node is waiting for, or why it was skipped; empty if there is nothing to explain.</summary>
    public string Reason { get; init; } = "";

    /// <summary>
    /// The ID of the process run that responded first in the node's turn; null until the node has responded. A response with another ID
    /// proves a restart, whereas an interruption could also be a pause or a network fault.
    /// </summary>
    public string? OldProcessRunId { get; init; }

    /// <summary>Whether waiting may never make the stop check say "safe", so that an operator may accept the risk instead.</summary>
    public bool CanAcceptRisk { get; init; }

    /// <summary>Whether an operator has accepted that risk.</summary>
    public bool IsRiskAccepted { get; init; }

    /// <summary>Whether the node has been down or catching up for longer than <see cref="RestartRules.OverdueAfter"/>.</summary>
    public bool IsOverdue { get; init; }

    /// <summary>Why the portal failed to stop or start a node of the local cluster; null if its last attempt did not fail.</summary>
    public string? SwitchError { get; init; }

    /// <summary>Whether the node's turn is over.</summary>
    public bool IsFinished => Stage is RestartStage.Done or RestartStage.Skipped;
}

/// <summary>The stages of one node's restart.</summary>
public enum RestartStage
{
    /// <summary>The node's turn has not begun.</summary>
    Queued,

    /// <summary>The node is running, and must not be stopped yet.</summary>
    Blocked,

    /// <summary>The node is running, and may be stopped now.</summary>
    MayStop,

    /// <summary>The node does not respond.</summary>
    Down,

    /// <summary>The node has restarted, and is not ready yet or still lacks writes that it missed.</summary>
    CatchingUp,

    /// <summary>The node has restarted and caught up.</summary>
    Done,

    /// <summary>An operator skipped the node, or it is no longer a member.</summary>
    Skipped,
}
