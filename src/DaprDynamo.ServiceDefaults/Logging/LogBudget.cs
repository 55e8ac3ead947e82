using Serilog.Events;

namespace DaprDynamo.ServiceDefaults.Logging;

/// <summary>Limits the memory that queued log events retain. Each event has a minimum size, so their number is limited too.</summary>
/// <param name="maxSizeBytes">The limit, in bytes.</param>
internal sealed class LogBudget(long maxSizeBytes)
{
    // The estimated memory of a queued log event, without its text, property values and exception. Measuring it exactly would mean
    // formatting each event on the caller's thread.
    private const int EventOverheadBytes = 512;
    private const int PropertyValueOverheadBytes = 96;
    private const int ExceptionOverheadBytes = 8 * 1024;

    private const int AvailableMemoryToBudgetRatio = 32;
    private const long MaxBufferedLogSizeBytes = 32 * 1024 * 1024;

    private long _usedBytes;

    /// <summary>The budget for all Seq queues of the process. Hosts in one process share it, because they share the heap.</summary>
    internal static LogBudget ForSeqQueues { get; } = CreateFromAvailableMemory();

    /// <summary>The budget for all console queues of the process.</summary>
    internal static LogBudget ForConsoleQueues { get; } = CreateFromAvailableMemory();

    /// <summary>The bytes that are currently reserved.</summary>
    internal long UsedBytes => Interlocked.Read(ref _usedBytes);

    /// <summary>
    /// Reserves memory for a queued log event. Debug and per-request events may not use the last quarter of the budget, so that a flood of
    /// them cannot displace more important events.
    /// </summary>
    /// <returns>The reserved bytes; null if the event does not fit.</returns>
    internal long? Reserve(LogEvent logEvent)
    {
        var sizeBytes = SizeOf(logEvent);
        var limit = IsDebugOrPerRequestEvent(logEvent) ? maxSizeBytes * 3 / 4 : maxSizeBytes;
        var usedBytes = Interlocked.Add(ref _usedBytes, sizeBytes);
        if (usedBytes <= limit)
        {
            return sizeBytes;
        }

        Release(sizeBytes);
        return null;
    }

    internal void Release(long sizeBytes) => Interlocked.Add(ref _usedBytes, -sizeBytes);

    private static LogBudget CreateFromAvailableMemory() =>
        new(Math.Min(MaxBufferedLogSizeBytes, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / AvailableMemoryToBudgetRatio));

    /// <summary>
    /// Returns whether a log event is routine: debug output, or an event that hosts write for each request (it has <c>Route</c>) or key
    /// operation (it has <c>KeyHash</c>).
    /// </summary>
    private static bool IsDebugOrPerRequestEvent(LogEvent logEvent) =>
        logEvent.Level < LogEventLevel.Information
        || logEvent.Properties.ContainsKey("Route")
        || logEvent.Properties.ContainsKey("KeyHash");

    private static long SizeOf(LogEvent logEvent) =>
        EventOverheadBytes + SizeOf(logEvent.MessageTemplate.Text) + SizeOf(logEvent.Exception) + logEvent.Properties.Values.Sum(SizeOf);

    private static long SizeOf(LogEventPropertyValue value) => PropertyValueOverheadBytes + value switch
    {
        ScalarValue { Value: string text } => SizeOf(text),
        SequenceValue sequence => sequence.Elements.Sum(SizeOf),
        StructureValue structure => structure.Properties.Sum(static property => SizeOf(property.Value)),
        DictionaryValue dictionary => dictionary.Elements.Sum(static pair => SizeOf(pair.Key) + SizeOf(pair.Value)),
        _ => 0,
    };

    private static long SizeOf(Exception? exception) => exception switch
    {
        null => 0,
        AggregateException aggregate => ExceptionOverheadBytes + aggregate.InnerExceptions.Sum(SizeOf),
        _ => ExceptionOverheadBytes + SizeOf(exception.Message) + SizeOf(exception.InnerException),
    };

    private static long SizeOf(string text) => (long)text.Length * sizeof(char);
}
