namespace DaprDynamo.Client.Routing;

/// <summary>
/// The requests of a <see cref="NodeQueue"/> that can share a batch. Reads and renewals have lanes of their own, so that they do not wait
/// for a write's disk flush.
/// </summary>
internal enum QueueLane
{
    /// <summary>Requests that are never combined.</summary>
    Alone,

    /// <summary>Requests that a node has not started, so that they must be sent alone, and be allowed to wait there.</summary>
    Blocked,
    Reads,
    Renewals,
    LinearizableWrites,
    OtherWrites,
}

internal enum TicketState
{
    Waiting,

    /// <summary>The request has its turn, and is to be sent alone.</summary>
    Alone,

    /// <summary>The request has its turn as part of a batch.</summary>
    Combined,

    /// <summary>The request has left the queue without being sent.</summary>
    Withdrawn,
}

/// <summary>
/// One attempt's entry in a <see cref="NodeQueue"/>. Continuations of its task run asynchronously, so that one caller's code delays neither
/// the queue nor the other callers of its batch.
/// </summary>
internal abstract class QueueTicket() : TaskCompletionSource<TicketResult>(TaskCreationOptions.RunContinuationsAsynchronously)
{
    internal required QueueLane Lane { get; init; }

    /// <summary>The position of the ticket's call. A retry keeps it, and so goes before the first attempts of later calls.</summary>
    internal required long CallNumber { get; init; }

    internal required bool IsForOneKey { get; init; }

    /// <summary>The number of operations in the request. For the first ticket of a combined batch, it is that of the batch.</summary>
    internal required int OperationCount { get; set; }

    /// <summary>Whether the call has another node to try.</summary>
    internal required bool CanFailOver { get; init; }

    /// <summary>Only the queue changes it, under its lock.</summary>
    internal TicketState State { get; set; }

    /// <summary>Whether the request has one of the <see cref="NodeQueue.PlacesThatMayWait"/>. The queue sets it with the turn.</summary>
    internal bool MayWait { get; set; }

    /// <summary>Whether the call has so little time left that it would probably end with an unknown outcome if it were sent.</summary>
    internal abstract bool IsTooLate { get; }

    /// <summary>
    /// Sends a group that begins with this ticket, completes all of its tickets, and releases this one. It runs on the thread pool, in no
    /// caller's execution context, because the batch belongs to all of them.
    /// </summary>
    internal abstract void SendCombined(List<QueueTicket> group);
}
