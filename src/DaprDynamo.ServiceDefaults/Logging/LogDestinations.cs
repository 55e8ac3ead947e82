using System.Diagnostics.Metrics;
using DaprDynamo.ServiceDefaults.Options;
using Serilog;
using Serilog.Core;
using Serilog.Events;

namespace DaprDynamo.ServiceDefaults.Logging;

/// <summary>Passes a host's log events to the console and to Seq, through queues that never block and are flushed with a timeout.</summary>
internal sealed class LogDestinations : IAsyncDisposable, IDisposable
{
    private static readonly TimeSpan SeqFlushTimeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan ConsoleFlushTimeout = TimeSpan.FromSeconds(1);

    private readonly BackgroundSink? _consoleQueue;
    private readonly SeqSink? _seq;
    private readonly DeliveryReport _consoleReport;
    private readonly DeliveryReport? _seqReport;
    private readonly ILogEventSink _console;
    private readonly Lazy<Task> _closeTask;

    /// <summary>Opens the log destinations: the console and, optionally, a Seq log server.</summary>
    /// <param name="identity">The identity of the service that is logging.</param>
    /// <param name="console">The console, or the sinks that the settings name instead; null if there are none.</param>
    /// <param name="direct">A sink that synchronously receives log events and reports of lost events, in place of the console; null if
    /// there is none.</param>
    /// <param name="seq">The Seq server and its API key; null if there is none.</param>
    /// <param name="meters">Creates the meter for dropped events.</param>
    internal LogDestinations(
        ServiceIdentity identity, Logger? console, ILogEventSink? direct, (Uri Server, string ApiKey)? seq, IMeterFactory meters)
    {
        // Report dropped events and delivery failures through a separate logger, because these reports must not go to Seq, and no log level
        // may hide them.
        var reports = new Lazy<Serilog.ILogger>(() => new LoggerConfiguration()
            .EnrichWithIdentity(identity).Enrich.With<SafeProperties>().WriteTo.Sink(_console!).CreateLogger());
        _consoleReport = new DeliveryReport("the console", TimeProvider.System, () => reports.Value);
        _consoleQueue = console is null ? null : new BackgroundSink(console, LogBudget.ForConsoleQueues, _consoleReport);
        _console = new Broadcast(_consoleQueue, direct);
        if (seq is var (server, apiKey))
        {
            _seqReport = new DeliveryReport($"Seq at {server.Scheme}://{server.Authority}", TimeProvider.System, () => reports.Value);
            _seq = new SeqSink(server, apiKey, LogBudget.ForSeqQueues, _seqReport);
        }

        Sink = new Broadcast(_console, _seq);
        _closeTask = new Lazy<Task>(CloseAsync);
        var meter = meters.Create("DaprDynamo.Logs", identity.Version, [new("service.instance.id", identity.InstanceId)]);
        meter.CreateObservableCounter(
            "dynamo.log.events.dropped", MeasureDroppedEvents, "{event}", "Log events that could not be delivered.");
        AppDomain.CurrentDomain.UnhandledException += FlushBeforeCrash;
    }

    /// <summary>
    /// The sink that passes the host's log events to the console and to Seq. It is deliberately not disposable, so that disposing the
    /// logger, which is synchronous, does not block on flushing the queues.
    /// </summary>
    internal ILogEventSink Sink { get; }

    internal long DroppedEventCount => _consoleReport.DroppedEventCount + (_seqReport?.DroppedEventCount ?? 0);

    public ValueTask DisposeAsync() => new(_closeTask.Value);

    public void Dispose() => _closeTask.Value.GetAwaiter().GetResult();

    private void FlushBeforeCrash(object? sender, UnhandledExceptionEventArgs arguments) =>
        _consoleQueue?.CloseAsync(ConsoleFlushTimeout).Wait(ConsoleFlushTimeout);

    private async Task CloseAsync()
    {
        AppDomain.CurrentDomain.UnhandledException -= FlushBeforeCrash;

        // Close the Seq sink first, so that its last reports of dropped events still reach the console.
        await (_seq?.CloseAsync(SeqFlushTimeout) ?? Task.CompletedTask);
        _seqReport?.Dispose();
        _consoleReport.Dispose();
        await (_consoleQueue?.CloseAsync(ConsoleFlushTimeout) ?? Task.CompletedTask);
    }

    private IEnumerable<Measurement<long>> MeasureDroppedEvents()
    {
        yield return new(_consoleReport.DroppedEventCount, new KeyValuePair<string, object?>("sink", "console"));
        if (_seqReport is not null)
        {
            yield return new(_seqReport.DroppedEventCount, new KeyValuePair<string, object?>("sink", "seq"));
        }
    }

    private sealed class Broadcast(ILogEventSink? first, ILogEventSink? second) : ILogEventSink
    {
        public void Emit(LogEvent logEvent)
        {
            first?.Emit(logEvent);
            second?.Emit(logEvent);
        }
    }
}
