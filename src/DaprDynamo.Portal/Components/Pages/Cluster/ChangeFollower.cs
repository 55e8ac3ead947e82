using System.Collections.Immutable;
using DaprDynamo.Client;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Portal.Audit;
using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.Components.Pages.Cluster;

/// <summary>A change of the ring that a user has begun, or is to begin by starting a node.</summary>
/// <param name="Entry">Its place in the list of who did what.</param>
/// <param name="Change">The change.</param>
public sealed record FollowedChange(AuditEntry Entry, RingChange Change);

/// <summary>
/// Sees every change that was begun through the portal to its end and writes down what came of it, whether a page is open or not, and also
/// when the portal was restarted meanwhile. Costs nothing while there is none.
/// </summary>
public sealed class ChangeFollower(AuditLog audit, LiveCluster cluster, DaprDynamoAdminClient nodes, TimeProvider time, ILogger<ChangeFollower> logger) : BackgroundService
{
    private const string Done = "done";
    private const int MaxOutcomes = 20;
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);

    // Other changes come first, and a node that is to be started by hand has to be found a place.
    private static readonly TimeSpan BeginsWithin = TimeSpan.FromHours(1);
    private static readonly TimeSpan StartedByHandWithin = TimeSpan.FromDays(1);

    private readonly SemaphoreSlim _begun = new(0);
    private readonly Lock _lock = new();
    private volatile ImmutableList<FollowedChange> _current = [];
    private volatile ImmutableQueue<(string? EntryId, string Outcome)> _outcomes = [];
    private long _version;

    /// <summary>The changes that are not done, the oldest first.</summary>
    public IReadOnlyList<FollowedChange> Current => _current;

    /// <summary>Grows with every change that begins or ends.</summary>
    public long Version => Interlocked.Read(ref _version);

    /// <summary>What came of a change that ended a short while ago; null as long as it goes on.</summary>
    public string? OutcomeOf(FollowedChange followed)
    {
        ArgumentNullException.ThrowIfNull(followed);
        return _outcomes.FirstOrDefault(ended => ended.EntryId == followed.Entry.Id).Outcome;
    }

    /// <summary>Follows a change that a user has begun.</summary>
    internal void Follow(FollowedChange begun)
    {
        Change(current => current.Add(begun));
        _begun.Release();
    }

    /// <summary>Gives up a change of which nothing has begun.</summary>
    internal Task CancelAsync(FollowedChange waiting) => EndAsync(waiting, "cancelled before it started");

    /// <inheritdoc/>
    public override void Dispose()
    {
        _begun.Dispose();
        base.Dispose();
    }

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        foreach (var entry in (await audit.ReadLatestAsync(int.MaxValue)).Where(entry => entry.IsOpen).Reverse())
        {
            if (RingChange.Parse(entry.Watched) is { } change)
            {
                Follow(new(entry, change));
            }
        }

        while (true)
        {
            if (_current.IsEmpty)
            {
                await _begun.WaitAsync(stoppingToken);
            }

            await Task.Delay(PollInterval, time, stoppingToken);
            await EndThoseDoneAsync(stoppingToken);
        }
    }

    private async Task EndThoseDoneAsync(CancellationToken cancellationToken)
    {
        foreach (var followed in _current)
        {
            try
            {
                if (await OutcomeOfAsync(followed, cancellationToken) is { } outcome && _current.Contains(followed))
                {
                    await EndAsync(followed, outcome);
                }
            }
#pragma warning disable CA1031 // Logged, and looked at again: one that cannot be judged must not keep the others from their ends.
            catch (Exception failure) when (!cancellationToken.IsCancellationRequested)
            {
                logger.LogWarning("Failed to read the progress of '{What}': {Failure}", followed.Entry.What, failure.Message);
                await Task.Delay(TimeSpan.FromSeconds(5), time, cancellationToken);
            }
#pragma warning restore CA1031
        }
    }

    private async Task EndAsync(FollowedChange followed, string outcome)
    {
        // First, so that whoever looks because the change is over finds its outcome.
        await audit.EndAsync(followed.Entry, outcome);
        lock (_lock)
        {
            var outcomes = _outcomes.Enqueue((followed.Entry.Id, outcome));
            _outcomes = outcomes.Count() > MaxOutcomes ? outcomes.Dequeue() : outcomes;
        }

        Change(current => current.Remove(followed));
    }

    private async Task<string?> OutcomeOfAsync(FollowedChange followed, CancellationToken cancellationToken)
    {
        var snapshot = cluster.Current;
        if (snapshot is not { Members: { } members, Trouble: null })
        {
            return null;
        }

        var progress = ChangeProgress.Of(followed.Change, snapshot);
        if (progress.Stage == ChangeStage.Done)
        {
            return Done;
        }

        if (!progress.IsAhead || members.Members.Any(member => member.Phase != ChangePhase.None))
        {
            return null;
        }

        if (followed.Change.Kind == RingChangeKind.Rebalance && await IsEvenAsync(snapshot, cancellationToken))
        {
            return Done;
        }

        var patience = followed.Change.Kind is RingChangeKind.Join or RingChangeKind.Replace ? StartedByHandWithin : BeginsWithin;
        return time.GetUtcNow() - followed.Entry.At > patience ? "failed to start" : null;
    }

    /// <summary>A rebalance is a row of steps, and between two of them looks as if it were over: only the nodes can tell whether there is another.</summary>
    private async Task<bool> IsEvenAsync(ClusterSnapshot snapshot, CancellationToken cancellationToken)
    {
        try
        {
            return snapshot.Reachable.FirstOrDefault() is { } node
                && (await nodes.ReadPlanAsync(node, new RingChange(RingChangeKind.Rebalance).Query, cancellationToken)).MovedReplicas == 0;
        }
        catch (DaprDynamoException)
        {
            // The next step has just begun, or the node is gone.
            return false;
        }
    }

    private void Change(Func<ImmutableList<FollowedChange>, ImmutableList<FollowedChange>> change)
    {
        lock (_lock)
        {
            _current = change(_current);
            Interlocked.Increment(ref _version);
        }
    }
}
