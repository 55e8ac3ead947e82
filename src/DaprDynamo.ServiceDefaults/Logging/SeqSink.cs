using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using DaprDynamo.ServiceDefaults.Options;
using Serilog;
using Serilog.Core;
using Serilog.Events;
using Serilog.Formatting;
using Serilog.Sinks.Seq;

namespace DaprDynamo.ServiceDefaults.Logging;

/// <summary>
/// Sends log events to Seq. Serilog.Sinks.Seq does the batching and retries; this wrapper adds a memory budget, a count of dropped events
/// and a flush timeout. An event's memory stays reserved until the library has sent or dropped the event. To detect that, this class acts
/// as the library's formatter, which shows it the events of each batch, and gets each batch's outcome from the HTTP handler and the failure
/// listener.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "CloseAsync disposes the fields. It takes a timeout, which Dispose cannot.")]
internal sealed class SeqSink : ILogEventSink, ITextFormatter, ILoggingFailureListener
{
    private const int BatchSize = 500;

    private readonly ConcurrentDictionary<LogEvent, long> _reservedBytesByEvent = [];
    private readonly SeqCompactJsonFormatter _formatter = new();
    private readonly LoggingLevelSwitch _serverMinimumLevel = new(LogEventLevel.Verbose);
    private readonly CancellationTokenSource _shutdown = new();
    private readonly LogBudget _budget;
    private readonly DeliveryReport _report;
    private readonly Logger _seqLogger;

    // The events of the batch that is being sent. It needs no lock, because only the Seq library's sending loop uses it.
    private readonly List<LogEvent> _batch = [];
    private volatile bool _isClosed;

    internal SeqSink(Uri server, string apiKey, LogBudget budget, DeliveryReport report)
    {
        _budget = budget;
        _report = report;
        _seqLogger = new LoggerConfiguration().MinimumLevel.Verbose().WriteTo.Fallible(
            sink => sink.Seq(
                server.OriginalString,
                batchPostingLimit: BatchSize,
                apiKey: apiKey,
                controlLevelSwitch: _serverMinimumLevel,
                messageHandler: new SeqHandler(OnBatchCompleted, _shutdown.Token),
                // Disable the library's own queue limit, which would drop events without counting them. The memory budget limits the queue
                // instead.
                queueSizeLimit: int.MaxValue,
                payloadFormatter: this),
            this).CreateLogger();
    }

    public void Emit(LogEvent logEvent)
    {
        if (_isClosed || logEvent.Level < _serverMinimumLevel.MinimumLevel)
        {
            return;
        }

        if (_budget.Reserve(logEvent) is not { } sizeBytes)
        {
            _report.RecordDrops(1);
            return;
        }

        _reservedBytesByEvent[logEvent] = sizeBytes;
        _seqLogger.Write(logEvent);

        // Release the event's memory if Seq has raised its minimum level since the check above, because the library then silently ignores
        // the event.
        if (logEvent.Level < _serverMinimumLevel.MinimumLevel)
        {
            ReleaseReservedMemory([logEvent]);
        }
    }

    void ITextFormatter.Format(LogEvent logEvent, TextWriter output)
    {
        _batch.Add(logEvent);
        _formatter.Format(logEvent, output);
    }

    void ILoggingFailureListener.OnLoggingFailed(
        object sender, LoggingFailureKind kind, string message, IReadOnlyCollection<LogEvent>? events, Exception? exception)
    {
        _batch.Clear();
        _report.RecordFailure(CauseOf(exception) ?? message);
        if (kind != LoggingFailureKind.Temporary)
        {
            Drop(events ?? []);
        }
    }

    /// <summary>Sends the queued events, and drops those that are left when the timeout expires.</summary>
    internal async Task CloseAsync(TimeSpan timeout)
    {
        _isClosed = true;
        _shutdown.CancelAfter(timeout);
        await _seqLogger.DisposeAsync();
        _shutdown.Dispose();
        Drop(_reservedBytesByEvent.Keys);
    }

    private static string? CauseOf(Exception? exception) => exception switch
    {
        // Use a fixed message, because this exception's own message can quote the API key.
        FormatException => $"{HostSettings.SeqApiKey} contains characters that an HTTP header cannot hold",

        // Use the innermost exception's message, because the outer one only says to see the inner exception.
        HttpRequestException { HttpRequestError: HttpRequestError.SecureConnectionError or HttpRequestError.Unknown } =>
            exception.GetBaseException().Message,
        _ => exception?.Message,
    };

    private void OnBatchCompleted(string? rejection)
    {
        if (rejection is null)
        {
            ReleaseReservedMemory(_batch);
            _report.RecordSuccess();
        }
        else
        {
            Drop(_batch);
            _report.RecordFailure(rejection);
        }

        _batch.Clear();
    }

    private void Drop(IEnumerable<LogEvent> events)
    {
        var count = ReleaseReservedMemory(events);
        _report.RecordDrops(count);
    }

    /// <summary>Releases the memory that the given log events had reserved.</summary>
    /// <returns>How many of the events were still pending.</returns>
    private int ReleaseReservedMemory(IEnumerable<LogEvent> events)
    {
        var count = 0;
        foreach (var logEvent in events)
        {
            if (_reservedBytesByEvent.TryRemove(logEvent, out var sizeBytes))
            {
                _budget.Release(sizeBytes);
                count++;
            }
        }

        return count;
    }
}
