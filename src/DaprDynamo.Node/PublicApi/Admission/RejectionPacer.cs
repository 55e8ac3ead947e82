using DaprDynamo.HttpApi.Guard;
using DaprDynamo.HttpApi.Requests;
using DaprDynamo.Node.Configuration;

namespace DaprDynamo.Node.PublicApi.Admission;

/// <summary>
/// Delays overload rejections once they become a flood. A rejection costs a large part of what a read costs, so a client that ignores
/// <c>Retry-After</c> would leave no CPU time for admitted requests. Its connection cannot send again while it waits. Thread-safe.
/// </summary>
internal sealed class RejectionPacer(NodeOptions options, TimeProvider time)
{
    internal const int MaxImmediatePerSecond = 100;

    /// <summary>A client that opens a connection for each request is not slowed down, and must not use up the node's connections.</summary>
    internal const int MaxDelayed = 1024;

    private const int MaxDelayMs = 2000;

    /// <summary>A body that was read stays in the budget for bodies during the delay.</summary>
    private const int MaxBodySizeBytes = 2048;

    private readonly PerSecondRateLimiter _immediate = new(time, MaxImmediatePerSecond);
    private readonly TimeSpan _delay = TimeSpan.FromMilliseconds(Math.Min(MaxDelayMs, options.RequestTimeoutMs / 2));
    private int _delayedCount;

    /// <summary>Completes when the request's rejection may be sent, or its client has disconnected.</summary>
    internal async ValueTask WaitAsync(HttpContext context)
    {
        var isWithinRate = _immediate.TryAcquire();
        if (isWithinRate || !MayDelay(context))
        {
            return;
        }

        var delayedCount = Interlocked.Increment(ref _delayedCount);
        if (delayedCount <= MaxDelayed)
        {
            await Task.Delay(_delay, time, context.RequestAborted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        Interlocked.Decrement(ref _delayedCount);
    }

    // A forwarded request holds one of the portal's permits, which all of its clients share.
    private static bool MayDelay(HttpContext context) =>
        RequestDescription.Of(context.Request).IsForKeyApi
        && ForwardingPortal.IdOf(context.Request) is null
        && RequestBodyReader.ReceivedSizeBytesOf(context) <= MaxBodySizeBytes;
}
