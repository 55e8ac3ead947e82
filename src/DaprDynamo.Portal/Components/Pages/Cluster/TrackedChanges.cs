using System.Collections.Immutable;
using DaprDynamo.Portal.Audit;

namespace DaprDynamo.Portal.Components.Pages.Cluster;

/// <summary>A ring change that a user has requested, and that the portal tracks until it finishes.</summary>
/// <param name="Entry">The change's audit log entry.</param>
/// <param name="Change">The requested change.</param>
public sealed record TrackedChange(AuditEntry Entry, RingChange Change);

/// <summary>The immutable state of <see cref="RingChangeTracker"/>.</summary>
/// <param name="Unfinished">The unfinished changes, oldest first.</param>
/// <param name="Outcomes">The outcomes of the changes that finished last, oldest first.</param>
public sealed record TrackedChanges(
    ImmutableList<TrackedChange> Unfinished, ImmutableList<(TrackedChange Change, ChangeOutcome Outcome)> Outcomes)
{
    private const int MaxRetainedOutcomes = 20;

    internal static TrackedChanges None { get; } = new([], []);

    /// <summary>Returns the outcome of a recently finished change; null while the change is in progress.</summary>
    internal ChangeOutcome? OutcomeOf(TrackedChange tracked) =>
        Outcomes.Where(ended => ended.Change == tracked).Select(ended => (ChangeOutcome?)ended.Outcome).FirstOrDefault();

    internal TrackedChanges WithOutcome(TrackedChange tracked, ChangeOutcome outcome) =>
        new(Unfinished.Remove(tracked), [.. Outcomes.Add((tracked, outcome)).TakeLast(MaxRetainedOutcomes)]);
}
