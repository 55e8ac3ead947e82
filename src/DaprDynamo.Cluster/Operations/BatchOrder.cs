using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Operations;

/// <summary>
/// Divides a batch into waves of concurrent operations, so that the writes to each key apply in order. A wave has one write of a key, or
/// one chain of linearizable ones (<see cref="WriteLink"/>). After a write without a definite result, the key's later writes are not
/// started, because that write or its retry could still follow them.
/// </summary>
/// <param name="newChainId">Returns a number that is unique in the cluster.</param>
internal sealed class BatchOrder(NodeContext node, BatchResults results, Func<ulong> newChainId)
{
    private const int Closed = -1;

    // For each key, the place of its last write in the wave that is being planned, or Closed if no further one can join.
    private readonly Dictionary<Key, int> _lastPlaces = [];

    // For each key, the index of its first write without a definite result.
    private readonly Dictionary<Key, int> _failedIndexes = [];
    private readonly List<(int Index, WriteLink? Link)> _wave = [];

    /// <summary>Returns the operations of a range that can start now. Call it again when they have ended.</summary>
    /// <returns>Empty once every operation of the range has a result.</returns>
    internal IReadOnlyList<(int Index, WriteLink? Link)> NextWave(int first, int end)
    {
        RecordFailures();
        _wave.Clear();
        _lastPlaces.Clear();
        for (var index = first; index < end; index++)
        {
            if (!results.Has(index))
            {
                Plan(index);
            }
        }

        return _wave;
    }

    private void RecordFailures()
    {
        foreach (var (index, _) in _wave)
        {
            if (results.Operations[index] is WriteKey write && results.Find(index) is { } result && !IsDefinite(result))
            {
                _failedIndexes[write.Key] = Math.Min(index, _failedIndexes.GetValueOrDefault(write.Key, index));
            }
        }
    }

    private static bool IsDefinite(OperationResult result) =>
        result.IsFinal || result.Status is OperationStatus.AlreadyExists or OperationStatus.TooManySiblings;

    private void Plan(int index)
    {
        if (results.Operations[index] is not WriteKey write)
        {
            _wave.Add((index, null));
            return;
        }

        if (_failedIndexes.GetValueOrDefault(write.Key, index) < index)
        {
            results.Set(index, OperationResult.NotExecuted(OperationStatus.StillQueued, node.SelfId));
            return;
        }

        var isFirst = !_lastPlaces.TryGetValue(write.Key, out var place);
        if (!isFirst && !MayFollow(write, place))
        {
            _lastPlaces[write.Key] = Closed;
            return;
        }

        _lastPlaces[write.Key] = _wave.Count;
        _wave.Add((index, isFirst ? null : LinkTo(place)));
    }

    private bool MayFollow(WriteKey write, int place) =>
        place != Closed && write.IsLinearizable && results.Operations[_wave[place].Index].IsLinearizable;

    /// <summary>Returns the link that follows a write of the wave, and makes that write the start of a chain if it is in none.</summary>
    private WriteLink LinkTo(int place)
    {
        var previous = _wave[place].Link ?? new(newChainId(), Position: 0);
        _wave[place] = (_wave[place].Index, previous);
        return previous with { Position = previous.Position + 1 };
    }
}
