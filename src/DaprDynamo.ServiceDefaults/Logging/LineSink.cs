using System.Globalization;
using Serilog.Core;
using Serilog.Events;
using Serilog.Formatting.Display;

namespace DaprDynamo.ServiceDefaults.Logging;

/// <summary>Passes each log event to a callback as text, so that a test can show what an in-process host has logged.</summary>
public sealed class LineSink(Action<string> write) : ILogEventSink
{
    private static readonly MessageTemplateTextFormatter Formatter =
        new("{Timestamp:HH:mm:ss.fff} {Level:u3} {NodeId} {SourceContext}: {Message:lj}{NewLine}{Exception}", CultureInfo.InvariantCulture);

    /// <inheritdoc/>
    public void Emit(LogEvent logEvent)
    {
        using var text = new StringWriter(CultureInfo.InvariantCulture);
        Formatter.Format(logEvent, text);
        foreach (var line in text.ToString().TrimEnd().Split('\n'))
        {
            write(line.TrimEnd('\r'));
        }
    }
}
