using DaprDynamo.Client;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Portal.Audit;
using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Polling;

namespace DaprDynamo.Portal.Components.Pages.Cluster;

/// <summary>
/// Polls the progress of each ring change that was started through the portal, and records its outcome in the audit log. It runs even if no
/// page is open, and resumes from the audit log after a restart. It does not poll while there are no changes.
/// </summary>
public sealed class RingChangeTracker(AuditLog audit, LiveCluster cluster, DaprDynamoAdminClient nodes, TimeProvider time)
    : IPollSource, IChangeSource
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);

    // How long a requested ring change may wait to start, for example behind earlier changes, before it is recorded as failed. Joins and
    // replacements use the longer ManualStartTimeout, because an operator may first have to provision a machine.
    private static readonly TimeSpan StartTimeout = TimeSpan.FromHours(1);
    private static readonly TimeSpan ManualStartTimeout = TimeSpan.FromDays(1);

    private readonly Lock _lock = new();
    private readonly ChangeNotifier _subscribers = new();
    private volatile TrackedChanges _current = TrackedChanges.None;
    private bool _hasResumed;

    /// <summary>The unfinished changes and the latest outcomes.</summary>
    public TrackedChanges Current => _current;

    /// <inheritdoc/>
    public IDisposable Subscribe(Action onChanged) => _subscribers.Subscribe(onChanged);

    /// <summary>Starts tracking a change.</summary>
    internal void Track(TrackedChange started) => Update(current => current with { Unfinished = current.Unfinished.Add(started) });

    /// <summary>Stops tracking a change that has not started, and records it as cancelled.</summary>
    internal Task CancelAsync(TrackedChange waiting) => CompleteAsync(waiting, ChangeOutcome.Cancelled);

    IEnumerable<PollJob> IPollSource.ListJobs() => [new("read the progress of ring changes", PollAsync) { Inputs = _current }];

    private async Task<TimeSpan> PollAsync(CancellationToken cancellationToken)
    {
        if (!_hasResumed)
        {
            await ResumeFromAuditLogAsync();
            _hasResumed = true;
        }

        foreach (var tracked in _current.Unfinished)
        {
            var outcome = await EvaluateOutcomeAsync(tracked, cancellationToken);
            if (outcome is not null && _current.Unfinished.Contains(tracked))
            {
                await CompleteAsync(tracked, outcome.Value);
            }
        }

        return _current.Unfinished.IsEmpty ? Timeout.InfiniteTimeSpan : PollInterval;
    }

    private async Task ResumeFromAuditLogAsync()
    {
        var pending = (await audit.ReadPendingAsync()).Reverse();
        foreach (var entry in pending.ExceptBy(_current.Unfinished.Select(tracked => tracked.Entry.Id), entry => entry.Id))
        {
            if (RingChange.Parse(entry.Watched) is { } change)
            {
                Track(new(entry, change));
            }
        }
    }

    private async Task CompleteAsync(TrackedChange tracked, ChangeOutcome outcome)
    {
        // Write the outcome to the audit log before marking the ring change as finished, so that a page that sees it finish also finds that
        // entry.
        await audit.EndAsync(tracked.Entry, outcome.Describe());
        Update(current => current.WithOutcome(tracked, outcome));
    }

    /// <summary>Determines from the cluster's current state whether a tracked ring change has finished.</summary>
    /// <returns>The outcome, or null if the change has not finished or the cluster's state is unknown.</returns>
    private async Task<ChangeOutcome?> EvaluateOutcomeAsync(TrackedChange tracked, CancellationToken cancellationToken)
    {
        var snapshot = cluster.Current;
        if (snapshot is not { Members: { } members, Error: null })
        {
            return null;
        }

        var progress = ChangeProgress.Of(tracked.Change, snapshot);
        if (progress.Stage == ChangeStage.Done)
        {
            return ChangeOutcome.Done;
        }

        if (tracked.Change.Kind == RingChangeKind.Leave && progress.IsPending
            && await IsStayingAsync(snapshot, tracked.Change.NodeId, cancellationToken))
        {
            return ChangeOutcome.LeaveCancelled;
        }

        if (!progress.IsPending || members.Members.Any(member => member.Phase != ChangePhase.None))
        {
            return null;
        }

        if (tracked.Change.Kind == RingChangeKind.Rebalance && await IsBalancedAsync(snapshot, cancellationToken))
        {
            return ChangeOutcome.Done;
        }

        var timeout = tracked.Change.Kind is RingChangeKind.Join or RingChangeKind.Replace ? ManualStartTimeout : StartTimeout;
        return time.GetUtcNow() - tracked.Entry.At > timeout ? ChangeOutcome.FailedToStart : null;
    }

    /// <summary>Asks the node itself, because a cancelled leave looks like a waiting one to the other members.</summary>
    private async Task<bool> IsStayingAsync(ClusterSnapshot snapshot, string nodeId, CancellationToken cancellationToken)
    {
        if (snapshot.Nodes.GetValueOrDefault(nodeId)?.Address is not { } address)
        {
            return false;
        }

        try
        {
            var own = await nodes.ReadMembersAsync(address, cancellationToken);
            return own.Members.Any(member => member.NodeId == nodeId && member is { State: MemberState.Ready, IsLeaveRequested: false });
        }
        catch (DaprDynamoException)
        {
            return false;
        }
    }

    /// <summary>
    /// Asks a node whether the ring is balanced. A rebalance has several steps, and the member list alone cannot distinguish a pause
    /// between them from completion.
    /// </summary>
    private async Task<bool> IsBalancedAsync(ClusterSnapshot snapshot, CancellationToken cancellationToken)
    {
        try
        {
            return snapshot.ReachableNodes.FirstOrDefault() is { } node
                && PlanSummary.IsEmpty(
                    await nodes.ReadPlanAsync(node, new RingChange(RingChangeKind.Rebalance).PlanQuery, cancellationToken));
        }
        catch (DaprDynamoException)
        {
            // Treat a failure as "not balanced yet": either the next rebalance step has just started, or the node is unreachable.
            return false;
        }
    }

    private void Update(Func<TrackedChanges, TrackedChanges> change)
    {
        lock (_lock)
        {
            _current = change(_current);
        }

        _subscribers.Notify();
    }
}
