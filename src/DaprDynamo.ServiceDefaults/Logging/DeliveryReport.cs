namespace DaprDynamo.ServiceDefaults.Logging;

/// <summary>
/// Counts the events that a log destination drops, and reports drops and delivery failures, each at most once a minute. Thread-safe.
/// </summary>
/// <param name="destination">The destination's name in messages.</param>
/// <param name="console">Returns the logger that receives the reports.</param>
internal sealed class DeliveryReport(string destination, TimeProvider time, Func<Serilog.ILogger> console) : IDisposable
{
    private static readonly TimeSpan MinReportInterval = TimeSpan.FromMinutes(1);

    // The delay between the first dropped log event and its report. Events are dropped in bursts, so an immediate report would always count
    // just one.
    private static readonly TimeSpan FirstDropReportDelay = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private long _droppedEventCount;
    private long _reportedDropCount;
    private ITimer? _dropTimer;
    private long? _failureReportedAt;
    private bool _isFailing;
    private bool _isDisposed;

    /// <summary>The number of events dropped since the start.</summary>
    internal long DroppedEventCount => Interlocked.Read(ref _droppedEventCount);

    internal void RecordDrops(long count)
    {
        lock (_lock)
        {
            Interlocked.Add(ref _droppedEventCount, count);
            if (_dropTimer is not null || _isDisposed)
            {
                return;
            }

            // Suppress the execution context, so that the timer does not inherit the trace ID of the request whose log event was dropped.
            using var flow = ExecutionContext.SuppressFlow();
            _dropTimer = time.CreateTimer(_ => ReportDrops(), state: null, FirstDropReportDelay, MinReportInterval);
        }
    }

    internal void RecordFailure(string cause)
    {
        lock (_lock)
        {
            if (_failureReportedAt is { } at && time.GetElapsedTime(at) < MinReportInterval)
            {
                return;
            }

            _failureReportedAt = time.GetTimestamp();
            _isFailing = true;
        }

        console().Warning("Failed to deliver log events to {Destination}: {Cause}", destination, cause);
    }

    internal void RecordSuccess()
    {
        var wasFailing = Interlocked.Exchange(ref _isFailing, false);
        if (wasFailing)
        {
            console().Information("Log delivery to {Destination} has resumed", destination);
        }
    }

    /// <summary>Stops the timer, and reports any dropped log events that have not been reported yet.</summary>
    public void Dispose()
    {
        lock (_lock)
        {
            _isDisposed = true;
            _dropTimer?.Dispose();
        }

        ReportDrops();
    }

    private void ReportDrops()
    {
        long count, total;
        lock (_lock)
        {
            total = _droppedEventCount;
            count = total - _reportedDropCount;
            _reportedDropCount = total;
            if (count == 0)
            {
                _dropTimer?.Dispose();
                _dropTimer = null;
                return;
            }
        }

        console().Warning(
            "Dropped {Count} log events that could not be delivered to {Destination} ({Total} since the start)", count, destination, total);
    }
}
