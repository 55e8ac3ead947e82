using System.Diagnostics;
using System.Runtime.CompilerServices;
using DaprDynamo.Client.Diagnostics;
using DaprDynamo.Client.Http;
using DaprDynamo.Client.Routing;

namespace DaprDynamo.Client.Keys;

/// <summary>
/// Combines concurrent single-key requests into batches, which cost the client and the nodes far less. The requests of one kind for one
/// node form a lane. A request in an idle lane is sent immediately and alone. Those that arrive while it is in flight form the next group,
/// which is sent when it has finished. <see cref="SlowKeys"/> stay out of the lanes. Thread-safe.
/// </summary>
/// <remarks>
/// A batch is only the first attempt of its requests. A request without a result from it continues alone, with the usual failover and the
/// same idempotency key, or fails if a single request would not be retried either. Errors and retries are therefore never shared, and a
/// write still takes effect at most once.
/// </remarks>
internal sealed class RequestCoalescer
{
    /// <summary>A group with this many requests is sent without waiting, so a lane never queues more.</summary>
    internal const int MaxGroupSize = 64;

    /// <summary>Larger values are sent alone. They gain little, and a full group of them could exceed a batch's size limit.</summary>
    internal const int MaxValueSizeBytes = 16 * 1024;

    /// <summary>How long a group waits for the previous one, which may contain a slow key.</summary>
    internal static readonly TimeSpan MaxQueueTime = TimeSpan.FromMilliseconds(20);

    /// <summary>How long all requests are sent alone after a refused batch. Otherwise the nodes would get many requests twice.</summary>
    internal static readonly TimeSpan PauseAfterRefusal = TimeSpan.FromSeconds(5);

    /// <summary>The least time after which a request counts as slow, so that a garbage collection does not make it so.</summary>
    internal static readonly TimeSpan MinSlowTime = TimeSpan.FromMilliseconds(50);

    // Share one coalescer per router: dependency injection creates a client for each of its users, and those share only the router.
    private static readonly ConditionalWeakTable<ClusterRouter, RequestCoalescer> Shared = [];

    private readonly object _lock = new();
    private readonly ClusterRouter _cluster;
    private readonly TimeProvider _time;
    private readonly SlowKeys _slowKeys;
    private readonly HedgeDelay _slowReadTime = new(MinSlowTime);
    private readonly HedgeDelay _slowWriteTime = new(MinSlowTime);

    // The newest group of each lane. An idle lane has no entry.
    private readonly Dictionary<Lane, Group> _newestGroups = [];
    private long? _refusedAt;

    private RequestCoalescer(ClusterRouter cluster, TimeProvider time)
    {
        _cluster = cluster;
        _time = time;
        _slowKeys = new(time);
    }

    /// <summary>Returns the instance that all clients of a router share.</summary>
    internal static RequestCoalescer Of(ClusterRouter cluster, TimeProvider time) => Shared.GetValue(cluster, _ => new(cluster, time));

    /// <summary>Adds a request to its lane.</summary>
    /// <param name="request">A request for one key. An idempotent write must already have its idempotency key.</param>
    /// <param name="safety">Whether the request may be sent again.</param>
    /// <param name="sender">Sends the batch, if the request is the first of its group.</param>
    /// <param name="deadline">Is cancelled when the caller gives up. A request that is still queued is then never sent.</param>
    /// <returns>The membership, which the caller disposes when the request has finished; null if the request must be sent alone.</returns>
    internal Member? TryJoin(KeyRequest request, RetrySafety safety, CoalescedBatchSender sender, CancellationToken deadline)
    {
        // A blocking call must not depend on the thread pool, on which batches are sent.
        if (!CanBeBatched(request) || BlockingCall.IsCurrent)
        {
            return null;
        }

        var lane = new Lane(_cluster.Route(request.Key)[0], request.IsReadOnly ? null : safety);
        lock (_lock)
        {
            var pace = _slowKeys.PaceOf(request.Key);
            if (pace == KeyPace.Slow || (_refusedAt is { } refusedAt && _time.GetElapsedTime(refusedAt) < PauseAfterRefusal))
            {
                return null;
            }

            var previous = pace == KeyPace.Normal ? _newestGroups.GetValueOrDefault(lane) : null;
            var group = previous is { IsOpen: true } ? previous : new Group(lane, sender);
            var member = new Member(this, group, request, deadline);
            group.Members.Add(member);
            if (pace == KeyPace.Normal)
            {
                _newestGroups[lane] = group;
            }

            Schedule(group, previous);
            return member;
        }
    }

