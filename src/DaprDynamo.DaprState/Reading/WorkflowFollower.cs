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

    // The values of one read are converted as they arrive, so this limits only by how much a measurement can overshoot.
    private const int KeysPerMeasurement = 200;

    private long _sizeBytes;

    // The part of the loaded size that only grows within an execution: the history, the signatures and the certificates.
    private long _appendedSizeBytes;
    private WorkflowSummary? _measured;
    private int _eventsPerRead = MinEventsPerRead;

    /// <summary>Null before the first refresh, and if there is no such instance.</summary>
    public WorkflowSummary? Summary { get; private set; }

    public WorkflowTimeline Timeline { get; private set; } = new();

    /// <summary>Null if the workflow has set none.</summary>
    public Payload? CustomStatus { get; private set; }

    /// <summary>Empty if the workflow has ended, or if its history could not be read completely.</summary>
    public IReadOnlyList<WorkflowWait> Waits { get; private set; } = [];

    /// <summary>Why the timeline is incomplete or Dapr cannot use the instance, in sentences; null if neither applies.</summary>
    public string? Warning => TimelineProblem ?? (ExceedsLoadLimit || Summary?.Latest is { IsStallBySize: true } ? LoadLimit.Advice : null);

    /// <summary>Why the timeline is incomplete or unreliable, in sentences; null if it is neither.</summary>
    internal string? TimelineProblem { get; private set; }

    /// <summary>Whether the keys that Dapr loads with one request exceed the <see cref="LoadLimit"/>.</summary>
    internal bool ExceedsLoadLimit { get; private set; }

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

        string[] unnumbered = [WorkflowKey.CustomStatusName, WorkflowKey.PropagatedHistoryName];
        var rest = await reader.ReadInExecutionAsync(summary, unnumbered, maxTextLength, cancellationToken);
        if (rest is null)
        {
            return false;
        }

        await MeasureAsync(summary, LoadedSizeOf(rest), cancellationToken);
        CustomStatus = rest[0].CustomStatus;
        Conclude(summary);
        return true;
    }

    private async Task MeasureAsync(WorkflowSummary summary, long unnumberedSizeBytes, CancellationToken cancellationToken)
    {
        // Measuring reads the whole inbox, so skip it unless the instance has been saved since the last measurement.
        if (summary.Lengths is not { } lengths || summary.MetadataETag == _measured?.MetadataETag)
        {
            return;
        }

        var appendedSizeBytes = await AddSizesAsync(_appendedSizeBytes, lengths.SigningNamesSince(_measured?.Lengths));
        var totalSizeBytes = await AddSizesAsync(appendedSizeBytes + unnumberedSizeBytes, lengths.InboxNames);
        _appendedSizeBytes = appendedSizeBytes;
        _measured = summary;
        ExceedsLoadLimit = totalSizeBytes > LoadLimit.MaxSizeBytes;

        // Stops at the limit, or when another execution has begun, which the next refresh measures.
        async Task<long> AddSizesAsync(long sizeBytes, IEnumerable<string> names)
        {
            foreach (var chunk in names.Chunk(KeysPerMeasurement).TakeWhile(_ => sizeBytes <= LoadLimit.MaxSizeBytes))
            {
                var values = await reader.ReadInExecutionAsync(summary, chunk, maxTextLength: 0, cancellationToken);
                if (values is null)
                {
                    break;
                }

                sizeBytes += LoadedSizeOf(values);
            }

            return sizeBytes;
        }
    }

    private static long LoadedSizeOf(IReadOnlyList<WorkflowValue> values) => values.Sum(static value => (long)value.LoadedSizeBytes);

    private void Append(IReadOnlyList<WorkflowValue> events)
    {
        foreach (var value in events)
        {
            Timeline.Add(value.Event);
        }

        var sizeBytes = events.Sum(value => (long)value.SizeBytes);
        _sizeBytes += sizeBytes;
        _appendedSizeBytes += LoadedSizeOf(events);
        _eventsPerRead = sizeBytes < TargetReadSizeBytes ? Math.Min(4 * _eventsPerRead, MaxEventsPerRead) : MinEventsPerRead;
    }

    private void Conclude(WorkflowSummary summary)
    {
        var isWhole = Timeline.EventCount == summary.HistoryLength;
        var unreadable = Timeline.Steps.FirstOrDefault(step => step.Kind == StepKind.UnreadableEvent);
        Summary = isWhole && summary.Status == WorkflowStatus.Unfinished
            ? summary with { Status = Timeline.IsSuspended ? WorkflowStatus.Suspended : WorkflowStatus.Running }
            : summary;
        Waits = isWhole && unreadable is null ? WaitRules.Of(Summary, Timeline.Steps) : [];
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
        _appendedSizeBytes = 0;
        _measured = null;
        ExceedsLoadLimit = false;
        _eventsPerRead = MinEventsPerRead;
    }
}
