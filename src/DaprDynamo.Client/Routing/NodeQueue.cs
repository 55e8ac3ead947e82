namespace DaprDynamo.Client.Routing;

/// <summary>
/// Limits a client's requests in flight to one node, and queues the others, oldest call first. Overload therefore slows callers down,
/// instead of slowing the node down until every request times out. Thread-safe.
/// </summary>
/// <remarks>
/// The queue is also what gets combined. A request in an idle <see cref="QueueLane"/> is sent immediately and alone. Those that arrive
/// while it is in flight leave together: when it has finished, when they fill a batch, or after <see cref="MaxCombiningTime"/>.
/// </remarks>
internal sealed class NodeQueue(TimeProvider time)
{
    /// <summary>A node's own initial limit. A request takes one place, and a batch one more for every two operations.</summary>
    internal const int Places = 128;

    /// <summary>
    /// The single requests that may wait at the node for a locked key or a missing majority. The node rejects further ones instead, which
    /// then wait in <see cref="QueueLane.Blocked"/>, so that healthy keys always find a place.
    /// </summary>
    internal const int PlacesThatMayWait = Places / 2;

    internal const int MaxGroupSize = 64;

    /// <summary>How long requests wait for the previous one of their lane, which may be slow.</summary>
    internal static readonly TimeSpan MaxCombiningTime = TimeSpan.FromMilliseconds(20);

    private const int OperationsPerPlace = 2;

    private readonly Lock _lock = new();
    private readonly Lane[] _lanes = [.. Enum.GetValues<QueueLane>().Select(static _ => new Lane())];
    private int _usedPlaces;
    private int _usedPlacesThatMayWait;

    /// <summary>Whether no request is in flight. It takes no lock.</summary>
    internal bool IsIdle => _usedPlaces == 0;

    /// <summary>Adds a request. If it need not wait, the ticket's task has completed when this method returns.</summary>
    internal void Enter(QueueTicket ticket)
    {
        lock (_lock)
        {
            _lanes[(int)ticket.Lane].Tickets.Enqueue(ticket, ticket.CallNumber);
            Dispatch(arrival: ticket);
        }
    }

    /// <summary>Removes a request whose caller no longer waits, unless it has had its turn. The ticket's state is then final.</summary>
    internal void Withdraw(QueueTicket ticket)
    {
        lock (_lock)
        {
            Reject(ticket, SendResult.QueueTimeout);
        }
    }

    /// <summary>Frees the places of a request that was sent alone, or of the batch that began with this ticket.</summary>
    internal void Release(QueueTicket ticket)
    {
        lock (_lock)
        {
            _usedPlaces -= PlacesOf(ticket);
            _usedPlacesThatMayWait -= ticket.MayWait ? 1 : 0;
            var lane = _lanes[(int)ticket.Lane];
            lane.Previous = lane.Previous == ticket ? null : lane.Previous;
            Dispatch(arrival: null);
        }
    }

    /// <summary>Sends the waiting requests on to their next nodes, because this one has failed.</summary>
    internal void FailOver()
    {
        lock (_lock)
        {
            var waiting = _lanes.SelectMany(static lane => lane.Tickets.UnorderedItems.Select(static item => item.Element));
            foreach (var ticket in waiting.Where(static ticket => ticket.CanFailOver))
            {
                Reject(ticket, SendResult.NotSent);
            }
        }
    }

    private static int PlacesOf(QueueTicket ticket) => 1 + (Math.Min(ticket.OperationCount, MaxGroupSize) / OperationsPerPlace);

    private static bool IsCombined(QueueLane lane) => lane is not (QueueLane.Alone or QueueLane.Blocked);

    /// <summary>The ticket stays in its lane until it is at the front, because a priority queue cannot remove it cheaply.</summary>
    private static void Reject(QueueTicket ticket, SendResult result)
    {
        if (ticket.State == TicketState.Waiting)
        {
            ticket.State = TicketState.Withdrawn;
            ticket.SetResult(result);
        }
    }

