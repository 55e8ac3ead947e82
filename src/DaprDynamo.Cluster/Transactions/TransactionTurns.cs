using System.Runtime.InteropServices;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Paxos;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Transactions;

namespace DaprDynamo.Cluster.Transactions;

/// <summary>
/// Lets a node's transactions on the same keys take turns. An intent on a key that an older transaction still needs gets its attempt
/// aborted, so without turns, most of the work on contended keys is undone again. Safety does not depend on them. Thread-safe.
/// </summary>
internal sealed class TransactionTurns(NodeContext node)
{
    /// <summary>A larger transaction takes no turn, because others can use most of its keys for much of its time.</summary>
    private const int MaxKeys = 32;

    /// <summary>A transaction that takes longer may be stuck on a key that those behind it do not need.</summary>
    private static readonly TimeSpan MaxTurnTime = ProposalQueue.WaitReportInterval;

    private readonly Lock _lock = new();
    private readonly Dictionary<Key, List<Turn>> _turnsByKey = [];
    private long _lastNumber;

    /// <summary>Waits for the earlier transactions on the keys that get an intent, for as long as those keep ending.</summary>
    /// <returns>The turn, to dispose of when the transaction ends; null if it needs none.</returns>
    internal async ValueTask<IDisposable?> TakeAsync(TransactionPlan plan, Deadline deadline)
    {
        if (!plan.HasWrites || plan.Others.Length is 0 or >= MaxKeys)
        {
            return null;
        }

        var (own, earlier) = Enqueue(plan);
        foreach (var other in earlier)
        {
            if (deadline.Remaining(node.Time) < MaxTurnTime + TransactionAttempt.MinTimeToQueueAgain)
            {
                break;
            }

            await ResponseSignal.WaitForAsync(other.Task, Deadline.After(MaxTurnTime, node.Time), node.TimeoutTimer);
            if (!other.Task.IsCompleted)
            {
                break;
            }
        }

        return own;
    }

    private (Turn Own, Turn[] Earlier) Enqueue(TransactionPlan plan)
    {
        lock (_lock)
        {
            var rivals = plan.Others.SelectMany(key => _turnsByKey.GetValueOrDefault(key.Key) ?? []);
            Turn[] earlier = [.. rivals.Distinct().OrderBy(static turn => turn.Number)];
            _lastNumber++;
            var own = new Turn(this, [.. plan.Keys.Select(static key => key.Key)], _lastNumber);
            foreach (var key in plan.Keys)
            {
                ref var turns = ref CollectionsMarshal.GetValueRefOrAddDefault(_turnsByKey, key.Key, out _);
                turns ??= [];
                turns.Add(own);

                // The key's proposer does not see that several transactions wait behind a running one.
                if (turns.Count > 2 && earlier.Length > 0)
                {
                    node.Contention?.OnContended(key.Key);
                }
            }

            return (own, earlier);
        }
    }

    private void Remove(Turn ended, Key[] keys)
    {
        lock (_lock)
        {
            foreach (var key in keys)
            {
                _turnsByKey[key].Remove(ended);
                if (_turnsByKey[key].Count == 0)
                {
                    _turnsByKey.Remove(key);
                }
            }
        }
    }

    private sealed class Turn(TransactionTurns owner, Key[] keys, long number)
        : TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously), IDisposable
    {
        internal long Number => number;

        public void Dispose()
        {
            owner.Remove(this, keys);
            SetResult();
        }
    }
}
