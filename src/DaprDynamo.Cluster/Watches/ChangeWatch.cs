using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Watches;

/// <summary>
/// A subscription to key changes, registered with the <see cref="WatchHub"/>. The hub's lock guards all its members except
/// <see cref="Changed"/>.
/// </summary>
internal abstract class ChangeWatch
{
    /// <summary>
    /// Raised when a watched key may have changed, a member has joined or left, or this node has lost or regained the ability to serve
    /// watches.
    /// </summary>
    internal AsyncAutoResetEvent Changed { get; } = new();

    /// <summary>Notifies this watch that a member's change log has reported a change of a watched key.</summary>
    internal abstract void OnKeyChanged(Key key, PendingChange change);
}

/// <summary>The subscription of a long poll, which reads its key whenever it is woken.</summary>
internal sealed class SingleKeyWatch : ChangeWatch
{
    internal override void OnKeyChanged(Key key, PendingChange change) => Changed.Raise();
}

/// <summary>
/// A watch stream's subscription to a key prefix. It buffers change log entries for a bounded number of keys, and merges entries for the
/// same key.
/// </summary>
internal sealed class PrefixWatch(int maxKeys) : ChangeWatch
{
    private Dictionary<Key, PendingChange>? _pendingChangeByKey;
    private bool _hasOverflowed;

    internal override void OnKeyChanged(Key key, PendingChange change)
    {
        if (_hasOverflowed)
        {
            return;
        }

        _pendingChangeByKey ??= [];
        _pendingChangeByKey[key] = _pendingChangeByKey.TryGetValue(key, out var earlier) ? earlier.Merge(change) : change;
        if (_pendingChangeByKey.Count > maxKeys)
        {
            _pendingChangeByKey = null;
            _hasOverflowed = true;
        }

        Changed.Raise();
    }

    /// <summary>Removes and returns the buffered key changes.</summary>
    /// <returns>The changes; null if the buffer has overflowed since the previous call, so that some changes were lost.</returns>
    internal IEnumerable<KeyValuePair<Key, PendingChange>>? TakeBufferedChanges()
    {
        var taken = _hasOverflowed ? null : _pendingChangeByKey ?? Enumerable.Empty<KeyValuePair<Key, PendingChange>>();
        _pendingChangeByKey = null;
        _hasOverflowed = false;
        return taken;
    }
}
