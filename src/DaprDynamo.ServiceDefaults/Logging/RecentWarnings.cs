using Serilog.Core;
using Serilog.Events;
using Serilog.Formatting.Display;
using Serilog.Parsing;

namespace DaprDynamo.ServiceDefaults.Logging;

/// <summary>
/// Retains a host's latest distinct warnings and errors, so that an operator can read them without access to the log. Events that differ
/// only in their numbers, or that report the same problem for different keys, are counted as repetitions. This keeps a flood of one warning
/// from displacing the others. Thread-safe.
/// </summary>
public sealed class RecentWarnings : ILogEventSink
{
    /// <summary>The maximum number of distinct warnings that are retained.</summary>
    public const int Capacity = 20;

    // The property that identifies a key in log events. During an outage, a node logs such an event for every failed request.
    private const string KeyHashProperty = "KeyHash";

    private static readonly MessageTemplateTextFormatter Formatter = new("{Message:lj}", formatProvider: null);

    private readonly List<Entry> _entries = new(Capacity + 1);
    private readonly Lock _lock = new();

    /// <inheritdoc/>
    public void Emit(LogEvent logEvent)
    {
        if (logEvent.Level < LogEventLevel.Warning)
        {
            return;
        }

        var text = logEvent.Properties.ContainsKey(KeyHashProperty) ? logEvent.MessageTemplate.Text : IdentityOf(logEvent);
        var identity = text + logEvent.Exception?.GetType().Name;
        lock (_lock)
        {
            var earlierCount = _entries.Find(entry => entry.Identity == identity)?.Count ?? 0;
            _entries.RemoveAll(entry => entry.Identity == identity);
            _entries.Insert(0, new Entry(identity, logEvent, earlierCount + 1));
            if (_entries.Count > Capacity)
            {
                _entries.RemoveAt(Capacity);
            }
        }
    }

    /// <summary>Returns the retained warnings, newest first, each with its latest text and its number of occurrences.</summary>
    /// <remarks>The text ends with the type and message of the event's exception and of its root cause. It may contain secrets.</remarks>
    public IReadOnlyList<(DateTimeOffset At, bool IsError, string Message, long Count)> Read()
    {
        Entry[] entries;
        lock (_lock)
        {
            entries = [.. _entries];
        }

        return
        [
            .. entries.Select(entry =>
                (entry.Latest.Timestamp.ToUniversalTime(), entry.Latest.Level > LogEventLevel.Warning, Render(entry.Latest), entry.Count)),
        ];
    }

    /// <summary>Returns an event's message with only its text arguments filled in.</summary>
    private static string IdentityOf(LogEvent logEvent) => string.Concat(logEvent.MessageTemplate.Tokens.Select(token => token switch
    {
        TextToken text => text.Text,
        PropertyToken property => (logEvent.Properties.GetValueOrDefault(property.PropertyName) as ScalarValue)?.Value as string,
        _ => null,
    }));

    private static string Render(LogEvent logEvent)
    {
        using var text = new StringWriter();
        Formatter.Format(logEvent, text);
        Exception?[] exceptions = [logEvent.Exception, logEvent.Exception?.GetBaseException()];
        return exceptions.OfType<Exception>().Distinct().Aggregate(text.ToString(), AppendException);
    }

    private static string AppendException(string text, Exception exception) => text.Contains(exception.Message, StringComparison.Ordinal)
        ? $"{text} ({exception.GetType().Name})"
        : $"{text} ({exception.GetType().Name}: {exception.Message})";

    private sealed record Entry(string Identity, LogEvent Latest, long Count);
}
