namespace DaprDynamo.Backup.Transfer;

/// <summary>
/// Paces a transfer to a number of keys per second. Time that was lost in a pause is not made up, so a cluster that has just recovered
/// gets no burst. It is not thread-safe.
/// </summary>
internal sealed class RateLimit(TransferOptions options)
{
    private const int MinRequestsPerSecond = 10;

    private readonly long _startedAt = options.Time.GetTimestamp();
    private TimeSpan _nextRequestAt;

    private TimeSpan Elapsed => options.Time.GetElapsedTime(_startedAt);

    /// <summary>Returns the number of keys for one request. A low rate uses small requests, which spread the load evenly.</summary>
    internal int KeysPerRequest(int maxKeys) =>
        options.MaxKeysPerSecond is { } rate ? Math.Clamp(rate / MinRequestsPerSecond, 1, maxKeys) : maxKeys;

    /// <summary>Waits until the next request may start, and reserves the time for its keys.</summary>
    internal async ValueTask WaitAsync(int keyCount, CancellationToken cancellationToken)
    {
        if (options.MaxKeysPerSecond is not { } rate)
        {
            return;
        }

        var now = Elapsed;
        var startAt = _nextRequestAt > now ? _nextRequestAt : now;
        _nextRequestAt = startAt + TimeSpan.FromSeconds((double)keyCount / rate);
        await Task.Delay(startAt - now, options.Time, cancellationToken);
    }
}
