using System.Collections.Immutable;
using DaprDynamo.Portal.Audit;

namespace DaprDynamo.Portal.Restarts;

/// <summary>The immutable state of a rolling restart, which restarts nodes one at a time.</summary>
/// <param name="Entry">The audit log entry, which says who started the rolling restart and when.</param>
/// <param name="Nodes">The nodes, in the order of their restarts.</param>
public sealed record RollingRestart(AuditEntry Entry, ImmutableList<NodeRestart> Nodes)
{
    /// <summary>How the rolling restart ended; null while it is in progress.</summary>
    public RestartOutcome? Outcome { get; init; }

    /// <summary>The node whose turn it is; null if the rolling restart has ended or no node is left.</summary>
    public NodeRestart? CurrentNode => Outcome is null ? Nodes.Find(node => !node.IsFinished) : null;

    /// <summary>The number of nodes that have restarted and caught up.</summary>
    public int RestartedCount => Nodes.Count(node => node.Stage == RestartStage.Done);
}

/// <summary>How a rolling restart ended.</summary>
public enum RestartOutcome
{
    /// <summary>Every node has restarted or was skipped.</summary>
    Done,

    /// <summary>An operator cancelled it.</summary>
    Cancelled,

    /// <summary>One node made no progress for <see cref="RestartRules.AbandonAfter"/>.</summary>
    TimedOut,
}
