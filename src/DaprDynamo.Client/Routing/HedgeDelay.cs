namespace DaprDynamo.Client.Routing;

/// <summary>
/// Estimates how long a read may take before a second node is asked, as TCP estimates its retransmission timeout (RFC 6298): the smoothed
/// latency plus four times its variation. With a fixed delay, a distant or overloaded cluster would get every read twice. Thread-safe.
/// </summary>
internal sealed class HedgeDelay
{
    /// <summary>
    /// The hedge delay before any latency has been measured. It is long, because the first request also has to open a connection.
    /// </summary>
    internal static readonly TimeSpan InitialDelay = TimeSpan.FromSeconds(1);

    /// <summary>
    /// The shortest time that a read waits before it is also sent to a second node. It is longer than a typical garbage collection pause,
    /// and than the time a node needs to get around a slow replica itself, so that neither causes an extra request.
    /// </summary>
    internal static readonly TimeSpan MinDelay = TimeSpan.FromMilliseconds(250);

    private readonly object _lock = new();
    private TimeSpan? _smoothedLatency;
    private TimeSpan _latencyVariation;

    /// <summary>How long a read currently waits for one node before it is also sent to a second node.</summary>
    internal TimeSpan Current
    {
        get
        {
            lock (_lock)
            {
                var estimate = _smoothedLatency + (4 * _latencyVariation) ?? InitialDelay;
                return estimate > MinDelay ? estimate : MinDelay;
            }
        }
    }

    /// <summary>Records the latency of a successful read.</summary>
    internal void RecordLatency(TimeSpan latency)
    {
        lock (_lock)
        {
            if (_smoothedLatency is { } smoothed)
            {
                _latencyVariation += ((smoothed - latency).Duration() - _latencyVariation) / 4;
                _smoothedLatency = smoothed + ((latency - smoothed) / 8);
            }
            else
            {
                // Start the variation at an eighth of the latency, instead of RFC 6298's half. The first read includes connection setup,
                // and would otherwise delay hedged reads by seconds.
                _latencyVariation = latency / 8;
                _smoothedLatency = latency;
            }
        }
    }
}
