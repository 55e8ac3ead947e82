using DaprDynamo.Client.Routing;

namespace DaprDynamo.Client.Keys;

/// <summary>
/// Combines concurrent single-key requests into batches, which cost the client and the nodes far less. Reads for one node form a lane, and
/// so do its writes. A request in an idle lane is sent immediately and alone. Those that arrive while it is in flight form the next group,
/// which is sent when it has finished. Thread-safe.
/// </summary>
/// <remarks>
/// A batch is only the first attempt of its requests. A request without a result from it continues alone, with the usual failover and the
/// same idempotency key. Errors and retries are therefore never shared, and a write still takes effect at most once.
/// </remarks>
/// <param name="cluster">Chooses each request's node.</param>
/// <param name="sender">Sends the batches.</param>
/// <param name="time">The clock of <see cref="MaxQueueTime"/> and <see cref="PauseAfterFailure"/>.</param>
internal sealed class RequestCoalescer(ClusterRouter cluster, CoalescedBatchSender sender, TimeProvider time)
{
    /// <summary>A group with this many requests is sent without waiting, so a lane never queues more.</summary>
    internal const int MaxGroupSize = 64;

    /// <summary>Larger values are sent alone. They gain little, and a full group of them could exceed a batch's size limit.</summary>
    internal const int MaxValueSizeBytes = 16 * 1024;

    /// <summary>How long a group waits for the previous one, which may contain a slow key.</summary>
    internal static readonly TimeSpan MaxQueueTime = TimeSpan.FromMilliseconds(20);

    /// <summary>
    /// How long all requests are sent alone after a batch has left a request without a result. Otherwise, a slow key that is used
    /// constantly would delay batch after batch, and an overloaded node would get many requests twice.
    /// </summary>
    internal static readonly TimeSpan PauseAfterFailure = TimeSpan.FromSeconds(5);

    private readonly object _lock = new();

    // The newest group of each lane. An idle lane has no entry.
    private readonly Dictionary<Lane, Group> _newestGroups = [];
    private long? _failedAt;

    /// <summary>Adds a request to its lane.</summary>
    /// <param name="request">A request for one key. A write must already have its idempotency key.</param>
    /// <param name="cancellationToken">Keeps the request from being sent, if it is cancelled while the request is queued.</param>
    /// <returns>The membership, which the caller disposes when the request has finished; null if the request must be sent alone.</returns>
    internal Member? TryJoin(KeyRequest request, CancellationToken cancellationToken)
    {
        if (!CanBeBatched(request))
        {
            return null;
        }

        var lane = new Lane(cluster.Route(request.Key)[0], request.IsReadOnly);
        lock (_lock)
        {
            if (_failedAt is { } failedAt && time.GetElapsedTime(failedAt) < PauseAfterFailure)
            {
                return null;
            }

            var newest = _newestGroups.GetValueOrDefault(lane);
            var group = newest is { IsOpen: true } ? newest : new Group(lane);
            var member = new Member(this, group, request, cancellationToken);
            group.Members.Add(member);
            if (group != newest)
            {
                _newestGroups[lane] = group;
                group.Attempted = AttemptAsync(group, previous: newest);
            }
            else if (group.Members.Count == MaxGroupSize)
            {
                group.IsOpen = false;
                group.Filled.SetResult();
            }

            return member;
        }
    }

    /// <summary>Whether the request is safe to repeat, and gets the same result in a batch as alone.</summary>
    private static bool CanBeBatched(KeyRequest request) =>
        request is { MultiKeyPathAndQuery: null, Siblings: null, IsPatch: false, WaitSeconds: 0, Value.Utf8.Length: <= MaxValueSizeBytes }
            and ({ IsReadOnly: true, IfMatch: null, IfNoneMatch: null } or { IsLinearizableWrite: true, IdempotencyKey: not null });

    /// <summary>Waits for the group's turn, and sends it as a batch unless it has only one request.</summary>
    private async Task AttemptAsync(Group group, Group? previous)
    {
        if (previous is not null)
        {
            Task turn = Task.WhenAny(previous.Finished.Task, group.Filled.Task);
            await turn.WaitAsync(MaxQueueTime, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        var members = Close(group);
        if (members.Count < 2)
        {
            return;
        }

        var outcomes = await sender.SendAsync(group.Lane.Node, members.ConvertAll(static member => member.Request)).ConfigureAwait(false);
        foreach (var (member, outcome) in members.Zip(outcomes))
        {
            member.Outcome = outcome;
        }

        if (outcomes.Any(static outcome => outcome.Result is null))
        {
            lock (_lock)
            {
                _failedAt = time.GetTimestamp();
            }
        }
    }

    /// <summary>Ends the time in which requests can join a group, and returns those that have not been cancelled.</summary>
    private List<Member> Close(Group group)
    {
        lock (_lock)
        {
            group.IsOpen = false;
            return group.Members.FindAll(static member => !member.IsCancelled);
        }
    }

    /// <summary>Lets the lane's next group start.</summary>
    private void Finish(Group group)
    {
        lock (_lock)
        {
            if (_newestGroups.GetValueOrDefault(group.Lane) == group)
            {
                _newestGroups.Remove(group.Lane);
            }
        }

        group.Finished.TrySetResult();
    }

    /// <summary>Requests that can share a batch. Reads have their own lane, so that they do not wait for a write's disk flush.</summary>
    internal readonly record struct Lane(NodeAddress Node, bool IsReadOnly);

    /// <summary>One request's membership in a group.</summary>
    internal sealed class Member(RequestCoalescer coalescer, Group group, KeyRequest request, CancellationToken cancellationToken)
        : IDisposable
    {
        internal KeyRequest Request => request;

        internal bool IsCancelled => cancellationToken.IsCancellationRequested || request.Limit is { IsOver: true };

        internal CoalescedOutcome Outcome { get; set; }

        /// <summary>Waits until the request has a result, or must be sent alone.</summary>
        /// <exception cref="OperationCanceledException">The caller cancelled. The group's other requests are not affected.</exception>
        internal async Task<CoalescedOutcome> WaitAsync()
        {
            await group.Attempted.WaitAsync(cancellationToken).ConfigureAwait(false);
            cancellationToken.ThrowIfCancellationRequested();
            return Outcome;
        }

        /// <summary>Reports that the request has finished. The first such report of a group lets the next group start.</summary>
        public void Dispose() => coalescer.Finish(group);
    }

    /// <summary>Requests that are sent together. The coalescer's lock guards its mutable state.</summary>
    internal sealed class Group(Lane lane)
    {
        internal Lane Lane => lane;

        internal List<Member> Members { get; } = [];

        /// <summary>Whether more requests can join.</summary>
        internal bool IsOpen { get; set; } = true;

        /// <summary>Completes when every member's <see cref="Member.Outcome"/> is final.</summary>
        internal Task Attempted { get; set; } = Task.CompletedTask;

        internal TaskCompletionSource Filled { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        internal TaskCompletionSource Finished { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
