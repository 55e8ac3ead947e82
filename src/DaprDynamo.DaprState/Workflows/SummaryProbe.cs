using DaprDynamo.DaprState.Events;
using DaprDynamo.DaprState.Keys;

namespace DaprDynamo.DaprState.Workflows;

/// <summary>Identifies an execution, within which the history only grows.</summary>
/// <param name="Text">The ETag of the first event or, in a packed instance, the number in its head.</param>
internal sealed record ExecutionId(string Text, bool IsPacked);

/// <summary>A workflow key's decoded value.</summary>
/// <param name="ETag">Null if the key has no value.</param>
/// <param name="SizeBytes">The size of the stored value.</param>
internal sealed record WorkflowValue(string? ETag, int SizeBytes)
{
    internal static WorkflowValue Absent { get; } = new(ETag: null, SizeBytes: 0);

    /// <summary>Meaningful only for the first event of the history, and for packed values; null if there is no value.</summary>
    internal ExecutionId? Execution { get; init; }

    /// <summary>Whether the key was read without unpacking, and holds a head or a segment.</summary>
    internal bool IsPackedRecord { get; init; }

    /// <summary>The bytes that the key counts towards the <see cref="LoadLimit"/>.</summary>
    internal int LoadedSizeBytes { get; init; }

    /// <summary>Why the value cannot be unpacked; null if it can.</summary>
    internal string? Problem { get; init; }

    internal WorkflowEvent Event { get; init; } = new(WorkflowEventKind.Missing);

    internal WorkflowLengths? Lengths { get; init; }

    internal Payload? CustomStatus { get; init; }
}

/// <summary>
/// Decides which keys to read for an instance's summary, without I/O. Dapr's transactions continue between the rounds of reads, and a busy
/// workflow's metadata never stays the same for that long. But within one execution, the history only grows; and whatever begins another
/// execution, or purges the instance, rewrites or deletes the first event. So the probe reads that event before the metadata and again at
/// the end. If it was not rewritten, all events that the metadata counts were read as they were then. This needs linearizable reads.
/// </summary>
internal sealed class SummaryProbe(WorkflowId id)
{
    /// <summary>The most events that are read from the end of a history.</summary>
    internal const int MaxTailLength = 128;

    // The start is the second event, unless the workflow stalled or received events before it started.
    private const int UsualStartIndex = 1;
    private const int MaxHeadLength = 8;

    // The tail is not extended once this much has been read.
    private const int MaxSizeBytes = 4 * 1024 * 1024;

    private static readonly string FirstEventName = WorkflowKey.HistoryName(0);

    private readonly Dictionary<string, WorkflowValue> _values = new(StringComparer.Ordinal);
    private long _sizeBytes;

    internal WorkflowId Id => id;

    /// <summary>Whether the next round needs unpacking. That costs a read, so the probe first tries without.</summary>
    internal bool NeedsUnpacking { get; private set; }

    /// <summary>The result; null if there is no such instance.</summary>
    internal WorkflowSummary? Summary { get; private set; }

    /// <summary>Whether the execution changed during the reads, so that <see cref="Summary"/> may mix two of them.</summary>
    internal bool WasOvertaken { get; private set; }

    /// <summary>Returns the name of the key that shows whether an execution is current. A head shows that without any segment.</summary>
    internal static string NameThatIdentifies(ExecutionId? execution) =>
        execution is { IsPacked: true } ? WorkflowKey.MetadataName : FirstEventName;

    internal void Receive(string name, WorkflowValue value)
    {
        _values[name] = value;
        _sizeBytes += value.SizeBytes;
    }

    /// <summary>Yields the names to read in each round. Pass all of their values to <see cref="Receive"/> before continuing.</summary>
    internal IEnumerable<IReadOnlyList<string>> Run()
    {
        string[] secondRound = [WorkflowKey.MetadataName, WorkflowKey.HistoryName(UsualStartIndex)];
        yield return [FirstEventName];
        yield return _values[FirstEventName] is { ETag: not null, IsPackedRecord: false } ? secondRound : [];
        NeedsUnpacking = _values.GetValueOrDefault(WorkflowKey.MetadataName) is null or { IsPackedRecord: true };
        if (NeedsUnpacking)
        {
            yield return [FirstEventName];
            yield return secondRound;
        }

        var execution = _values[FirstEventName].Execution;
        var metadata = _values[WorkflowKey.MetadataName];
        if (metadata.Lengths is not { } lengths)
        {
            Summary = metadata.ETag is null
                ? null
                : new(id, WorkflowStatus.Unreadable) { Start = FindStart(), Execution = execution, Problem = metadata.Problem };
            yield break;
        }

        // Until the application has run the first turn, the start is in the inbox.
        yield return FindStart() is null ? [.. HistoryNames(2, Math.Min(lengths.History, MaxHeadLength)), WorkflowKey.InboxName(0)] : [];

        List<WorkflowEvent> tail = [];
        var status = StatusRules.Decide(tail, isWholeHistory: lengths.History == 0);
        while (status is null && tail.Count < MaxTailLength && (tail.Count == 0 || _sizeBytes < MaxSizeBytes))
        {
            var end = lengths.History - tail.Count;
            var count = Math.Clamp(3 * tail.Count, 1, MaxTailLength - tail.Count);
            var names = HistoryNames(Math.Max(0, end - count), end);
            yield return names;
            tail.AddRange(names.Select(name => _values[name].Event).Reverse());
            status = StatusRules.Decide(tail, isWholeHistory: tail.Count == lengths.History);
        }

        var executionName = NameThatIdentifies(execution);
        yield return [executionName];
        WasOvertaken = _values[executionName].Execution != execution;
        Summary = new(id, status ?? WorkflowStatus.Unfinished)
        {
            Start = FindStart(),
            End = tail.Find(entry => entry.Kind == WorkflowEventKind.Ended),
            HasContinuedAsNew = _values[FirstEventName].Event.FollowsContinueAsNew,
            Latest = tail.FirstOrDefault(),
            Lengths = lengths,
            Execution = execution,
            MetadataETag = metadata.ETag,
        };
    }

    private static string[] HistoryNames(int start, int end) =>
        [.. Enumerable.Range(start, Math.Max(0, end - start)).Select(WorkflowKey.HistoryName)];

    private WorkflowEvent? FindStart() => Enumerable.Range(0, MaxHeadLength)
        .Select(WorkflowKey.HistoryName)
        .Append(WorkflowKey.InboxName(0))
        .Select(name => _values.GetValueOrDefault(name)?.Event)
        .FirstOrDefault(entry => entry?.Kind == WorkflowEventKind.Started);
}
