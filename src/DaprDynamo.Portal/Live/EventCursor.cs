using DaprDynamo.Contracts.Telemetry;

namespace DaprDynamo.Portal.Live;

/// <summary>
/// The portal's read position in one view of a node's events. It outlives the loop that polls the node, so that a new loop resumes where
/// the previous one stopped. Not thread-safe.
/// </summary>
/// <param name="backlogStart">
/// The time before which the events in the node's backlog are skipped; null to skip none. The backlog is what the node has buffered before
/// the first read. Later events are never skipped, so that a node with a wrong clock remains visible.
/// </param>
internal sealed class EventCursor(DateTimeOffset? backlogStart = null)
{
    // The number of events in one response that indicates that the node has more.
    private const int MinEventsOfFullPage = 200;

    private static readonly TimeSpan LongPollTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan PauseWhenCaughtUp = TimeSpan.FromMilliseconds(100);

    // The ID of the node's process run. Sequence numbers are valid only within one run.
    private string _nodeProcessRunId = "";

    // This value becomes null when the backlog has been read.
    private DateTimeOffset? _skipBefore = backlogStart;

    /// <summary>The sequence number of the last event that was read or dropped; 0 before the first event.</summary>
    internal long LastSequenceNumber { get; private set; }

    /// <summary>The number of untraced errors in the node's previous response.</summary>
    internal long UntracedErrors { get; set; }

    /// <summary>How long the next poll may wait. A poll for the backlog does not wait, because it would then return new events.</summary>
    internal TimeSpan PollTimeout => _skipBefore is null ? LongPollTimeout : TimeSpan.Zero;

    /// <summary>The pause before the next poll, which lets events accumulate into batches; zero if the node has more events.</summary>
    internal TimeSpan PollPause { get; private set; }

    /// <summary>Moves the position past a response.</summary>
    /// <returns>The events to process; null if the response must be ignored, and the node polled again.</returns>
    internal IReadOnlyList<TelemetryEvent>? Advance(TelemetryResponse response)
    {
        var hasRestarted = response.Session != _nodeProcessRunId && LastSequenceNumber != 0;
        _nodeProcessRunId = response.Session;
        if (hasRestarted)
        {
            // Read again from the start. The node has renumbered its events, so the old position may have skipped some.
            LastSequenceNumber = 0;
            UntracedErrors = 0;
            PollPause = TimeSpan.Zero;
            return null;
        }

        var events = _skipBefore is { } start ? [.. response.Events.Where(reported => EndOf(reported) >= start)] : response.Events;
        var hasMore = response.Events.Count >= MinEventsOfFullPage;
        LastSequenceNumber = response.Next;
        PollPause = hasMore ? TimeSpan.Zero : PauseWhenCaughtUp;
        _skipBefore = hasMore ? _skipBefore : null;
        return events;
    }

    private static DateTimeOffset EndOf(TelemetryEvent reported) =>
        reported is RequestEvent request ? request.At.AddMilliseconds(request.DurationMs) : reported.At;
}