    /// <summary>Whether the request gets the same result in a batch as alone.</summary>
    private static bool CanBeBatched(KeyRequest request) =>
        request is { MultiKeyPathAndQuery: null, Siblings: null, WaitSeconds: 0, Value.Utf8.Length: <= MaxValueSizeBytes }
            and ({ IdempotencyKey: null } or { IsLinearizableWrite: true });

    /// <summary>Decides when a group that has just got a member is sent.</summary>
    /// <param name="group">The group.</param>
    /// <param name="previous">The lane's newest group before that; null if the member need not wait.</param>
    private void Schedule(Group group, Group? previous)
    {
        if (previous is null)
        {
            group.IsOpen = false;
            group.SentAt = _time.GetTimestamp();
            group.Members[0].IsSent = true;
            group.Members[0].Complete(default);
        }
        else if (group != previous)
        {
            // The batch belongs to all its callers, so HTTP handlers and traces must not see the context of the first.
            using (ExecutionContext.SuppressFlow())
            {
                _ = SendInTurnAsync(group, previous);
            }
        }
        else if (group.Members.Count == MaxGroupSize)
        {
            group.IsOpen = false;
            group.Filled.SetResult();
        }
    }

    /// <summary>Waits for the group's turn, and sends it as a batch unless it has only one request.</summary>
    private async Task SendInTurnAsync(Group group, Group previous)
    {
        Task turn = Task.WhenAny(previous.Finished.Task, group.Filled.Task);
        await turn.WaitAsync(MaxQueueTime, _time)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        var members = Close(group);
        try
        {
            var outcomes = members.Count > 1 ? await SendAsync(group, members).ConfigureAwait(false) : [];
            foreach (var (member, outcome) in members.Zip(outcomes))
            {
                member.Complete(outcome);
            }
        }
        catch (Exception failure)
        {
            // An application's HTTP handler can throw anything, which a single call would pass on too.
            members.ForEach(member => member.Fail(failure));
        }

        group.Members.ForEach(static member => member.Complete(default));
        if (members.Count == 0)
        {
            Release(group);
        }
    }

    private async Task<IReadOnlyList<CoalescedOutcome>> SendAsync(Group group, List<Member> members)
    {
        var mayRetry = group.Lane.WriteSafety != RetrySafety.NotIdempotent;
        using var timeout = new CancellationTokenSource(mayRetry ? HedgeDelayOf(group.Lane) : _cluster.Timeout, _time);
        var calls = members.ConvertAll(static member => member.Call);
        var outcomes = await group.Sender.SendAsync(group.Lane.Node, calls, timeout.Token).ConfigureAwait(false);
        var isSlow = RecordLatency(group);
        lock (_lock)
        {
            _refusedAt = outcomes.IsRefused ? _time.GetTimestamp() : _refusedAt;
            foreach (var (call, outcome) in calls.Zip(outcomes.All))
            {
                _slowKeys.Record(call.Request.Key, isSlow || (outcome.Result is null && !outcomes.IsRefused), wasAlone: false);
            }
        }

        return outcomes.All;
    }

    /// <summary>Returns how long a batch may take before its requests continue alone, as they would be hedged.</summary>
    private TimeSpan HedgeDelayOf(Lane lane)
    {
        var least = lane.WriteSafety is null ? HedgeDelay.MinReadDelay : HedgeDelay.MinWriteDelay;
        var delayTicks = Math.Max(least.Ticks, SlowTimeOf(lane).Current.Ticks);
        return TimeSpan.FromTicks(Math.Min(delayTicks, _cluster.Failover.NodeTimeout.Ticks));
    }

    private HedgeDelay SlowTimeOf(Lane lane) => lane.WriteSafety is null ? _slowReadTime : _slowWriteTime;

    /// <returns>Whether the group has taken longer than usual.</returns>
    private bool RecordLatency(Group group)
    {
        var latency = _time.GetElapsedTime(group.SentAt);
        var slowTime = SlowTimeOf(group.Lane);
        var isSlow = latency >= slowTime.Current;
        slowTime.RecordLatency(latency);
        return isSlow;
    }

