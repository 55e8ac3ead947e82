using System.Runtime.InteropServices;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Node.PublicApi.Admission;

internal enum TicketState : byte
{
    /// <summary>The request has not entered yet, was rejected, or has left.</summary>
    Outside,

    /// <summary>The request waits for a request on one of its keys to end.</summary>
    QueuedForKey,

    /// <summary>The request waits for the permits of its <see cref="Lane"/>.</summary>
    QueuedForPermits,

    /// <summary>The request runs, and holds permits.</summary>
    Running,

    /// <summary>The request runs behind another one on the same key, whose permit covers it.</summary>
    Following,

    /// <summary>The request has run for so long that it presumably waits for a lock. It has given up its permits.</summary>
    Blocked,
}

/// <summary>One request's state in <see cref="AdmissionPolicy"/>, which alone changes it.</summary>
internal class Ticket(ClientId client, Demand demand)
{
    internal ClientId Client => client;

    internal Demand Demand => demand;

    internal TicketState State { get; set; }

    internal bool IsQueued => State is TicketState.QueuedForKey or TicketState.QueuedForPermits;

    internal Grant Grant { get; set; }

    /// <summary>The key whose window was full when the request arrived; null if there is none.</summary>
    internal Key? BusyKey { get; set; }

    /// <summary>The ticket's position in a queue, or among the running requests that may become blocked.</summary>
    internal LinkedListNode<Ticket>? Position { get; set; }

    /// <summary>When the request entered its current state.</summary>
    internal TimeSpan Since { get; set; }

    internal int DecreasesAtStart { get; set; }

    /// <summary>Whether other requests on the same keys may follow this one.</summary>
    internal bool IsLeader { get; set; }

    /// <summary>Whether the request's latency includes a wait: a key was in use when it started, or writes were paused.</summary>
    internal bool IsContended { get; set; }
}

/// <summary>
/// Decides which client requests run, wait or are rejected. It has no clock and no I/O, and is not thread-safe. Each request is charged to
/// one <see cref="PermitPool"/> at a time:
/// <list type="bullet">
/// <item>A small request takes a permit, or is rejected immediately, because it would time out in a queue.</item>
/// <item>Every other <see cref="WorkClass"/> has its own permits, and queues for them.</item>
/// <item>A key costs one permit, however many requests use it. Up to <see cref="KeyWindow"/> of them run, so that they can share proposals,
/// and the others queue here. A hot key therefore fills neither its proposer's queue nor the link to it.</item>
/// <item>The proposer does not report that a request from elsewhere has locked a key, so a request that could be locked out counts as
/// blocked after twice the target latency. While a backup pauses writes, it does so at once.</item>
/// </list>
/// Peer requests are not limited here: they belong to operations that another node has admitted.
/// </summary>
internal sealed class AdmissionPolicy
{
    /// <summary>The load that may run on one key; see <see cref="Demand.KeyLoadOf"/>. Enough for one proposal while another runs.</summary>
    internal const int KeyWindow = 128;

    internal const int MaxQueuedPerKey = 1024;

    /// <summary>High enough to keep a node busy, and far enough below the timeout that requests do not time out.</summary>
    private const double TargetLatencyFractionOfTimeout = 1 / 20.0;

    /// <summary>Just below the longest wait; see <see cref="Demand.MaxWaitFraction"/>.</summary>
    private const double MaxKeyQueueDelayFractionOfTimeout = 0.4;

    private readonly Lane[] _lanes;
    private readonly TimeSpan _blockedAfter;
    private readonly TimeSpan _maxKeyQueueDelay;
    private readonly PermitPool _waitingForKeys;
    private readonly Dictionary<QueueKey, KeyUse> _keys = [];
    private readonly LinkedList<Ticket> _mayBecomeBlocked = [];
    private List<Ticket>? _dequeued;
    private int _blockedPermits;

