using System.Threading.RateLimiting;
using DaprDynamo.Node.Access;
using DaprDynamo.Node.Hosting;
using DaprDynamo.Node.PublicApi.Problems;
using DaprDynamo.ServiceDefaults.Credentials;

namespace DaprDynamo.Node.PublicApi.Watches;

/// <summary>Admits streams and long polls: limits their number, and ends them when the node stops or their token is revoked.</summary>
internal sealed class WatchLimiter : IDisposable
{
    /// <summary>
    /// The maximum number of concurrent streams and long polls. Most machines reach their limit of open files before this one.
    /// </summary>
    private const int MaxWatchers = 50_000;

    private static readonly Problem NodeStoppingProblem = Problem.NotServing("The node is stopping.");

    private static readonly Problem CannotTrackChangesProblem =
        Problem.NotServing("The node cannot track changes now, because it cannot reach enough members.");

    // Not 401: the caller may still have the right to this watch, or may have another token by now. Its retry gets the verdict.
    private static readonly Problem TokenRevokedProblem =
        Problem.NotServing("The watch has ended, because its token was revoked or has lost rights.");

    private readonly RunningNode _running;
    private readonly NodeTokens _tokens;
    private readonly CancellationToken _stopping;
    private readonly ConcurrencyLimiter _watchers = new(new() { PermitLimit = MaxWatchers, QueueLimit = 0 });

    public WatchLimiter(IHostApplicationLifetime lifetime, RunningNode running, NodeTokens tokens)
    {
        _running = running;
        _tokens = tokens;
        _stopping = lifetime.ApplicationStopping;
        _stopping.Register(() =>
        {
            if (running.IsRunning)
            {
                running.Node.Watches.CancelLongPolls();
            }
        });
    }

    /// <summary>Why the node accepts no watches now; null if it does.</summary>
    internal Problem? RejectionProblem
    {
        get
        {
            if (_stopping.IsCancellationRequested)
            {
                return NodeStoppingProblem;
            }

            return _running.Node.NotServingReason is { } reason ? Problem.NotServing(reason) : null;
        }
    }

    /// <summary>The number of streams and long polls that are open.</summary>
    internal long OpenWatchCount => MaxWatchers - _watchers.GetStatistics()!.CurrentAvailablePermits;

    /// <summary>Returns the error for a client whose watch this node has ended. The client then resumes at another node.</summary>
    internal Problem InterruptionProblemOf(HttpContext context) =>
        RevocationOf(context).IsCancellationRequested ? TokenRevokedProblem : RejectionProblem ?? CannotTrackChangesProblem;

    /// <summary>Admits a watcher until the permit is disposed.</summary>
    /// <returns>The permit; null if there are too many watchers.</returns>
    internal WatchPermit? TryAcquire(HttpContext context)
    {
        var lease = _watchers.AttemptAcquire();
        if (!lease.IsAcquired)
        {
            return null;
        }

        var cancellation = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, _stopping, RevocationOf(context));
        return new(lease, context.Features.Get<AcceptedToken<KeyRights>>()?.CountAsOpen(), cancellation);
    }

    public void Dispose() => _watchers.Dispose();

    private CancellationToken RevocationOf(HttpContext context) =>
        context.Features.Get<AcceptedToken<KeyRights>>()?.Revoked ?? _tokens.AnonymousAccessEnded;
}

/// <summary>What one stream or long poll holds while it is open.</summary>
internal sealed class WatchPermit(IDisposable lease, IDisposable? tokenUse, CancellationTokenSource cancellation) : IDisposable
{
    /// <summary>Is cancelled when the client disconnects, its token is revoked, or the node stops.</summary>
    internal CancellationToken Ended => cancellation.Token;

    public void Dispose()
    {
        cancellation.Dispose();
        tokenUse?.Dispose();
        lease.Dispose();
    }
}
