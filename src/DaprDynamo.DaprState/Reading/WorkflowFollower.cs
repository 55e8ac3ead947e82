using DaprDynamo.DaprState.Events;
using DaprDynamo.DaprState.Keys;
using DaprDynamo.DaprState.Workflows;

namespace DaprDynamo.DaprState.Reading;

/// <summary>
/// Reads one instance with its timeline, and keeps both current. A refresh reads only the new events, unless another execution has begun.
/// The timeline keeps no payloads, and ends at a limit, so time and memory are bounded. Not thread-safe.
/// </summary>
/// <param name="maxTextLength">The length at which the input, output, custom status and failure are truncated.</param>
public sealed class WorkflowFollower(WorkflowReader reader, WorkflowId id, int maxTextLength)
{
    public const int MaxEvents = 50_000;
    public const int MaxSizeMiB = 64;

    // Reads start small and grow while the events are small, so that one read cannot exceed the size limit by much.
    private const int MinEventsPerRead = 8;
    private const int MaxEventsPerRead = 500;
    private const int TargetReadSizeBytes = 1024 * 1024;

    // The inbox is read again at each refresh, and only for its size. A few large results are what makes it exceed the load limit.
    private const int MaxInboxEventsPerRead = 32;

    private long _sizeBytes;
    private long _loadedSizeBytes;
    private bool _isTooLarge;
    private int _eventsPerRead = MinEventsPerRead;

    /// <summary>Null before the first refresh, and if there is no such instance.</summary>
    public WorkflowSummary? Summary { get; private set; }

    public WorkflowTimeline Timeline { get; private set; } = new();

    /// <summary>Null if the workflow has set none.</summary>
    public Payload? CustomStatus { get; private set; }

    /// <summary>Empty if the workflow has ended, or if its history could not be read completely.</summary>
    public IReadOnlyList<WorkflowWait> Waits { get; private set; } = [];

    /// <summary>Why the timeline is incomplete or Dapr cannot use the instance, in sentences; null if neither applies.</summary>
    public string? Warning => TimelineProblem ?? (_isTooLarge ? LoadLimit.Advice : null);

    /// <summary>Why the timeline is incomplete or unreliable, in sentences; null if it is neither.</summary>
    internal string? TimelineProblem { get; private set; }

    private bool IsAtLimit => Timeline.EventCount >= MaxEvents || _sizeBytes >= MaxSizeMiB * 1024L * 1024;

    /// <param name="onProgress">Called when the timeline has grown, and more events remain to be read.</param>
    /// <exception cref="Client.DaprDynamoException">A read failed. The next refresh continues.</exception>
    public async Task RefreshAsync(Action? onProgress, CancellationToken cancellationToken)
    {
        for (var attempt = 0; attempt < WorkflowReader.MaxAttempts; attempt++)
        {
            var summaries = await reader.ReadSummariesAsync([id], maxTextLength, cancellationToken);
            var summary = summaries.Count == 0 ? null : summaries[0];
            var isCurrent = await ReadExecutionAsync(summary, onProgress, cancellationToken);
            if (isCurrent)
            {
                return;
            }
        }

        Reset();
        TimelineProblem = "The workflow continues as new faster than its history can be read.";
    }

    /// <returns>False if another execution has overtaken the reads.</returns>
    private async Task<bool> ReadExecutionAsync(WorkflowSummary? summary, Action? onProgress, CancellationToken cancellationToken)
    {
        // A history can shrink within an execution only if its keys are restored or edited.
        if (summary is null || summary.Execution != Summary?.Execution || summary.HistoryLength < Timeline.EventCount)
        {
            // Otherwise, the previous summary stays until the timeline has caught up, so that the two agree.
            Reset();
            Summary = summary;
        }

        if (summary is null)
        {
            return true;
        }

        while (Timeline.EventCount < summary.HistoryLength && !IsAtLimit)
        {
            var count = Math.Min(_eventsPerRead, Math.Min(summary.HistoryLength, MaxEvents) - Timeline.EventCount);
            var names = Enumerable.Range(Timeline.EventCount, count).Select(WorkflowKey.HistoryName);
            var events = await reader.ReadInExecutionAsync(summary, names, maxTextLength: 0, cancellationToken);
            if (events is null)
            {
                return false;
            }

            Append(events);
            if (Timeline.EventCount < summary.HistoryLength)
            {
                onProgress?.Invoke();
            }
        }

        var inbox = Enumerable.Range(0, Math.Min(summary.InboxLength, MaxInboxEventsPerRead)).Select(WorkflowKey.InboxName);
        var rest = await reader.ReadInExecutionAsync(summary, [WorkflowKey.CustomStatusName, .. inbox], maxTextLength, cancellationToken);
        if (rest is null)
        {
            return false;
        }

        CustomStatus = rest[0].CustomStatus;
        Conclude(summary, _loadedSizeBytes + rest.Sum(value => (long)value.LoadedSizeBytes));
        return true;
    }

    private void Append(IReadOnlyList<WorkflowValue> events)
    {
        foreach (var value in events)
        {
            Timeline.Add(value.Event);
        }

        var sizeBytes = events.Sum(value => (long)value.SizeBytes);
        _sizeBytes += sizeBytes;
        _loadedSizeBytes += events.Sum(value => (long)value.LoadedSizeBytes);
        _eventsPerRead = sizeBytes < TargetReadSizeBytes ? Math.Min(4 * _eventsPerRead, MaxEventsPerRead) : MinEventsPerRead;
    }

    private void Conclude(WorkflowSummary summary, long loadedSizeBytes)
    {
        var isWhole = Timeline.EventCount == summary.HistoryLength;
        var unreadable = Timeline.Steps.FirstOrDefault(step => step.Kind == StepKind.UnreadableEvent);
        Summary = isWhole && summary.Status == WorkflowStatus.Unfinished
            ? summary with { Status = Timeline.IsSuspended ? WorkflowStatus.Suspended : WorkflowStatus.Running }
            : summary;
        Waits = isWhole && unreadable is null ? WaitRules.Of(Summary, Timeline.Steps) : [];
        _isTooLarge = loadedSizeBytes > LoadLimit.MaxSizeBytes || summary.Latest is { IsStallBySize: true };
        TimelineProblem = summary switch
        {
            _ when unreadable is not null =>
                $"The key {WorkflowKey.HistoryName(unreadable.FirstEvent)} is missing or corrupt, so Dapr cannot load this instance.",
            { Status: WorkflowStatus.Unreadable, End: null } => summary.Problem ?? "The key metadata is corrupt, or the latest events are.",
            _ when !isWhole => FormattableString.Invariant(
                $"The timeline has the first {Timeline.EventCount:N0} of {summary.HistoryLength:N0} events. {LoadLimit.Advice}"),
            _ => null,
        };
    }

    private void Reset()
    {
        Timeline = new();
        CustomStatus = null;
        Waits = [];
        TimelineProblem = null;
        _sizeBytes = 0;
        _loadedSizeBytes = 0;
        _isTooLarge = false;
        _eventsPerRead = MinEventsPerRead;
    }
}
