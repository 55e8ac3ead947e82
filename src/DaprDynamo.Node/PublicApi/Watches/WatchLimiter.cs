using System.Threading.RateLimiting;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Node.Hosting;
using DaprDynamo.Node.PublicApi.Problems;

namespace DaprDynamo.Node.PublicApi.Watches;

/// <summary>Admits streams and long polls: limits their number, and ends them when the node stops so that they do not delay it.</summary>
internal sealed class WatchLimiter : IDisposable
{
    /// <summary>
    /// The maximum number of concurrent streams and long polls. Most machines reach their limit of open files before this one.
    /// </summary>
    private const int MaxWatchers = 50_000;

    private static readonly Problem NodeStoppingProblem = Problem.NotServing("The node is stopping.");

    private static readonly Problem CannotTrackChangesProblem =
        Problem.NotServing("The node cannot track changes now, because it cannot reach enough members.");

    private static readonly Problem NotSupportedYet = new(
        503,
        ProblemTypes.NotSupportedYet,
        "A node runs an older release that does not support watches. Try again after all nodes are upgraded.")
    {
        RetryAfterSeconds = 10,
    };

    private readonly RunningNode _running;
    private readonly CancellationToken _stopping;
    private readonly ConcurrencyLimiter _watchers = new(new() { PermitLimit = MaxWatchers, QueueLimit = 0 });

    public WatchLimiter(IHostApplicationLifetime lifetime, RunningNode running)
    {
        _running = running;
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

            if (_running.Node.NotServingReason is { } reason)
            {
                return Problem.NotServing(reason);
            }

            return _running.Node.Watches.CanWatch ? null : NotSupportedYet;
        }
    }

    /// <summary>
    /// The error to send to a client whose watch ends because this node is shutting down or can no longer track changes. The client then
    /// resumes at another node.
    /// </summary>
    internal Problem InterruptionProblem => RejectionProblem ?? CannotTrackChangesProblem;

    /// <summary>The number of streams and long polls that are open.</summary>
    internal long OpenWatchCount => MaxWatchers - _watchers.GetStatistics()!.CurrentAvailablePermits;

    /// <summary>Admits a watcher until the permit is disposed.</summary>
    /// <returns>The permit; null if there are too many watchers.</returns>
    internal IDisposable? TryAcquire()
    {
        var permit = _watchers.AttemptAcquire();
        return permit.IsAcquired ? permit : null;
    }

    /// <summary>Creates a token source that is cancelled when the client disconnects or the node stops.</summary>
    internal CancellationTokenSource CreateCancellation(HttpContext context) =>
        CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, _stopping);

    public void Dispose() => _watchers.Dispose();
}
