using System.Collections.Immutable;
using DaprDynamo.Client;

namespace DaprDynamo.Portal.Keys;

/// <summary>
/// Keeps one watch of a prefix open, and distributes its events to the subscribed pages. It never resumes a stream: every new stream is
/// reported as a gap, and the pages read their keys again. One path thus covers lost connections, restarted nodes and <c>gap</c> events.
/// </summary>
internal sealed class SharedKeyWatch(string prefix, KeyEventReader events, TimeProvider time, ILogger logger) : IDisposable
{
    private static readonly TimeSpan FirstRetryDelay = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan MaxRetryDelay = TimeSpan.FromSeconds(8);

    // A stream that ends sooner counts as a failed attempt. Otherwise, an unstable stream would make all pages reload continuously.
    private static readonly TimeSpan MinStableDuration = TimeSpan.FromSeconds(10);

    private readonly CancellationTokenSource _stop = new();
    private volatile ImmutableList<ChangeInbox> _subscribers = [];
    private volatile WatchStatus _status = WatchStatus.Connecting;

    internal string Prefix => prefix;

    internal WatchStatus Status => _status;

    internal bool HasSubscribers => !_subscribers.IsEmpty;

    /// <inheritdoc/>
    public void Dispose()
    {
        _stop.Cancel();
        _stop.Dispose();
    }

    /// <summary>Adds a subscriber. The caller must serialize the calls of this method and <see cref="Detach"/>.</summary>
    internal void Attach(ChangeInbox inbox) => _subscribers = _subscribers.Add(inbox);

    internal void Detach(ChangeInbox inbox) => _subscribers = _subscribers.Remove(inbox);

    internal void Start()
    {
        var stop = _stop.Token;

        // The watch outlives the page that starts it, so it must inherit neither that page's thread nor its trace context.
        using (ExecutionContext.SuppressFlow())
        {
            _ = Task.Run(() => RunAsync(stop), stop);
        }
    }

    /// <summary>Follows a stream until the watch stops, and opens another after a growing delay whenever it ends.</summary>
    private async Task RunAsync(CancellationToken stop)
    {
        var delay = FirstRetryDelay;
        while (!stop.IsCancellationRequested)
        {
            var startedAt = time.GetTimestamp();
            try
            {
                await FollowStreamAsync(stop);
            }
            catch (Exception failure) when (!stop.IsCancellationRequested)
            {
                logger.LogError(failure, "Failed to follow the changes of keys.");
            }
            catch (OperationCanceledException)
            {
                return;
            }

            delay = time.GetElapsedTime(startedAt) >= MinStableDuration ? FirstRetryDelay : delay;
            await Task.Delay(delay, time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            delay = TimeSpan.FromTicks(Math.Min(2 * delay.Ticks, MaxRetryDelay.Ticks));
        }
    }

    private async Task FollowStreamAsync(CancellationToken stop)
    {
        var reason = "The stream of changes has ended.";
        try
        {
            await events.ReadAsync(Prefix, ReportOpened, DistributeEvent, stop);
        }
        catch (DaprDynamoException failure)
        {
            reason = failure.Message;
        }
        finally
        {
            _status = new(WatchState.Interrupted, reason);
            _subscribers.ForEach(subscriber => subscriber.ReportStatusChange());
        }
    }

    private void ReportOpened()
    {
        _status = new(WatchState.Live);
        _subscribers.ForEach(subscriber => subscriber.ReportGap());
    }

    private void DistributeEvent(string key, bool hasValue) => _subscribers.ForEach(subscriber => subscriber.ReportChange(key, hasValue));
}
