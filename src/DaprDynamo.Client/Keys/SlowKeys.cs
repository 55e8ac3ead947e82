namespace DaprDynamo.Client.Keys;

/// <summary>How <see cref="RequestCoalescer"/> treats the requests for a key.</summary>
internal enum KeyPace
{
    /// <summary>They share batches.</summary>
    Normal,

    /// <summary>The key was in a slow batch. Its next request is sent alone, to find out whether it was the cause.</summary>
    Suspect,

    /// <summary>They are sent alone.</summary>
    Slow,
}

/// <summary>
/// Remembers the keys that would hold up a batch, whose response waits for its slowest key: those that are locked, hot or unavailable. Not
/// thread-safe.
/// </summary>
internal sealed class SlowKeys(TimeProvider time)
{
    /// <summary>
    /// How long a verdict lasts. Further slow requests do not extend it, because a cluster that is slow for lack of batches would then
    /// never get any again.
    /// </summary>
    internal static readonly TimeSpan Retention = TimeSpan.FromSeconds(5);

    // At this number, all are forgotten. A key that is still slow then delays one more batch.
    private const int Capacity = 1024;

    private readonly Dictionary<string, (KeyPace Pace, long Since)> _keys = new(StringComparer.Ordinal);

    internal KeyPace PaceOf(string key) =>
        _keys.TryGetValue(key, out var entry) && time.GetElapsedTime(entry.Since) < Retention ? entry.Pace : KeyPace.Normal;

    /// <summary>Records how a request for a key has fared, unless the key is already known to be slow.</summary>
    internal void Record(string key, bool isSlow, bool wasAlone)
    {
        if (PaceOf(key) == KeyPace.Slow)
        {
            return;
        }

        if (!isSlow)
        {
            _keys.Remove(key);
            return;
        }

        if (_keys.Count >= Capacity)
        {
            _keys.Clear();
        }

        _keys[key] = (wasAlone ? KeyPace.Slow : KeyPace.Suspect, time.GetTimestamp());
    }
}