    /// <param name="arrival">The ticket that has just entered. It has not lost any time here, so it is never too late.</param>
    private void Dispatch(QueueTicket? arrival)
    {
        while (_usedPlaces < Places && FindOldestReadyLane() is { } lane)
        {
            var first = TakeNext(lane, arrival);
            var second = first is not null && IsCombined(first.Lane) ? TakeNext(lane, arrival) : null;
            if (second is not null)
            {
                StartCombined(lane, [first!, second]);
            }
            else if (first is not null)
            {
                StartAlone(lane, first);
            }
        }

        foreach (var lane in _lanes)
        {
            if (lane is { Previous: not null, Tickets.Count: > 0, Timer: null })
            {
                StartTimer(lane);
            }
        }
    }

    private Lane? FindOldestReadyLane()
    {
        Lane? oldest = null;
        var oldestNumber = long.MaxValue;
        foreach (var lane in _lanes)
        {
            var isReady = lane == _lanes[(int)QueueLane.Blocked]
                ? _usedPlacesThatMayWait < PlacesThatMayWait
                : lane.Previous is null || lane.Tickets.Count >= MaxGroupSize;
            if (isReady && lane.Tickets.TryPeek(out _, out var number) && number < oldestNumber)
            {
                (oldest, oldestNumber) = (lane, number);
            }
        }

        return oldest;
    }

    /// <returns>The lane's next request that is still worth sending; null if there is none.</returns>
    private static QueueTicket? TakeNext(Lane lane, QueueTicket? arrival)
    {
        while (lane.Tickets.TryDequeue(out var ticket, out _))
        {
            if (ticket != arrival && ticket.IsTooLate)
            {
                Reject(ticket, SendResult.QueueTimeout);
            }

            if (ticket.State == TicketState.Waiting)
            {
                return ticket;
            }
        }

        return null;
    }

    private void StartAlone(Lane lane, QueueTicket ticket)
    {
        ticket.MayWait = ticket.IsForOneKey && _usedPlacesThatMayWait < PlacesThatMayWait;
        _usedPlacesThatMayWait += ticket.MayWait ? 1 : 0;
        ticket.State = TicketState.Alone;
        TakePlaces(lane, ticket);
        ticket.SetResult(NextStep.SendAlone);
    }

    private void StartCombined(Lane lane, List<QueueTicket> group)
    {
        while (group.Count < MaxGroupSize && TakeNext(lane, arrival: null) is { } next)
        {
            group.Add(next);
        }

        group.ForEach(static ticket => ticket.State = TicketState.Combined);
        group[0].OperationCount = group.Count;
        TakePlaces(lane, group[0]);
        ThreadPool.UnsafeQueueUserWorkItem(static group => group[0].SendCombined(group), group, preferLocal: false);
    }

    private void TakePlaces(Lane lane, QueueTicket ticket)
    {
        _usedPlaces += PlacesOf(ticket);
        lane.Previous = IsCombined(ticket.Lane) ? ticket : null;
        lane.Timer?.Dispose();
        lane.Timer = null;
    }

    private void StartTimer(Lane lane)
    {
        var previous = lane.Previous;
        lane.Timer = time.CreateTimer(_ => StopWaitingFor(lane, previous), state: null, MaxCombiningTime, Timeout.InfiniteTimeSpan);
    }

    private void StopWaitingFor(Lane lane, QueueTicket? previous)
    {
        lock (_lock)
        {
            lane.Previous = lane.Previous == previous ? null : lane.Previous;
            Dispatch(arrival: null);
        }
    }

    private sealed class Lane
    {
        internal PriorityQueue<QueueTicket, long> Tickets { get; } = new();

        /// <summary>The request in flight for which the lane's tickets wait; null if they wait only for a place.</summary>
        internal QueueTicket? Previous { get; set; }

        /// <summary>Ends the wait for <see cref="Previous"/>; null if no ticket has waited for it.</summary>
        internal ITimer? Timer { get; set; }
    }
}