    /// <summary>Ends the time in which requests can join a group, and returns those whose callers still wait.</summary>
    private List<Member> Close(Group group)
    {
        lock (_lock)
        {
            group.IsOpen = false;
            group.SentAt = _time.GetTimestamp();
            group.Members.ForEach(static member => member.IsSent = !member.IsCancelled);
            var sent = group.Members.FindAll(static member => member.IsSent);
            group.IsBatch = sent.Count > 1;
            return sent;
        }
    }

    /// <summary>Returns whether a member is part of a batch that has left. If its caller has given up, that is final.</summary>
    private bool IsInBatch(Member member, Group group)
    {
        lock (_lock)
        {
            return member.IsSent && group.IsBatch;
        }
    }

    private void Finish(Member member, Group group)
    {
        lock (_lock)
        {
            if (!member.IsSent)
            {
                // Record no latency: the caller abandoned the request while it was queued, which says nothing about the lane.
                return;
            }

            if (!group.IsBatch)
            {
                var isSlow = RecordLatency(group);
                _slowKeys.Record(member.Call.Request.Key, isSlow, wasAlone: true);
            }
        }

        Release(group);
    }

    /// <summary>Lets the lane's next group start.</summary>
    private void Release(Group group)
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
    /// <param name="Node">The node that gets them.</param>
    /// <param name="WriteSafety">Null for reads. It is <see cref="RetrySafety.ReadOnly"/> for renewals, which are safe to repeat.</param>
    internal readonly record struct Lane(NodeAddress Node, RetrySafety? WriteSafety);

    /// <summary>One request's membership in a group.</summary>
    internal sealed class Member(RequestCoalescer coalescer, Group group, KeyRequest request, CancellationToken deadline) : IDisposable
    {
        // One caller's code must not run before the group's other callers have their results.
        private readonly TaskCompletionSource<CoalescedOutcome> _outcome = new(TaskCreationOptions.RunContinuationsAsynchronously);

        internal CoalescedRequest Call { get; } = new(request, Activity.Current?.Context ?? default);

        internal bool IsCancelled => deadline.IsCancellationRequested || request.Limit is { IsOver: true };

        /// <summary>Whether the caller still waited when the group's turn came. The coalescer's lock guards it.</summary>
        internal bool IsSent { get; set; }

        /// <summary>Waits until the request has a result, must be sent alone, or has timed out.</summary>
        /// <exception cref="OperationCanceledException">The caller cancelled. The group's other requests are not affected.</exception>
        internal async ValueTask<CoalescedOutcome> WaitAsync(CancellationToken cancellationToken)
        {
            using (deadline.UnsafeRegister(static member => ((Member)member!).GiveUp(), this))
            {
                var outcome = await _outcome.Task.ConfigureAwait(false);
                if (coalescer.IsInBatch(this, group))
                {
                    ClientTelemetry.RecordRequest(group.Lane.Node);
                }

                cancellationToken.ThrowIfCancellationRequested();
                return outcome;
            }
        }

        /// <summary>Ends the wait, unless it has ended already.</summary>
        internal void Complete(CoalescedOutcome outcome) => _outcome.TrySetResult(outcome);

        internal void Fail(Exception failure) => _outcome.TrySetException(failure);

        /// <summary>Reports that the request has finished. The first such report of a group lets the next group start.</summary>
        public void Dispose() => coalescer.Finish(this, group);

        private void GiveUp()
        {
            var isInFlight = coalescer.IsInBatch(this, group) && !_outcome.Task.IsCompleted;
            if (isInFlight)
            {
                // Report the node as slow, or callers with short deadlines would be routed to a hung node forever.
                coalescer._cluster.OnSlow(group.Lane.Node);
            }

            Complete(new(Result: null, isInFlight && !request.IsReadOnly ? group.Sender.CreateTimeoutException(group.Lane.Node) : null));
        }
    }

    /// <summary>Requests that are sent together. The coalescer's lock guards its mutable state.</summary>
    internal sealed class Group(Lane lane, CoalescedBatchSender sender)
    {
        internal Lane Lane => lane;

        internal CoalescedBatchSender Sender => sender;

        internal List<Member> Members { get; } = [];

        /// <summary>Whether more requests can join.</summary>
        internal bool IsOpen { get; set; } = true;

        /// <summary>Whether the group was sent as a batch. Otherwise its one request is sent alone.</summary>
        internal bool IsBatch { get; set; }

        internal long SentAt { get; set; }

        internal TaskCompletionSource Filled { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        internal TaskCompletionSource Finished { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