    internal AdmissionPolicy(int maxConcurrentRequests, TimeSpan requestTimeout)
    {
        var target = requestTimeout * TargetLatencyFractionOfTimeout;
        _blockedAfter = target * 2;
        _maxKeyQueueDelay = requestTimeout * MaxKeyQueueDelayFractionOfTimeout;
        _waitingForKeys = new(maxConcurrentRequests);
        _lanes = new Lane[Enum.GetValues<WorkClass>().Length];
        _lanes[(int)WorkClass.Small] = new(new AdaptiveLimit(maxConcurrentRequests, target), maxQueuedPermits: 0);

        // Bulk work may have as many operations in flight as small requests. More could exhaust a link's or a proposer's limits.
        var maxBulkPermits = Math.Max(1, maxConcurrentRequests / Demand.OperationsPerPermit);
        _lanes[(int)WorkClass.Bulk] = new(new AdaptiveLimit(maxBulkPermits, target), maxConcurrentRequests);
        _lanes[(int)WorkClass.Filter] = new(new AdaptiveLimit(maxBulkPermits, target), maxConcurrentRequests);

        // A timeout grows with a transaction's size, but assumes that the node runs little more than the largest one.
        _lanes[(int)WorkClass.LargeTransaction] = new(KeyApi.MaxTransactionOperations / Demand.OperationsPerPermit, maxConcurrentRequests);
    }

    /// <summary>Whether a backup is pausing writes. Parked requests cause no load, so they keep no permit and lower no limit.</summary>
    internal bool AreWritesPaused { get; set; }

    /// <summary>Whether so many requests wait that the pause must end, before further ones are rejected.</summary>
    internal bool MustEndPause => AreWritesPaused && (IsHalfFull(_waitingForKeys) || IsHalfFull(_lanes[(int)WorkClass.Bulk].Waiting));

    /// <summary>Whether scans should yield. The threshold leaves room for the requests that pile up during one more page.</summary>
    internal bool IsBusy => Small.InUse > Small.Limit / 4;

    internal PermitPool Small => PermitsOf(WorkClass.Small);

    internal bool IsEmpty => _lanes.Sum(static lane => lane.Running.InUse + lane.Waiting.InUse) + _waitingForKeys.InUse + _keys.Count == 0;

    internal PermitPool PermitsOf(WorkClass work) => _lanes[(int)work].Running;

    /// <summary>Starts, queues or rejects a request. The ticket's state is the result.</summary>
    internal void Enter(Ticket ticket, TimeSpan now)
    {
        ReclaimPermitsOfBlocked(now);
        Place(ticket, now);
    }

    /// <summary>Ends a request, or withdraws it from its queue. Repeating the call has no effect.</summary>
    /// <returns>The tickets that no longer wait, because they have started or were rejected; null if there are none.</returns>
    internal List<Ticket>? Leave(Ticket ticket, TimeSpan now)
    {
        ReclaimPermitsOfBlocked(now);
        var usesKeys = ticket.State != TicketState.Outside && !ticket.IsQueued;
        RecordLatency(ticket, now);
        Move(ticket, TicketState.Outside, now);
        StartFromQueueOf(LaneOf(ticket), now);
        if (usesKeys)
        {
            RemoveFromKeys(ticket, now);
        }

        (var dequeued, _dequeued) = (_dequeued, null);
        return dequeued;
    }

    /// <summary>
    /// Takes the permits from the requests that have become blocked. Overload looks the same at first, so they may hold at most as many
    /// again as the limit allows. Beyond that, slow requests keep their permits and lower the limit.
    /// </summary>
    internal void ReclaimPermitsOfBlocked(TimeSpan now)
    {
        while (_mayBecomeBlocked.First?.Value is { } oldest
            && (AreWritesPaused || (now - oldest.Since > _blockedAfter && _blockedPermits < Small.Limit))
            && _waitingForKeys.HasRoomFor(oldest.Client))
        {
            oldest.IsContended |= AreWritesPaused;
            Move(oldest, TicketState.Blocked, oldest.Since);
        }
    }

