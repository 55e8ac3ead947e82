using System.Collections.Immutable;
using DaprDynamo.Client;
using DaprDynamo.Contracts.Admin;

namespace DaprDynamo.Portal.Keys;

/// <summary>
/// Keeps one watch of a prefix open, and distributes its events to the subscribed pages. It never resumes a stream: every new stream is
/// reported as a gap, and the pages read their keys again. One path thus covers lost connections, restarted nodes and <c>gap</c> events.
/// </summary>
internal sealed class SharedKeyWatch : IDisposable
{
    private static readonly TimeSpan FirstRetryDelay = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan MaxRetryDelay = TimeSpan.FromSeconds(8);

    // A stream that ends sooner counts as a failed attempt. Otherwise, an unstable stream would make all pages reload continuously.
    private static readonly TimeSpan MinStableDuration = TimeSpan.FromSeconds(10);

    private readonly CancellationTokenSource _stop = new();
    private readonly KeyEventReader _events;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private volatile ImmutableList<KeySubscription> _subscribers = [];
    private volatile WatchStatus _status = WatchStatus.Connecting;

    internal SharedKeyWatch(string prefix, KeyEventReader events, KeyPageReader pages, TimeProvider time, ILogger logger)
    {
        Prefix = prefix;
        _events = events;
        _time = time;
        _logger = logger;
        Lookups = new KeyLookupQueue(prefix, pages, time, DistributeDetails, ReportStatusChange);
    }

    internal string Prefix { get; }

    internal WatchStatus Status => _status;

    internal KeyLookupQueue Lookups { get; }

    internal bool HasSubscribers => !_subscribers.IsEmpty;

    /// <inheritdoc/>
    public void Dispose()
    {
        _stop.Cancel();
        _stop.Dispose();
    }

    /// <summary>Adds a subscriber. The caller must serialize the calls of this method and <see cref="Detach"/>.</summary>
    internal void Attach(KeySubscription subscription) => _subscribers = _subscribers.Add(subscription);

    internal void Detach(KeySubscription subscription) => _subscribers = _subscribers.Remove(subscription);

    internal void Start()
    {
        var stop = _stop.Token;

        // The watch outlives the page that starts it, so it must inherit neither that page's thread nor its trace context.
        using (ExecutionContext.SuppressFlow())
        {
            _ = Task.Run(() => RepeatAsync(FollowStreamAsync, stop), stop);
            _ = Task.Run(() => RepeatAsync(Lookups.RunAsync, stop), stop);
        }
    }

    /// <summary>Runs an operation until the watch stops, and starts it again after a growing delay whenever it ends.</summary>
    private async Task RepeatAsync(Func<CancellationToken, Task> operation, CancellationToken stop)
    {
        var delay = FirstRetryDelay;
        while (!stop.IsCancellationRequested)
        {
            var startedAt = _time.GetTimestamp();
            try
            {
                await operation(stop);
            }
            catch (Exception failure) when (!stop.IsCancellationRequested)
            {
                _logger.LogError(failure, "Failed to follow the changes of keys.");
            }
            catch (OperationCanceledException)
            {
                return;
            }

            delay = _time.GetElapsedTime(startedAt) >= MinStableDuration ? FirstRetryDelay : delay;
            await Task.Delay(delay, _time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            delay = TimeSpan.FromTicks(Math.Min(2 * delay.Ticks, MaxRetryDelay.Ticks));
        }
    }

    private async Task FollowStreamAsync(CancellationToken stop)
    {
        var reason = "The stream of changes has ended.";
        try
        {
            await _events.ReadAsync(Prefix, ReportOpened, DistributeEvent, stop);
        }
        catch (DaprDynamoException failure)
        {
            reason = failure.Message;
        }
        finally
        {
            _status = new(WatchState.Interrupted, reason);
            ReportStatusChange();
        }
    }

    private void ReportOpened()
    {
        // Drop the previous stream's changes. The pages read their keys again, and an old delete must not remove a key that they find.
        Lookups.Clear();
        _status = new(WatchState.Live);
        _subscribers.ForEach(subscriber => subscriber.ReportGap());
    }

    private void ReportStatusChange() => _subscribers.ForEach(subscriber => subscriber.ReportStatusChange());

    private void DistributeEvent(string key, bool hasValue)
    {
        var needsLookup = false;
        foreach (var subscriber in _subscribers)
        {
            if (subscriber.Interest.NeedsDetails)
            {
                needsLookup = needsLookup || subscriber.Follows(key, hasValue);
            }
            else if (subscriber.Follows(key, hasValue))
            {
                subscriber.Add(key, details: null);
            }
        }

        if (!needsLookup)
        {
            return;
        }

        var isQueued = Lookups.TryAdd(key, hasValue);
        if (!isQueued)
        {
            _subscribers.FindAll(subscriber => subscriber.Interest.NeedsDetails).ForEach(subscriber => subscriber.ReportOverflow());
            Lookups.Clear();
        }
    }

    private void DistributeDetails(string key, ListedKeyResponse? details)
    {
        foreach (var subscriber in _subscribers)
        {
            if (subscriber.Interest.NeedsDetails && subscriber.Follows(key, hasValue: details is not null))
            {
                subscriber.Add(key, details);
            }
        }
    }
}
