using System.Diagnostics;
using System.Numerics;

namespace DaprDynamo.Node.Telemetry;

/// <summary>
/// Samples ordinary requests adaptively by the hash of their trace ID. The sampling probability is halved until the expected rate is within
/// the target. A trace that is sampled at one probability is also sampled at every higher one, so nodes under similar load choose the same
/// traces: a forwarded request is recorded by both nodes or by neither.
/// </summary>
internal sealed class AdaptiveTraceSampler(TimeProvider time, int targetPerSecond)
{
    private const int MaxProbabilityHalvings = 24;

    // The hard limit on sampled requests per second, as a multiple of the target rate. Lowering the sampling probability is not always
    // enough: sampling depends on the trace ID, so if clients reuse one sampled trace ID, all their requests are sampled.
    private const int MaxMultipleOfTargetRate = 5;

    private readonly Lock _lock = new();
    private long _currentSecond;
    private long _requestsThisSecond;
    private int _sampledThisSecond;
    private long _requestsInPreviousSecond;
    private volatile int _probabilityHalvings;

    /// <summary>The number of requests in the previous second; 0 if the current second has had none yet.</summary>
    internal long RecentRequestsPerSecond =>
        Volatile.Read(ref _currentSecond) == Second ? Volatile.Read(ref _requestsInPreviousSecond) : 0;

    private long Second => time.GetTimestamp() / time.TimestampFrequency;

    /// <summary>Returns whether a trace is sampled at the current probability, without counting it.</summary>
    internal bool IsSampled(ActivityTraceId traceId) => BitOperations.TrailingZeroCount(HashOf(traceId)) >= _probabilityHalvings;

    /// <summary>
    /// Counts a request towards the current request rate, and decides whether to record it. Failed and slow requests bypass this method.
    /// </summary>
    /// <returns>True if the request is sampled.</returns>
    internal bool TrySample(ActivityTraceId traceId)
    {
        lock (_lock)
        {
            AdvanceWindow(Second);
            _requestsThisSecond++;
            if (!IsSampled(traceId) || _sampledThisSecond >= targetPerSecond * MaxMultipleOfTargetRate)
            {
                return false;
            }

            _sampledThisSecond++;
            if (_sampledThisSecond % targetPerSecond == 0 && _probabilityHalvings < MaxProbabilityHalvings)
            {
                _probabilityHalvings++;
            }

            return true;
        }
    }

    private void AdvanceWindow(long second)
    {
        if (second == _currentSecond)
        {
            return;
        }

        // Assume that this second will have as many requests as the previous one. If the previous second was idle, assume none, so that
        // every request is sampled at first.
        var expected = second == _currentSecond + 1 ? _requestsThisSecond : 0;
        _probabilityHalvings = expected <= targetPerSecond
            ? 0
            : Math.Min(MaxProbabilityHalvings, BitOperations.Log2((ulong)((expected - 1) / targetPerSecond)) + 1);
        _requestsInPreviousSecond = expected;
        _currentSecond = second;
        _requestsThisSecond = 0;
        _sampledThisSecond = 0;
    }

    /// <summary>Hashes a trace ID. The result is the same on every node, and is uniform even if a client's IDs are sequential.</summary>
    private static ulong HashOf(ActivityTraceId traceId)
    {
        // ActivityTraceId.CopyTo returns the same bytes, but decodes its text one digit at a time.
        Span<byte> bytes = stackalloc byte[16];
        Convert.FromHexString(traceId.ToHexString(), bytes, out _, out _);
        var hash = BitConverter.ToUInt64(bytes) ^ BitOperations.RotateLeft(BitConverter.ToUInt64(bytes[8..]), 32);

        // The SplitMix64 finalizer: every input bit affects every output bit.
        hash = (hash ^ (hash >> 30)) * 0xBF58476D1CE4E5B9;
        hash = (hash ^ (hash >> 27)) * 0x94D049BB133111EB;
        return hash ^ (hash >> 31);
    }
}
