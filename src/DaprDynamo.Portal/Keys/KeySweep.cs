using DaprDynamo.Client.Keys;

namespace DaprDynamo.Portal.Keys;

/// <summary>
/// The cursor of a sweep that reads a changing set of keys in consecutive ranges. The ranges of one sweep do not overlap, so that every key
/// gets its turn. Not thread-safe.
/// </summary>
/// <param name="prefix">The prefix of all keys.</param>
internal sealed class KeySweep(string prefix)
{
    /// <summary>The key at which the last range ended; empty at the start of a sweep.</summary>
    internal string SweptUpTo { get; set; } = "";

    /// <summary>Returns a position shortly before the next key of the sweep. After the last key, the sweep starts again.</summary>
    internal string FindNextRangeStart(IReadOnlyCollection<string> keys)
    {
        var order = KeyOrder.Instance;
        var start = keys.Any(key => order.Compare(key, SweptUpTo) > 0) ? SweptUpTo : "";
        if (keys.Where(key => order.Compare(key, start) > 0).Min(order) is not { } next)
        {
            return start;
        }

        // A range starts after a position, so use the key without its last character, which sorts before the key.
        var beforeNext = next[..^(char.IsLowSurrogate(next[^1]) ? 2 : 1)];
        return beforeNext.Length >= prefix.Length && order.Compare(beforeNext, start) > 0 ? beforeNext : start;
    }
}
