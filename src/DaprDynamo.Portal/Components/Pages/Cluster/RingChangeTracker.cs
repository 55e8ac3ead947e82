using System.Collections.Immutable;
using DaprDynamo.Client;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Portal.Audit;
using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.Components.Pages.Cluster;

/// <summary>A ring change that a user has requested, and that the portal tracks until it finishes.</summary>
/// <param name="Entry">The change's audit log entry.</param>
/// <param name="Change">The requested change.</param>
public sealed record TrackedChange(AuditEntry Entry, RingChange Change);

/// <summary>
/// Polls the progress of each ring change that was started through the portal, and records its outcome in the audit log. It runs even if no
/// page is open, and resumes from the audit log after a restart. It does not poll while there are no changes.
/// </summary>
public sealed class RingChangeTracker(
    AuditLog audit, LiveCluster cluster, DaprDynamoAdminClient nodes, TimeProvider time,
    ILogger<RingChangeTracker> logger) : BackgroundService
{
    private const int MaxRetainedOutcomes = 20;
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);

    // How long a requested ring change may wait to start, for example behind earlier changes, before it is recorded as failed. Joins and
    // replacements use the longer ManualStartTimeout, because an operator may first have to provision a machine.
    private static readonly TimeSpan StartTimeout = TimeSpan.FromHours(1);
    private static readonly TimeSpan ManualStartTimeout = TimeSpan.FromDays(1);

    private readonly SemaphoreSlim _changeAdded = new(0);
    private readonly Lock _lock = new();
    private volatile ImmutableList<TrackedChange> _unfinishedChanges = [];
    private volatile ImmutableQueue<(string? EntryId, ChangeOutcome Outcome)> _outcomes = [];
    private long _version;

    /// <summary>The unfinished changes, oldest first.</summary>
    public IReadOnlyList<TrackedChange> UnfinishedChanges => _unfinishedChanges;

    /// <summary>A counter that increases whenever a change is added or finishes.</summary>
    public long Version => Interlocked.Read(ref _version);

    /// <summary>Returns the outcome of a recently finished change; null while the change is in progress.</summary>
    public ChangeOutcome? OutcomeOf(TrackedChange tracked)
    {
        ArgumentNullException.ThrowIfNull(tracked);
        return _outcomes.Where(ended => ended.EntryId == tracked.Entry.Id).Select(ended => (ChangeOutcome?)ended.Outcome).FirstOrDefault();
    }

    /// <summary>Starts tracking a change.</summary>
    internal void Track(TrackedChange started)
    {
        UpdateUnfinishedChanges(current => current.Add(started));
        _changeAdded.Release();
    }

    /// <summary>Stops tracking a change that has not started, and records it as cancelled.</summary>
    internal Task CancelAsync(TrackedChange waiting) => CompleteAsync(waiting, ChangeOutcome.Cancelled);

    /// <inheritdoc/>
    public override void Dispose()
    {
        _changeAdded.Dispose();
        base.Dispose();
    }

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        foreach (var entry in (await audit.ReadLatestAsync(int.MaxValue)).Where(entry => entry.IsPending).Reverse())
        {
            if (RingChange.Parse(entry.Watched) is { } change)
            {
                Track(new(entry, change));
            }
        }

        while (true)
        {
            if (_unfinishedChanges.IsEmpty)
            {
                await _changeAdded.WaitAsync(stoppingToken);
            }

            await Task.Delay(PollInterval, time, stoppingToken);
            await RecordFinishedChangesAsync(stoppingToken);
        }
    }

    private async Task RecordFinishedChangesAsync(CancellationToken cancellationToken)
    {
        foreach (var tracked in _unfinishedChanges)
        {
            try
            {
                var outcome = await EvaluateOutcomeAsync(tracked, cancellationToken);
                if (outcome is not null && _unfinishedChanges.Contains(tracked))
                {
                    await CompleteAsync(tracked, outcome.Value);
                }
            }
#pragma warning disable CA1031 // Logged and retried: a failure for one change must not stop the tracking of the others.
            catch (Exception failure) when (!cancellationToken.IsCancellationRequested)
            {
                logger.LogWarning("Failed to read the progress of '{What}': {Failure}", tracked.Entry.What, failure.Message);
                await Task.Delay(TimeSpan.FromSeconds(5), time, cancellationToken);
            }
#pragma warning restore CA1031
        }
    }

    private async Task CompleteAsync(TrackedChange tracked, ChangeOutcome outcome)
    {
        // Write the outcome to the audit log before marking the ring change as finished, so that a page that sees it finish also finds that
        // entry.
        await audit.EndAsync(tracked.Entry, outcome.Describe());
        lock (_lock)
        {
            var outcomes = _outcomes.Enqueue((tracked.Entry.Id, outcome));
            _outcomes = outcomes.Count() > MaxRetainedOutcomes ? outcomes.Dequeue() : outcomes;
        }

        UpdateUnfinishedChanges(current => current.Remove(tracked));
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

    /// <summary>
    /// Asks a node whether the ring is balanced. A rebalance has several steps, and the member list alone cannot distinguish a pause
    /// between them from completion.
    /// </summary>
    private async Task<bool> IsBalancedAsync(ClusterSnapshot snapshot, CancellationToken cancellationToken)
    {
        try
        {
            return snapshot.ReachableNodes.FirstOrDefault() is { } node
                && (await nodes.ReadPlanAsync(
                    node, new RingChange(RingChangeKind.Rebalance).PlanQuery, cancellationToken)).MovedReplicas == 0;
        }
        catch (DaprDynamoException)
        {
            // Treat a failure as "not balanced yet": either the next rebalance step has just started, or the node is unreachable.
            return false;
        }
    }

    private void UpdateUnfinishedChanges(Func<ImmutableList<TrackedChange>, ImmutableList<TrackedChange>> change)
    {
        lock (_lock)
        {
            _unfinishedChanges = change(_unfinishedChanges);
            Interlocked.Increment(ref _version);
        }
    }
}
