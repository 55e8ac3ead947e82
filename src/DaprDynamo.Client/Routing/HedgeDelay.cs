namespace DaprDynamo.Client.Routing;

/// <summary>
/// Estimates how long a request may take before a second node is asked, as TCP estimates its retransmission timeout (RFC 6298): the
/// smoothed latency plus four times its variation. With a fixed delay, a distant or overloaded cluster would get every request twice.
/// Thread-safe.
/// </summary>
/// <param name="minDelay">The shortest delay.</param>
internal sealed class HedgeDelay(TimeSpan minDelay)
{
    /// <summary>
    /// The hedge delay before any latency has been measured. It is long, because the first request also has to open a connection.
    /// </summary>
    internal static readonly TimeSpan InitialDelay = TimeSpan.FromSeconds(1);

    /// <summary>
    /// The shortest time that a read waits before it is also sent to a second node. It is longer than a typical garbage collection pause,
    /// and than the time a node needs to get around a slow replica itself, so that neither causes an extra request.
    /// </summary>
    internal static readonly TimeSpan MinReadDelay = TimeSpan.FromMilliseconds(250);

    /// <summary>
    /// The shortest delay for an idempotent write. The second node forwards it to the first until that has missed a heartbeat, so an
    /// earlier hedge would gain nothing.
    /// </summary>
    internal static readonly TimeSpan MinWriteDelay = TimeSpan.FromMilliseconds(500);

    private readonly Lock _lock = new();
    private TimeSpan? _smoothedLatency;
    private TimeSpan _latencyVariation;

    /// <summary>How long a request currently waits for one node before it is also sent to a second node.</summary>
    internal TimeSpan Current
    {
        get
        {
            lock (_lock)
            {
                var estimate = _smoothedLatency + (4 * _latencyVariation) ?? InitialDelay;
                return estimate > minDelay ? estimate : minDelay;
            }
        }
    }

    /// <summary>Records the latency of a successful request.</summary>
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
                // Start the variation at an eighth of the latency, instead of RFC 6298's half. The first request includes connection setup,
                // and would otherwise delay hedges by seconds.
                _latencyVariation = latency / 8;
                _smoothedLatency = latency;
            }
        }
    }
}
