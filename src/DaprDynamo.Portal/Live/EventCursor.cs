namespace DaprDynamo.Portal.Live;

/// <summary>
/// The portal's read position in a node's event stream. It outlives the node's poller (<see cref="NodeFeed"/>), so that a new poller
/// resumes where the previous one stopped.
/// </summary>
internal sealed class EventCursor
{
    /// <summary>
    /// The ID of the node's process run, which changes on every restart. <see cref="LastSequenceNumber"/> is valid only within that run.
    /// Empty before the first read.
    /// </summary>
    internal string NodeProcessRunId { get; set; } = "";

    /// <summary>The sequence number of the last event that was read or dropped; 0 before the first event.</summary>
    internal long LastSequenceNumber { get; set; }

    /// <summary>The number of untraced errors in the node's previous response.</summary>
    internal long UntracedErrors { get; set; }
}