    private static bool IsHalfFull(PermitPool pool) => pool.InUse > pool.Limit / 2;

    private Lane LaneOf(Ticket ticket) => _lanes[(int)ticket.Demand.Class];

    private void Place(Ticket ticket, TimeSpan now)
    {
        var (fullKey, isContended, hasLeader) = InspectKeys(ticket.Demand);
        ticket.IsContended = isContended || (AreWritesPaused && ticket.Demand.MayWaitForLock);
        if (fullKey is not null)
        {
            ticket.BusyKey = fullKey.Value.Key;
            QueueForKey(ticket, fullKey.Value, now);
        }
        else if (ticket.Demand.IsSmall && hasLeader && _waitingForKeys.HasRoomFor(ticket.Client))
        {
            Move(ticket, TicketState.Following, now);
            AddToKeys(ticket, isLeader: false);
        }
        else
        {
            EnterLane(ticket, now);
        }
    }

    private void QueueForKey(Ticket ticket, QueueKey key, TimeSpan now)
    {
        // A request that joins a slow queue would only be rejected later.
        var queue = CollectionsMarshal.GetValueRefOrNullRef(_keys, key).Queue ??= [];
        var isTooSlow = queue.First is { } first && now - first.Value.Since > _maxKeyQueueDelay;
        if (queue.Count < MaxQueuedPerKey && !isTooSlow && _waitingForKeys.HasRoomFor(ticket.Client))
        {
            Move(ticket, TicketState.QueuedForKey, now);
            ticket.Position = queue.AddLast(ticket);
        }
    }

    private void EnterLane(Ticket ticket, TimeSpan now)
    {
        var lane = LaneOf(ticket);
        if (lane.Running.HasRoomFor(ticket.Client))
        {
            Move(ticket, TicketState.Running, now);
            AddToKeys(ticket, isLeader: true);
        }
        else if (lane.Waiting.HasRoomFor(ticket.Client))
        {
            Move(ticket, TicketState.QueuedForPermits, now);
        }
    }

    private void StartFromQueueOf(Lane lane, TimeSpan now)
    {
        while (lane.FindNextToStart() is { } ticket)
        {
            Move(ticket, TicketState.Outside, now);
            Place(ticket, now);
            ReportIfDequeued(ticket);
        }
    }

    private void StartFromKeyQueue(Ticket ticket, TimeSpan now)
    {
        if (ticket.Demand.IsSmall)
        {
            Move(ticket, TicketState.Following, now);
            AddToKeys(ticket, isLeader: false);
        }
        else
        {
            Move(ticket, TicketState.Outside, now);
            EnterLane(ticket, now);
        }

        ReportIfDequeued(ticket);
    }

    private void ReportIfDequeued(Ticket ticket)
    {
        if (!ticket.IsQueued)
        {
            (_dequeued ??= []).Add(ticket);
        }
    }

    /// <summary>Changes a ticket's state, and charges it to the pool of the new state.</summary>
    private void Move(Ticket ticket, TicketState state, TimeSpan since)
    {
        var demand = ticket.Demand;
        var lane = LaneOf(ticket);
        _blockedPermits -= ticket.State == TicketState.Blocked ? ticket.Grant.Count : 0;
        ticket.Grant.Pool?.Return(ticket.Client, ticket.Grant);
        ticket.Position?.List!.Remove(ticket.Position);

        ticket.State = state;
        ticket.Since = since;
        ticket.Grant = state switch
        {
            TicketState.Outside => default,
            TicketState.Running => lane.Running.Take(ticket.Client, demand.Permits),
            TicketState.QueuedForPermits => lane.Waiting.Take(ticket.Client, demand.QueuedPermits),
            _ => _waitingForKeys.Take(ticket.Client, demand.QueuedPermits),
        };
        ticket.Position = state switch
        {
            TicketState.QueuedForPermits => lane.Queue.AddLast(ticket),
            TicketState.Running when demand.IsSmall && demand.MayWaitForLock => _mayBecomeBlocked.AddLast(ticket),
            _ => null,
        };
        _blockedPermits += state == TicketState.Blocked ? ticket.Grant.Count : 0;
        if (state == TicketState.Running)
        {
            ticket.DecreasesAtStart = lane.Adaptive?.DecreaseCount ?? 0;
        }
    }

