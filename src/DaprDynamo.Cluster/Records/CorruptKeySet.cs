using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Records;

/// <summary>
/// The keys whose stored record or Paxos state was found corrupt and awaits repair. The set is bounded. A key that does not fit is not
/// lost, because its next read detects the corruption again. Thread-safe.
/// </summary>
internal sealed class CorruptKeySet(TimeProvider time, int maxKeys)
{
    private readonly Lock _lock = new();
    private readonly SortedSet<Key> _keys = [];

    /// <summary>Pulsed when a key is added.</summary>
    internal AsyncPulse KeyAdded { get; } = new(time);

    internal int Count
    {
        get
        {
            lock (_lock)
            {
                return _keys.Count;
            }
        }
    }

    /// <summary>A snapshot of the keys, in order.</summary>
    internal IReadOnlyList<Key> Keys
    {
        get
        {
            lock (_lock)
            {
                return [.. _keys];
            }
        }
    }

    internal void Add(Key key)
    {
        lock (_lock)
        {
            if (_keys.Count >= maxKeys || _keys.Contains(key))
            {
                return;
            }

            _keys.Add(key);
        }

        KeyAdded.PulseAll();
    }

    internal void Remove(Key key)
    {
        lock (_lock)
        {
            _keys.Remove(key);
        }
    }
}
