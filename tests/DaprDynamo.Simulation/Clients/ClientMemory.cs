using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Runs;

namespace DaprDynamo.Simulation.Clients;

/// <summary>The causal contexts and ETags that a client has received. Older ones are retained, so that it can send stale ones.</summary>
internal sealed class ClientMemory
{
    private const int MaxPerKey = 4;

    private readonly Dictionary<Key, List<VersionVector>> _contexts = [];
    private readonly Dictionary<Key, List<RecordTag>> _tags = [];
    private readonly HashSet<Key> _withoutValue = [];

    internal VersionVector? NewestContextOf(Key key) => _contexts.TryGetValue(key, out var clocks) ? clocks[^1] : null;

    internal VersionVector? StaleContextOf(Key key, Random random) =>
        _contexts.TryGetValue(key, out var clocks) ? random.Pick(clocks) : null;

    internal RecordTag? NewestTagOf(Key key) => _tags.TryGetValue(key, out var tags) ? tags[^1] : null;

    internal RecordTag? StaleTagOf(Key key, Random random) => _tags.TryGetValue(key, out var tags) ? random.Pick(tags) : null;

    /// <summary>Whether the client last saw the key without a value, or has never seen a value of it.</summary>
    internal bool IsWithoutValue(Key key) => _withoutValue.Contains(key) || !_tags.ContainsKey(key);

    /// <summary>
    /// Remembers the causal context and ETag of an operation's result, but only if the public API would return them to a real client. For
    /// example, errors carry no causal context.
    /// </summary>
    internal void RecordResult(HistoryEntry entry)
    {
        if (entry.Result is not { } result)
        {
            return;
        }

        if (result.Status is OperationStatus.Found or OperationStatus.Created or OperationStatus.Written or OperationStatus.AlreadyExists
            || (result.Status is OperationStatus.ConditionFailed && result.Versions.IsLive))
        {
            Add(_contexts, entry.Key, result.CausalContext);
            _withoutValue.Remove(entry.Key);

            // Remember the ETag. For a successful write, do so only if the written value has no siblings, because the real API returns no
            // ETag otherwise.
            if (RecordTag.Of(result.Versions) is { } tag && (entry.Value is null || !result.HasWritten || IsOnlySibling(entry, result)))
            {
                Add(_tags, entry.Key, tag);
            }
        }
        else if (result.Status is OperationStatus.NotFound or OperationStatus.Deleted or OperationStatus.ConditionFailed)
        {
            _withoutValue.Add(entry.Key);
        }
    }

    private static bool IsOnlySibling(HistoryEntry entry, OperationResult result) =>
        result.Versions.Siblings is [var only] && only.Value.Span.SequenceEqual(entry.Value!.Value.Span);

    private static void Add<T>(Dictionary<Key, List<T>> known, Key key, T newest)
    {
        if (!known.TryGetValue(key, out var all))
        {
            known[key] = all = [];
        }

        all.Add(newest);
        if (all.Count > MaxPerKey)
        {
            all.RemoveAt(0);
        }
    }
}
