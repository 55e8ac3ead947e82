using System.Collections.Immutable;

namespace DaprDynamo.Core.Membership;

/// <summary>The kind of a membership change. The numeric values are stored and sent to peers, so they must never change.</summary>
public enum ChangeKind
{
    /// <summary>The member creates the cluster.</summary>
    Creation = 1,

    /// <summary>The member joins, possibly in place of a dead one.</summary>
    Join = 2,

    /// <summary>The member leaves.</summary>
    Leave = 3,

    /// <summary>Other members remove the member.</summary>
    Removal = 4,

    /// <summary>The member claims more tokens.</summary>
    Rebalance = 5,

    /// <summary>The member's ring change applies the zones of all members.</summary>
    ZoneChange = 6,
}

/// <summary>
/// How far a membership change has come. A change only moves to higher values, and those from <see cref="Completed"/> on are its outcome.
/// The numeric values are stored and sent to peers, so they must never change.
/// </summary>
public enum ChangeStage
{
    /// <summary>A new member waits for its turn to join.</summary>
    Waiting = 1,

    /// <summary>See <see cref="ChangePhase.Copying"/>.</summary>
    Copying = 2,

    /// <summary>See <see cref="ChangePhase.Switched"/>.</summary>
    Switched = 3,

    /// <summary>The change took effect.</summary>
    Completed = 4,

    /// <summary>An operator cancelled the change.</summary>
    Cancelled = 5,

    /// <summary>The change could not continue. Another attempt is another change.</summary>
    Aborted = 6,
}

/// <summary>The moment at which a membership change reached a stage.</summary>
/// <param name="Stage">The stage.</param>
/// <param name="AtMs">The time by the writer's clock, in milliseconds since 1970; 0 while the step is only planned.</param>
public readonly record struct ChangeStep(ChangeStage Stage, long AtMs);

/// <summary>One join, leave or other change of a member, as written by the node that took its steps. No protocol depends on it.</summary>
/// <param name="Number">Identifies the change among the member's changes of its kind.</param>
/// <param name="Kind">What the change does.</param>
/// <param name="Steps">The stages that it has reached, oldest first. Never empty.</param>
public sealed record MembershipChange(ulong Number, ChangeKind Kind, ImmutableArray<ChangeStep> Steps)
{
    /// <summary>The dead member whose place a joining member takes; null for none.</summary>
    public string? ReplacedId { get; init; }

    /// <summary>Whether the change has an outcome.</summary>
    public bool HasEnded => Steps[^1].Stage >= ChangeStage.Completed;
}
