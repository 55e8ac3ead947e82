using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Records;

/// <summary>
/// The keys of this node's records that were found unreadable, until they are repaired. Bounded: what does not fit is found again
/// when it is next read. Safe to use from many threads.
/// </summary>
internal sealed class DamagedRecords(TimeProvider time, int maxKeys)
{
    private readonly Lock _lock = new();
    private readonly SortedSet<Key> _keys = [];

    /// <summary>Raised when there is one more.</summary>
    internal AsyncPulse Found { get; } = new(time);

    /// <summary>The keys as of now.</summary>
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
            if (_keys.Count >= maxKeys || !_keys.Add(key))
            {
                return;
            }
        }

        Found.PulseAll();
    }

    internal void Remove(Key key)
    {
        lock (_lock)
        {
            _keys.Remove(key);
        }
    }
}
