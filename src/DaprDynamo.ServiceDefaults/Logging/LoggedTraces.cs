using System.Diagnostics;
using Serilog.Core;
using Serilog.Events;

namespace DaprDynamo.ServiceDefaults.Logging;

/// <summary>
/// Remembers the IDs of recent traces for which at least one log event was really written, after all levels and filters. A newer trace can
/// displace an older one from the fixed-size table. Thread-safe.
/// </summary>
public sealed class LoggedTraces : ILogEventSink
{
    private const int SlotCount = 4096;

    private readonly string?[] _traceIds = new string?[SlotCount];

    /// <inheritdoc/>
    public void Emit(LogEvent logEvent)
    {
        if (logEvent.TraceId is ActivityTraceId traceId)
        {
            var text = traceId.ToHexString();
            Volatile.Write(ref _traceIds[SlotOf(text)], text);
        }
    }

    /// <summary>Returns whether an event with this W3C trace ID was logged recently; false for null.</summary>
    public bool Contains(string? traceId) => traceId is not null && Volatile.Read(ref _traceIds[SlotOf(traceId)]) == traceId;

    private static int SlotOf(string traceId) => traceId.GetHashCode(StringComparison.Ordinal) & (SlotCount - 1);
}
