using System.Collections.Immutable;

namespace DaprDynamo.Portal.Live;

/// <summary>Something that notifies subscribers when its state changes.</summary>
public interface IChangeSource
{
    /// <summary>Calls <paramref name="onChanged"/> after every change, until the result is disposed.</summary>
    /// <param name="onChanged">Runs on the thread that made the change, so it must neither block nor throw.</param>
    IDisposable Subscribe(Action onChanged);
}

/// <summary>The list of subscribers of an <see cref="IChangeSource"/>. Thread-safe.</summary>
public sealed class ChangeNotifier : IChangeSource
{
    private ImmutableList<Subscription> _subscriptions = [];

    /// <inheritdoc/>
    public IDisposable Subscribe(Action onChanged)
    {
        var subscription = new Subscription(this, onChanged);
        ImmutableInterlocked.Update(ref _subscriptions, subscriptions => subscriptions.Add(subscription));
        return subscription;
    }

    /// <summary>Calls every subscriber. Do not hold a lock during this call, because subscribers may read the changed state.</summary>
    public void Notify()
    {
        foreach (var subscription in Volatile.Read(ref _subscriptions))
        {
            subscription.OnChanged();
        }
    }

    private sealed class Subscription(ChangeNotifier notifier, Action onChanged) : IDisposable
    {
        internal Action OnChanged => onChanged;

        public void Dispose() => ImmutableInterlocked.Update(ref notifier._subscriptions, subscriptions => subscriptions.Remove(this));
    }
}
