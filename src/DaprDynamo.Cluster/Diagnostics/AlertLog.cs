using Microsoft.Extensions.Logging;

namespace DaprDynamo.Cluster.Diagnostics;

/// <summary>
/// Logs persistent problems without flooding the log: once when a problem begins, once an hour while it lasts, and once when it is
/// resolved. Thread-safe.
/// </summary>
public sealed class AlertLog(TimeProvider time, ILogger logger)
{
    /// <summary>
    /// The maximum number of active alerts. It bounds memory if unknown peers cause alerts under arbitrary names; a node never has this
    /// many real problems.
    /// </summary>
    private const int MaxAlerts = 1000;

    private static readonly TimeSpan RepeatInterval = TimeSpan.FromHours(1);

    // The minimum delay before an active alert is logged again with a different text. The delay doubles with each new text, so that an
    // alert whose text varies every time cannot flood the log.
    private static readonly TimeSpan MinDelayBeforeLoggingNewText = TimeSpan.FromSeconds(10);

    // For this long after startup, messages about what the node is waiting for are logged as information, not as warnings. Nodes that are
    // started together normally discover each other within this time.
    private static readonly TimeSpan StartupPeriod = TimeSpan.FromSeconds(10);

    private readonly long _startedAt = time.GetTimestamp();
    private readonly Dictionary<string, Alert> _alerts = new(StringComparer.Ordinal);
    private readonly Lock _lock = new();
    private volatile bool _hasAlerts;

    /// <summary>Logs a warning, unless the alert has been logged recently.</summary>
    /// <param name="name">The alert's name, which must not change while the problem lasts.</param>
    /// <param name="message">What is wrong, and what to do about it.</param>
    public void Warn(string name, string message) => Report(name, message, LogLevel.Warning);

    /// <summary>
    /// Logs what a starting node is waiting for: as information during the first ten seconds, and as a warning after that.
    /// </summary>
    /// <param name="name">The alert's name, which must not change while the wait lasts.</param>
    /// <param name="message">What the node is waiting for.</param>
    public void ReportWaiting(string name, string message) =>
        Report(name, message, time.GetElapsedTime(_startedAt) < StartupPeriod ? LogLevel.Information : LogLevel.Warning);

    /// <summary>Calls <see cref="Warn"/> while a problem lasts, and <see cref="Resolve"/> otherwise.</summary>
    /// <param name="message">What is wrong, and what to do about it; null if nothing is.</param>
    internal void Update(string name, string? message)
    {
        if (message is null)
        {
            Resolve(name);
        }
        else
        {
            Warn(name, message);
        }
    }

    /// <summary>Logs that a problem is resolved. Does nothing if no alert with this name is active.</summary>
    public void Resolve(string name)
    {
        if (!_hasAlerts)
        {
            return;
        }

        Alert? resolved;
        lock (_lock)
        {
            _alerts.Remove(name, out resolved);
            _hasAlerts = _alerts.Count > 0;
        }

        if (resolved is not null)
        {
            logger.LogInformation("Resolved: {Sentence}", resolved.LastMessage);
        }
    }

    private void Report(string name, string message, LogLevel level)
    {
        lock (_lock)
        {
            if (!_alerts.TryGetValue(name, out var alert))
            {
                if (_alerts.Count >= MaxAlerts)
                {
                    _alerts.Clear();
                }

                alert = new Alert();
                _alerts[name] = alert;
            }

            var shouldLog = alert.TryPassRateLimit(time, message, level);
            if (!shouldLog)
            {
                return;
            }

            _hasAlerts = true;
        }

        logger.Log(level, "{Sentence}", message);
    }

    /// <summary>The messages that were logged for one alert in the last hour, with their timestamps.</summary>
    private sealed class Alert
    {
        private readonly Dictionary<(string Sentence, LogLevel Level), long> _loggedAt = [];
        private long _lastLoggedAt;

        /// <summary>The most recently logged message.</summary>
        internal string LastMessage { get; private set; } = "";

        /// <summary>Applies the rate limits, and records the message as logged if it passes them.</summary>
        /// <returns>Whether the caller should log the message.</returns>
        internal bool TryPassRateLimit(TimeProvider time, string message, LogLevel level)
        {
            foreach (var (old, at) in _loggedAt.ToList())
            {
                if (time.GetElapsedTime(at) >= RepeatInterval)
                {
                    _loggedAt.Remove(old);
                }
            }

            var isRepeat = _loggedAt.ContainsKey((message, level));
            var isTooSoon = _loggedAt.Count > 0
                && time.GetElapsedTime(_lastLoggedAt) < MinDelayBeforeLoggingNewText * Math.Pow(2, _loggedAt.Count - 1);
            if (isRepeat || isTooSoon)
            {
                return false;
            }

            LastMessage = message;
            _lastLoggedAt = time.GetTimestamp();
            _loggedAt[(message, level)] = _lastLoggedAt;
            return true;
        }
    }
}
