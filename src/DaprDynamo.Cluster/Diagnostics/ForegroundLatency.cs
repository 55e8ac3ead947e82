namespace DaprDynamo.Cluster.Diagnostics;

/// <summary>
/// Tracks the latency of this node's local reads and writes for clients, and compares it with the best recent latency. Background work
/// slows down while the latency is elevated. Thread-safe.
/// </summary>
internal sealed class ForegroundLatency(TimeProvider time)
{
    private readonly SlowdownTracker _readLatencies = new(time);
    private readonly SlowdownTracker _writeLatencies = new(time);

    /// <summary>
    /// The factor, from 1 to 8, by which background work lengthens its pauses while client latency is elevated. It is 1 if latency is
    /// normal, or there are no client requests.
    /// </summary>
    internal double BackgroundSlowdownFactor => Math.Max(_readLatencies.BackgroundSlowdownFactor, _writeLatencies.BackgroundSlowdownFactor);

    /// <summary>The moving average duration of local reads for clients, in milliseconds; 0 if there was no such read recently.</summary>
    internal double AverageReadMs => _readLatencies.RecentAverageMs;

    /// <summary>The moving average of the time to make a client's write durable, in milliseconds; 0 if there was none recently.</summary>
    internal double AverageWriteMs => _writeLatencies.RecentAverageMs;

    /// <summary>Records the duration of a local read for a client.</summary>
    internal void AddRead(TimeSpan duration) => _readLatencies.Add(duration);

    /// <summary>Records the duration of a local write for a client.</summary>
    internal void AddWrite(TimeSpan duration) => _writeLatencies.Add(duration);

    private sealed class SlowdownTracker(TimeProvider time)
    {
        private const double MaxBackgroundSlowdownFactor = 8;

        /// <summary>Latency counts as elevated when it exceeds the best recent latency by this factor.</summary>
        private const double ElevatedLatencyFactor = 4;

        // The weight of a new sample in the exponential moving average: one slow sample has little effect, but a dozen do.
        private const double NewSampleWeight = 1.0 / 16;

        private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(2);

        private readonly Lock _lock = new();
        private double _recentAverageMs;
        private double _baselineMs = double.MaxValue;
        private long? _lastSampleAt;

        internal double BackgroundSlowdownFactor
        {
            get
            {
                lock (_lock)
                {
                    return IsIdle
                        ? 1
                        : Math.Clamp(_recentAverageMs / (ElevatedLatencyFactor * _baselineMs), 1, MaxBackgroundSlowdownFactor);
                }
            }
        }

        internal double RecentAverageMs
        {
            get
            {
                lock (_lock)
                {
                    return IsIdle ? 0 : _recentAverageMs;
                }
            }
        }

        private bool IsIdle => _lastSampleAt is not { } sampledAt || time.GetElapsedTime(sampledAt) > IdleTimeout;

        internal void Add(TimeSpan duration)
        {
            var durationMs = Math.Max(duration.TotalMilliseconds, 0.1);
            lock (_lock)
            {
                _recentAverageMs = IsIdle ? durationMs : _recentAverageMs + ((durationMs - _recentAverageMs) * NewSampleWeight);
                // The baseline is the lowest recent latency. Let it rise slowly, because otherwise one unusually fast sample would make all
                // later ones look slow.
                _baselineMs = Math.Min(_recentAverageMs, _baselineMs * 1.001);
                _lastSampleAt = time.GetTimestamp();
            }
        }
    }
}
