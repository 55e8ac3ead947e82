using DaprDynamo.ServiceDefaults.Logging;
using DaprDynamo.TestKit.Processes;
using Serilog.Core;
using Serilog.Events;

namespace DaprDynamo.TestKit.InProcess;

/// <summary>Captures the latest log events of an in-process host, formatted as console lines.</summary>
public sealed class CapturedLog : ILogEventSink
{
    private readonly LineSink _lines;

    public CapturedLog() => _lines = new(line => Output.Add(line));

    /// <summary>The captured log lines.</summary>
    public CapturedOutput Output { get; } = new();

    /// <inheritdoc/>
    public void Emit(LogEvent logEvent) => _lines.Emit(logEvent);
}