    private void RecordLatency(Ticket ticket, TimeSpan now)
    {
        // Under heavy overload every request ends as a blocked one, and the limit would never fall without their latencies.
        var showsLoad = ticket.State == TicketState.Running || (ticket.State == TicketState.Blocked && _blockedPermits >= Small.Limit);
        if (showsLoad && !ticket.IsContended && LaneOf(ticket) is { Adaptive: { } limit, Running: var pool })
        {
            limit.RecordLatencyAndAdjustLimit((now - ticket.Since) / ticket.Demand.RoundCount, ticket.DecreasesAtStart, pool.InUse);
            pool.Limit = limit.Current;
        }
    }

    private (QueueKey? FullKey, bool IsContended, bool HasLeader) InspectKeys(Demand demand)
    {
        (QueueKey? FullKey, bool IsContended, bool HasLeader) found = default;
        for (var i = 0; i < demand.Operations.Count; i++)
        {
            var key = QueueKey.Of(demand.Operations[i]);
            if (demand.KeyLoadOf(demand.Operations[i]) > 0 && _keys.TryGetValue(key, out var use))
            {
                found = (use.Load >= KeyWindow ? key : found.FullKey, IsContended: true, found.HasLeader || use.LeaderCount > 0);
            }
        }

        return found;
    }

    private void AddToKeys(Ticket ticket, bool isLeader)
    {
        ticket.IsLeader = isLeader;
        var demand = ticket.Demand;
        for (var i = 0; i < demand.Operations.Count; i++)
        {
            if (demand.KeyLoadOf(demand.Operations[i]) is > 0 and var load)
            {
                ref var use = ref CollectionsMarshal.GetValueRefOrAddDefault(_keys, QueueKey.Of(demand.Operations[i]), out _);
                use.Load += load;
                use.LeaderCount += isLeader ? 1 : 0;
            }
        }
    }

    private void RemoveFromKeys(Ticket ticket, TimeSpan now)
    {
        var demand = ticket.Demand;
        for (var i = 0; i < demand.Operations.Count; i++)
        {
            if (demand.KeyLoadOf(demand.Operations[i]) is > 0 and var load)
            {
                RemoveFromKey(QueueKey.Of(demand.Operations[i]), load, ticket.IsLeader, now);
            }
        }
    }

    private void RemoveFromKey(QueueKey key, int load, bool isLeader, TimeSpan now)
    {
        var use = _keys[key];
        use.Load -= load;
        use.LeaderCount -= isLeader ? 1 : 0;
        while (use is { Load: < KeyWindow, Queue.First.Value: var next })
        {
            _keys[key] = use;
            StartFromKeyQueue(next, now);
            use = _keys[key];
        }

        if (use.Load == 0)
        {
            _keys.Remove(key);
        }
        else
        {
            _keys[key] = use;
        }
    }

    /// <summary>Quorum operations have a queue of their own, because they do not wait for a key's proposer or its locks.</summary>
    private readonly record struct QueueKey(Key Key, bool MayWaitForProposer)
    {
        internal static QueueKey Of(KeyOperation operation) => new(operation.Key, operation.MayWaitForProposer);
    }

    /// <summary>The requests on one key. The queue is empty unless the load fills the window.</summary>
    private record struct KeyUse(int Load, int LeaderCount, LinkedList<Ticket>? Queue);
}
