using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Node.Hosting;

namespace DaprDynamo.Node.PublicApi;

/// <summary>Bounds how many clients wait for changes at once, and lets none of them hold up a node that stops.</summary>
internal sealed class WatchPlaces
{
    /// <summary>So many connections are a matter of the machine's settings long before.</summary>
    private const int MaxWatchers = 50_000;

    private readonly CancellationToken _stopping;
    private int _watchers;

    public WatchPlaces(IHostApplicationLifetime lifetime, RunningNode running)
    {
        _stopping = lifetime.ApplicationStopping;
        _stopping.Register(() =>
        {
            if (running.IsRunning)
            {
                running.Node.EndChangeWaits();
            }
        });
    }

    internal static Problem NotSupportedYet { get; } = new(
        503,
        ProblemTypes.NotSupportedYet,
        "A node runs an older release that does not support watches. Try again after all nodes are upgraded.")
    {
        RetryAfterSeconds = 10,
    };

    /// <summary>Lets a client wait until the result is disposed of; null when there are too many.</summary>
    internal IDisposable? TryEnter()
    {
        if (Interlocked.Increment(ref _watchers) <= MaxWatchers)
        {
            return new Entry(this);
        }

        Interlocked.Decrement(ref _watchers);
        return null;
    }

    /// <summary>Is cancelled when the client has gone, or the node stops.</summary>
    internal CancellationTokenSource EndWith(CancellationToken clientGone) => CancellationTokenSource.CreateLinkedTokenSource(clientGone, _stopping);

    private sealed class Entry(WatchPlaces places) : IDisposable
    {
        private int _hasLeft;

        public void Dispose()
        {
            if (Interlocked.Exchange(ref _hasLeft, 1) == 0)
            {
                Interlocked.Decrement(ref places._watchers);
            }
        }
    }
}
